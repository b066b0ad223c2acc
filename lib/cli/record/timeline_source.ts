/** Loads the entries for `timeline` from files, this computer or the room. */

import { z } from "zod";
import { Failure } from "../../base/failure.ts";
import { UsageError } from "../../base/usage_error.ts";
import { fetchTimelines } from "../../remote/record/timeline_fetch.ts";
import { parseTimeline, readTimelines } from "../../files/record/timeline_file.ts";
import { readText } from "../../os/disk/text_file.ts";
import { dropPermissions } from "../../os/permissions.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { type TimelineEntry, timelineEntrySchema } from "../../protocol/record/timeline_entry.ts";
import { installationFolder } from "../../settings/config.ts";
import { roomAccess } from "../room/owned_room.ts";
import { withRoomLinks } from "../room/room_links.ts";
import type { Io } from "../terminal/io.ts";
import type { RecordFlags } from "./ledger_access.ts";

/** Larger than any bundle. */
const FILE_BYTES_MAX = 256 * 1024 * 1024;

const bundleSchema = z.object({ timeline: z.array(timelineEntrySchema) });

/**
 * Loads the entries that `given` selects, and warns about unreachable workers.
 *
 * @throws {UsageError} If a file contains no timeline.
 * @throws {Failure} If the room is unreachable and this computer has no entries.
 */
export async function gatherTimelines(
  flags: RecordFlags & { readonly files: readonly string[]; readonly merge: boolean },
  io: Io,
): Promise<TimelineEntry[]> {
  if (flags.files.length > 0 || !flags.merge) await dropPermissions();
  if (flags.files.length > 0) return (await Array.fromAsync(flags.files, entriesIn)).flat();
  const home = installationFolder(io.env);
  if (!flags.merge) return await readTimelines(home);
  const room = await roomAccess(flags, io);
  const local = await readTimelines(home, room.roomId);
  try {
    const { entries, missing } = await withRoomLinks(room, flags, io, fetchTimelines);
    for (const sentence of missing) io.err(cleanText(sentence));
    return [...entries, ...local];
  } catch (error) {
    if (!(error instanceof Failure) || local.length === 0) throw error;
    io.err(`Showing only events recorded on this computer. ${cleanText(error.message)}`);
    return local;
  }
}

async function entriesIn(path: string): Promise<TimelineEntry[]> {
  const text = await readText(path, { what: "timeline", bytesMax: FILE_BYTES_MAX });
  const bundle = decodeJson(text, bundleSchema);
  if (bundle.ok) return bundle.value.timeline;
  const entries = parseTimeline(text);
  if (entries.length > 0) return entries;
  throw new UsageError(
    `${path} is not a support bundle or a timeline. Create one with \`sleap-rtc support-bundle\`.`,
  );
}
