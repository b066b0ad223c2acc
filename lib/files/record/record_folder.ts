/**
 * Locates an installation's ledgers and timelines. They are not in a worker's folder, which on a
 * cluster is scratch space that disappears with the allocation.
 */

import { join } from "node:path";
import { isRoomId, type RoomId } from "../../base/id.ts";
import { namesIn } from "../../os/folder_content.ts";

/** The folder for one kind of record of one room. */
export function recordFolder(home: string, roomId: RoomId, kind: "ledger" | "timelines"): string {
  return join(home, "records", roomId, kind);
}

/** Lists the rooms that have records. */
export async function recordedRooms(home: string): Promise<RoomId[]> {
  return (await namesMatching(join(home, "records"), /./)).filter(isRoomId);
}

/** The names in `folder` that match `pattern`; none if there is no such folder. */
export async function namesMatching(folder: string, pattern: RegExp): Promise<string[]> {
  return (await namesIn(folder)).filter((name) => pattern.test(name));
}
