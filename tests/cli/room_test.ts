/** Tests `room forget`, and the hint for a room that is waiting for offline workers. */

import { deepEqual, equal, match, throws } from "node:assert/strict";
import { enter } from "../../lib/cli/dispatch.ts";
import { forgottenLines } from "../../lib/cli/room/forget.ts";
import { missingHint } from "../../lib/cli/view/missing_worker.ts";
import { goneWorker } from "../../lib/remote/room/gone_workers.ts";
import { list, view } from "../remote/run/waiting_room.ts";
import { peer } from "../mesh/peers.ts";
import { fakeIo } from "./fake_io.ts";

const silent = { alive: false, last_heard_ms: 70_000 };

Deno.test("only an offline worker can be forgotten", () => {
  const workers = [view("gpu-1"), view("gpu-2", silent)];
  equal(goneWorker("gpu-2", workers), peer("gpu-2"));
  throws(
    () => goneWorker("gpu-1", workers),
    /gpu-1 is still online \(last seen/,
  );
  throws(
    () => goneWorker("gpu-3", workers),
    /Worker `gpu-3` not found\. Workers in this room: gpu-1, gpu-2\. A worker that was stopped has left/,
  );
});

Deno.test("a room that waits for offline workers suggests room forget", () => {
  const room = list([view("gpu-1"), view("gpu-2", silent), view("gpu-3", silent)], [], true);
  equal(
    missingHint(room, "worker"),
    "If the missing workers are permanently offline, run `sleap-rtc room forget gpu-2 gpu-3`",
  );
  equal(missingHint({ ...room, stale: false }, "worker"), undefined);
  equal(missingHint(list([view("gpu-1")], [], true), "worker"), undefined, "nobody is silent");
  equal(missingHint(list([], [], true), "server"), undefined, "nobody is there");
});

Deno.test("room forget reports whether the room now has an admin", () => {
  const workers = [peer("gpu-2")];
  const room = list([view("gpu-1")], []);
  deepEqual(forgottenLines({ workers, list: { ...room, admin_peer_id: peer("gpu-1") } }), [
    "The room no longer waits for gpu-2",
    "The remaining workers are enough for the room to work normally",
  ]);
  const others = list([view("gpu-1"), view("gpu-3", silent)], [], true);
  deepEqual(forgottenLines({ workers, list: others }).slice(1), [
    "The remaining workers are still waiting for other missing workers",
    "If the missing workers are permanently offline, run `sleap-rtc room forget gpu-3`",
  ]);
});

Deno.test("room needs a valid action, and room forget needs workers", async () => {
  for (const args of [["room"], ["room", "remember", "gpu-1"]]) {
    equal(await enter(args, fakeIo()), 2, args.join(" "));
  }
  const io = fakeIo();
  equal(await enter(["room", "forget"], io), 2);
  match(io.errLines.join(), /Name the workers that are permanently offline/);
});
