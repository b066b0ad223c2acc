/** Implements `room forget`: tells the room to stop waiting for permanently offline workers. */

import { UsageError } from "../../base/usage_error.ts";
import { forgetWorkers, type Forgotten } from "../../remote/room/gone_workers.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { cleanText, jsonText } from "../../text/terminal_text.ts";
import { withRoomFlags } from "../command/room_hint.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { missingHint } from "../view/missing_worker.ts";
import type { RoomActionFlags } from "./action_flags.ts";
import { roomAccess } from "./owned_room.ts";
import { withRoomLinks } from "./room_links.ts";

/** Forgets the named workers and returns the exit code. */
export async function forget(flags: RoomActionFlags, io: Io): Promise<number> {
  if (flags.names.length === 0) {
    throw new UsageError(
      "Name the workers that are permanently offline. See `sleap-rtc discover`.",
    );
  }
  const room = await roomAccess(flags, io);
  const forgotten = await withRoomLinks(room, flags, io, (options) => {
    return forgetWorkers(flags.names, options);
  });
  if (flags.json) io.out(jsonText(forgottenJson(forgotten)));
  else for (const line of forgottenLines(forgotten)) io.out(withRoomFlags(line, flags));
  return EXIT.ok;
}

/** Describes the outcome as text. */
export function forgottenLines({ workers, list }: Forgotten): readonly string[] {
  const names = workers.map((peerId) => cleanText(workerName(peerId))).join(", ");
  const after = list.stale || list.admin_peer_id === null
    ? "The remaining workers are still waiting for other missing workers"
    : "The remaining workers are enough for the room to work normally";
  const hint = missingHint(list, "worker");
  return [`The room no longer waits for ${names}`, after, ...(hint === undefined ? [] : [hint])];
}

function forgottenJson({ workers, list }: Forgotten): Readonly<Record<string, unknown>> {
  const { admin_peer_id, stale } = list;
  return { forgotten: workers, admin_peer_id, stale };
}
