/** Runs one discovery query in a temporary session. */

import type { Filters } from "../../protocol/worker/query.ts";
import { type Discovery, Session, type SessionOptions } from "./session.ts";

/**
 * Returns a room's workers, and the source of the list.
 *
 * @throws {Failure} If the server refuses or is unreachable.
 */
export async function discoverWorkers(
  room: SessionOptions["room"],
  filters: Filters,
  options: Omit<SessionOptions, "room">,
): Promise<Discovery> {
  await using session = await Session.open({ room, ...options });
  return await session.discover(filters);
}
