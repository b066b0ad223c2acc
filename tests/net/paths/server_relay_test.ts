/** Tests links between peers that can reach a real server but not each other. */

import { equal, match } from "node:assert/strict";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { OfferingBackend } from "../../remote/room/memory_room.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { until } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { Process } from "../room/worker_process.ts";
import { relayedLink } from "./relayed_link.ts";

await automergeReady();

Deno.test("relay: workers that cannot reach each other still form one mesh", () =>
  SignalingLab.with(async ({ room }) => {
    // Links of different in-memory backends never connect.
    const workers = ["one", "two", "three"].map((name) =>
      new Process(room, new OfferingBackend(), temporaryIdentity(), name, 1)
    );
    await until(
      "two links of each",
      () => workers.every(({ peer }) => peer.view.links.length === 2),
    );
    await Promise.all(workers.map(({ peer }) => peer.leave()));
  }));

Deno.test("relay: a client queries a worker through the server's relay", () =>
  SignalingLab.with(async ({ room }) => {
    const { worker, session, link, lost } = await relayedLink(room, "gpu");
    equal(link.backend, "websocket");
    equal(link.link.info().path, "relay");
    equal((await link.discover({})).total_count, 1);
    await worker.peer.leave();
    await until("its end", () => lost.length > 0);
    match(lost[0] ?? "", /The peer closed the connection: "The worker is stopping"/);
    await session.close();
  }));
