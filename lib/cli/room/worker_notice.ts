/**
 * Sends removals from the owner's computer directly to the workers, so that they do not depend on
 * the server to learn of them.
 */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import type { Removal } from "../../protocol/member/removal.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { cleanText } from "../../protocol/name/terminal_text.ts";
import type { RoomAccess } from "../../settings/config.ts";
import type { Io } from "../terminal/io.ts";
import type { RoomActionFlags } from "./action_flags.ts";
import { withRoomLinks } from "./room_links.ts";

/**
 * The worker that was notified and tells the others, undefined if none is online, or the failure.
 */
export type NotifiedWorker = PeerId | undefined | Failure;

/** Sends the removals over a link. Drops the permission to run programs first. */
export async function notifyWorkersOfRemovals(
  removals: readonly Removal[],
  room: RoomAccess,
  given: RoomActionFlags,
  io: Io,
): Promise<NotifiedWorker> {
  const { sendRemovals } = await import("../../client/room/removal_notice.ts");
  try {
    return await withRoomLinks(room, given, io, (options) => sendRemovals(removals, options));
  } catch (error) {
    if (error instanceof Failure) return error;
    throw error;
  }
}

/** Describes the outcome as text. */
export function notifiedText(notified: NotifiedWorker): string {
  if (notified === undefined) return "No workers are online to notify.";
  if (!(notified instanceof Failure)) {
    return `Notified ${cleanText(workerName(notified))}, which tells the other workers.`;
  }
  return `Could not notify the workers directly, so they depend on the server: ${
    cleanText(notified.message)
  }`;
}
