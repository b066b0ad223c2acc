/**
 * Decides which registrations an overloaded server refuses (load shedding).
 *
 * Invariants:
 * 1. A room is served or refused as a whole. The server is the witness of the admin election, so
 *    refusing some of a room's workers would make them look dead to the others. To a refused room,
 *    the server is merely unreachable.
 * 2. Only a peer that will retry is refused. A client's command would fail, and so would an older
 *    worker that has never been in its room.
 * 3. A stranger cannot tell a served room from any other by the answer.
 */

import type { Registration } from "../rooms/room_event.ts";
import type { Admission } from "./admission.ts";
import type { ServedRooms } from "./served_rooms.ts";

/**
 * Admits a peer to an overloaded server, or tells it to retry after `retryAfterMs`.
 *
 * @param verify Checks the credentials. A new room is refused without that cost.
 */
export async function admitDuringOverload(
  registration: Registration,
  verify: () => Promise<Admission>,
  { served, retryAfterMs }: {
    readonly served: Pick<ServedRooms, "has">;
    readonly retryAfterMs: number;
  },
): Promise<Admission> {
  if (!willRetry(registration)) return await verify();
  // A peer that resumes a seat was served by another server of the cluster.
  if (served.has(registration.room_id) || registration.resumes === true) {
    const admission = await verify();
    // A failure gets the same answer as a new room (invariant 3).
    if (admission.ok) return admission;
  }
  const reason =
    "The server is overloaded and is not accepting workers of new rooms; try again later";
  return { ok: false, code: "SERVER_BUSY", reason, retryAfterMs };
}

/** A worker names its room's key once it has been in the room (invariant 2). */
function willRetry({ role, can_wait, room_key }: Registration): boolean {
  return role === "worker" && (can_wait === true || room_key !== undefined);
}
