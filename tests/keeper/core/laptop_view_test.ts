/** Tests what a laptop concludes from lists of the room and from its own failed attempts. */

import { deepEqual, equal } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { LaptopView, type RoomLook } from "../../../lib/keeper/core/laptop_view.ts";
import { worker } from "../../pool/core/members.ts";

const A = { ...worker("a"), is_admin: true, last_heard_ms: 0 };
const B = { ...worker("b"), is_admin: false, last_heard_ms: 0 };
const at = (seconds: number) => instant(seconds * 1_000);

/** Gives the view a list, and returns the workers that it then has alive. */
function see(view: LaptopView, seconds: number, look: Partial<RoomLook> = {}) {
  const all = { workers: [A], isServerCopy: false, startedAt: at(seconds), ...look };
  return view.see({ heard: new Set(), ...all }, at(seconds))
    .filter(({ alive }) => alive).map(({ peer_id }) => peer_id);
}

/** Returns a view whose attempt to reach `a` began at second 10, and failed at second 20. */
function afterMiss(): LaptopView {
  const view = new LaptopView();
  see(view, 0);
  view.miss(A.peer_id, at(10), at(20));
  return view;
}

function serverCopy(silentSeconds: number): Partial<RoomLook> {
  return { isServerCopy: true, workers: [{ ...A, last_heard_ms: silentSeconds * 1_000 }] };
}

Deno.test("laptop view: a failed attempt counts once the room has answered, and not for long", () => {
  const view = afterMiss();
  equal(view.reachOf(B.peer_id, at(20)), "untried");
  equal(view.reachOf(A.peer_id, at(20)), "unconfirmed");
  see(view, 21);
  equal(view.reachOf(A.peer_id, at(21)), "unreachable");
  equal(view.reachOf(A.peer_id, at(24)), "stale");
});

Deno.test("laptop view: an attempt during an outage of this computer does not count", () => {
  const failed = afterMiss();
  failed.lose();
  deepEqual(see(failed, 50, serverCopy(60)), [A.peer_id]);
  const slow = afterMiss();
  deepEqual(see(slow, 21, { ...serverCopy(60), startedAt: at(1) }), [A.peer_id]);
  deepEqual([failed, slow].map((view) => view.reachOf(A.peer_id, at(50))), ["untried", "untried"]);
});

Deno.test("laptop view: a worker that returns to the list is untried again", () => {
  const view = afterMiss();
  see(view, 21, { workers: [{ ...A, alive: false }] });
  equal(view.reachOf(A.peer_id, at(21)), "unreachable");
  see(view, 22);
  equal(view.reachOf(A.peer_id, at(22)), "untried");
});

Deno.test("laptop view: a failed attempt overrules only the server, until that hears the worker", () => {
  const view = afterMiss();
  deepEqual(see(view, 21), [A.peer_id]);
  deepEqual(see(view, 22, serverCopy(20)), []);
  deepEqual(see(view, 23, serverCopy(1)), [A.peer_id]);
  // Only this computer cannot reach it, so the next attempt does not hide it again.
  view.miss(A.peer_id, at(33), at(34));
  deepEqual(see(view, 35, serverCopy(13)), [A.peer_id]);
});

Deno.test("laptop view: a worker stays alive while this computer hears it, whatever a list says", () => {
  const view = new LaptopView();
  const heard = new Set([B.peer_id]);
  see(view, 0, { workers: [A, B], heard });
  deepEqual(see(view, 1, { workers: [A, { ...B, alive: false }], heard }), [A.peer_id, B.peer_id]);
  deepEqual(see(view, 90, { heard }), [A.peer_id, B.peer_id]);
  deepEqual(see(view, 91), [A.peer_id]);
});

Deno.test("laptop view: a worker that no list has had alive is alive once this computer hears it", () => {
  const view = new LaptopView();
  const workers = [A, { ...B, alive: false }];
  deepEqual(see(view, 0, { workers }), [A.peer_id]);
  deepEqual(see(view, 1, { workers, heard: new Set([B.peer_id]) }), [A.peer_id, B.peer_id]);
  deepEqual(see(view, 2, { workers }), [A.peer_id]);
});
