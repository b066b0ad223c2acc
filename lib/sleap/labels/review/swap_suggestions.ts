/**
 * Adds suggested frames to a copy of predictions, and keeps its videos reachable from its new folder.
 *
 * SLEAP's Next Suggestion follows the list only while the current frame is a suggestion, and otherwise
 * goes by frame number. People step around each place, so only a list in order of time shows every
 * place once. A frame that is listed twice would trap them in a loop.
 */

import { Dataset, type File } from "h5wasm/node";
import { z } from "zod";
import { decodeJson } from "../../../protocol/decoding/decode.ts";
import { textsIn } from "../slp/label_texts.ts";
import { withLabelsFile } from "../slp/labels_file.ts";
import { replaceLists } from "../slp/list_replacement.ts";
import { LabelsRefused } from "../slp/refusal.ts";
import { relinkedEntries, videosIn } from "../slp/video_list.ts";
import type { SuggestionQuery } from "./review_source.ts";

const SUGGESTIONS = "suggestions_json";
/** Higher: untrusted labels use more memory. */
const SUGGESTIONS_MAX = 1_000_000;

const suggestionSchema = z.object({ video: z.coerce.number(), frame_idx: z.number() });

/**
 * Changes the copy. Returns the first file of each video, or null for an embedded one.
 *
 * @throws {LabelsRefused} If the file is not as SLEAP writes it, or lacks the video of a frame.
 */
export async function addSuggestions(
  { copy, source, frames, moved }: SuggestionQuery,
): Promise<(string | null)[]> {
  const lists = new Map<string, string[]>();
  const videos = await withLabelsFile(copy, "r", (file) => {
    const stored = videosIn(file, source).map(({ files }) => files);
    if (frames.some(({ video }) => video >= stored.length)) {
      throw new LabelsRefused("A video was removed from it after its possible swaps were found.");
    }
    if (moved.size > 0) lists.set("videos_json", relinkedEntries(file, source, moved));
    if (frames.length > 0) lists.set(SUGGESTIONS, mergedSuggestions(file, frames));
    return stored.map((files, at) => (moved.get(at) ?? files)[0] ?? null);
  });
  await replaceLists(copy, lists);
  return videos;
}

function mergedSuggestions(file: File, frames: SuggestionQuery["frames"]): string[] {
  const list = file.keys().includes(SUGGESTIONS) ? file.get(SUGGESTIONS) : null;
  const existing = (list instanceof Dataset ? textsIn(list, SUGGESTIONS_MAX) : []).map((text) => {
    const row = decodeJson(text, suggestionSchema);
    if (row.ok) return { video: row.value.video, frame: row.value.frame_idx, text };
    throw new LabelsRefused("Its suggestions are damaged. Save it again in SLEAP.");
  });
  const added = frames.map(({ video, frame }) => (
    { video, frame, text: JSON.stringify({ video: String(video), frame_idx: frame, group: 0 }) }
  ));
  const byFrame = new Map([...added, ...existing].map((one) => [`${one.video} ${one.frame}`, one]));
  return [...byFrame.values()]
    .sort((one, other) => one.video - other.video || one.frame - other.frame)
    .map(({ text }) => text);
}
