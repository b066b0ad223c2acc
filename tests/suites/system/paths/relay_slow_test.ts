/** Repeats doctor's relay check from several clients at once. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import type { PeerId } from "../../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../../lib/base/log.ts";
import { checkPaths } from "../../../../lib/doctor/path_check.ts";
import { LinkedSession } from "../../../../lib/remote/room/linked_session.ts";
import { loadIdentity } from "../../../../lib/settings/credentials.ts";
import { sized } from "../../../support/test_size.ts";
import { onStage, type Stage } from "../harness/stage.ts";

/** Enough to keep all three processes short of CPU time, and the sockets full. */
const CLIENTS = 6;
const CONNECTIONS = sized(12, 500);

/** Connects for as long as `takeTurn` allows, and returns the checks that failed. */
async function connectRepeatedly(
  stage: Stage,
  { client, worker, takeTurn }: { client: number; worker: PeerId; takeTurn(): boolean },
): Promise<string[]> {
  const options = {
    room: stage.lab.room,
    identity: await loadIdentity(join(stage.folder, `client-${client}`)),
    rtc: "auto",
    iceServers: [],
    log: SILENT_LOG,
    signal: new AbortController().signal,
  } as const;
  await using session = await LinkedSession.open(options);
  const failures: string[] = [];
  while (takeTurn()) {
    for await (const { part, result, message } of checkPaths(worker, session, options)) {
      if (result !== "ok") failures.push(`${part}: ${message}`);
      // The relayed connection ends with its move to the direct port.
      if (result !== "ok" || part === "direct") break;
    }
  }
  return failures;
}

Deno.test(`paths: ${CONNECTIONS} relayed connections under load all move to the direct port`, () =>
  onStage("auto", async (stage) => {
    const { peerId: worker } = await stage.worker("gpu");
    let started = 0;
    const takeTurn = () => started++ < CONNECTIONS;
    const clients = Array.from(
      { length: CLIENTS },
      (_, client) => connectRepeatedly(stage, { client, worker, takeTurn }),
    );
    deepEqual((await Promise.all(clients)).flat(), []);
  }));
