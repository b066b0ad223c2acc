/** Puts a server process under floods, guesses, slow peers, kills and churn. */

import { fullSizeTest, report, sized } from "../../../support/test_size.ts";
import { assertHolds, type Finding } from "../harness/finding.ts";
import { ServerLab } from "../harness/server_lab.ts";
import { standChurn } from "./churn.ts";
import { withstandFlood } from "./flood.ts";
import { killWhileWriting } from "./kill.ts";
import { guessTokens, neverRead, restartUnderLoad, sendMountains, sitIdle } from "./siege.ts";
import { tellRoomsApart } from "./timing.ts";

type Siege = (server: ServerLab) => Promise<Finding>;

const SIEGES: Readonly<Record<string, Siege>> = {
  "token guesses are rate limited": (server) => guessTokens(server, sized(200, 10_000)),
  "idle sockets are kept": (server) => sitIdle(server, sized(200, 5_000)),
  "senders of huge frames are disconnected": (server) => sendMountains(server, sized(5, 50)),
  "peers that never read are disconnected": (server) => neverRead(server, sized(1, 5)),
  "a flood does not disturb a room": (server) => withstandFlood(server, sized(1, 5), sized(2, 20)),
  "a kill during a write loses no room": (server) => killWhileWriting(server, sized(2, 20)),
  "peers reconnect after a kill": (server) => restartUnderLoad(server, sized(20, 200)),
};

/** These judge statistics, which a short run on a busy machine cannot establish. */
const FULL_SIZE_SIEGES: Readonly<Record<string, Siege>> = {
  "the time of a refusal does not reveal a room": (server) => tellRoomsApart(server, 2_000),
  "memory stays flat during 15 minutes of churn": (server) =>
    standChurn(server, 15, 2, (after_s, memory_mb) => report({ after_s, memory_mb })),
};

async function besiege(siege: Siege): Promise<void> {
  await using server = await ServerLab.start();
  assertHolds(await siege(server));
}

for (const [name, siege] of Object.entries(SIEGES)) {
  Deno.test(`siege: ${name}`, () => besiege(siege));
}
for (const [name, siege] of Object.entries(FULL_SIZE_SIEGES)) {
  fullSizeTest({ name: `siege: ${name}` }, () => besiege(siege));
}
