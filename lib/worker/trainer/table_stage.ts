/**
 * The stage that writes a job's CSV or analysis files, one for each video.
 *
 * It is a process of the job, like the stages in Python. So it is stopped, adopted and sandboxed with
 * them, and a link among the job's files leads nowhere that the job could not reach itself. A file is
 * written in the folder `scratch` and then moved, so that no half of one is delivered.
 */

import { mkdirSync, rmSync } from "node:fs";
import { basename, join, parse } from "node:path";
import { File } from "h5wasm/node";
import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import { videoPattern } from "../../base/video_type.ts";
import { pathKind } from "../../os/folder_content.ts";
import { renamePathSync } from "../../os/platform/renaming.ts";
import type { PhaseCount } from "../../protocol/job/progress.ts";
import type { TableVideo } from "../../sleap/labels/tables/pose_header.ts";
import {
  missingTable,
  NO_FRAMES,
  type TableResult,
  type TableTarget,
  TableUnwritable,
} from "../../sleap/labels/tables/core/table_result.ts";
import { sleapIoVideoName } from "../../sleap/labels/tables/core/video_name.ts";
import { TableWriter } from "../../sleap/labels/tables/table_writer.ts";
import { withLabelsFile } from "../../sleap/labels/slp/labels_file.ts";
import { LabelsRefused } from "../../sleap/labels/slp/refusal.ts";
import { readFrameTimes } from "../../sleap/labels/videos/frame_timeline.ts";
import { nameOf } from "../../sleap/runner/foreign_path.ts";
import { EXPORT_TYPES } from "../../sleap/runner/prediction_export.ts";
import type { TableOrder } from "../../sleap/runner/stage_order.ts";
import { someNames } from "../../text/name_list.ts";
import { pathTranslator } from "../../text/path_translation.ts";
import { appendOutcome } from "./outcome_file.ts";

/** Higher: a warning may exceed the limit of an outcome, and is then lost. */
const REASON_LENGTH_MAX = 300;

const MOVIE = videoPattern("movie");

const namesSchema = z.array(z.tuple([z.string(), z.string()]));

/** What became of one table. `video` is empty if the file has no other. */
interface VideoResult {
  readonly video: string;
  readonly result: TableResult;
}

/** Writes the tables, and reports the missing ones in the job's warnings and through `print`. */
export async function writeJobTables(
  order: TableOrder,
  print: (line: string) => void,
  onProgress: (count: PhaseCount) => void,
): Promise<void> {
  const { format, warnings, outcomes } = order;
  const results = await writeAll(order, onProgress).catch((error: unknown) => {
    if (error instanceof LabelsRefused) return [{ video: "", result: failure(error) }];
    throw error;
  });
  const missing = results.flatMap(({ video, result }) => {
    if (result.type === "written") return [];
    return {
      video,
      reason: result.type === "empty" ? NO_FRAMES : result.reason,
      type: result.type,
    };
  });
  for (const [reason, alike] of Map.groupBy(missing, ({ reason }) => reason)) {
    const warning = missingTable(format, reason, someNames(alike.map(({ video }) => video)));
    const code = alike[0]?.type === "empty" ? "export_skipped" : "export_failed";
    print(warning);
    await Deno.writeTextFile(warnings, `${warning}\n`, { append: true });
    await appendOutcome(outcomes, { code, warning });
  }
}

async function writeAll(
  order: TableOrder,
  onProgress: (count: PhaseCount) => void,
): Promise<VideoResult[]> {
  const pairs = namesSchema.parse(JSON.parse(await Deno.readTextFile(order.names)));
  const translate = pathTranslator(pairs.map(([here, there]) => ({ here, there })));
  const lengths = order.format === "h5" ? await countFrames(pairs) : undefined;
  return await withLabelsFile(order.source, "r", (file) => {
    using stack = new DisposableStack();
    // The worker has written that copy. It consists of links to `source`, which `withLabelsFile` refuses.
    const relinked = order.relinked === undefined
      ? undefined
      : stack.adopt(new File(order.relinked, "r"), (copy) => copy.close());
    const poses = new TableWriter(file, order.source, {
      names: { translate, relinked },
      onProgress,
    });
    if (poses.videos.length === 0) return [{ video: "", result: { type: "empty" } }];
    return poses.videos.map((video) =>
      writeVideo(poses, video, { ...order, frames: lengths?.get(String(video.files)) })
    );
  });
}

/** Returns the number of frames of the job's videos, by their owner's paths. */
async function countFrames(pairs: z.infer<typeof namesSchema>): Promise<Map<string, number>> {
  const lengths = new Map<string, number>();
  for (const [here, there] of pairs.filter(([, there]) => MOVIE.test(there))) {
    const name = sleapIoVideoName(there);
    // A video that the job does not read has a name, but no file.
    if (lengths.has(name) || await pathKind(here) !== "file") continue;
    const times = await readFrameTimes(here);
    if (times !== undefined) lengths.set(name, times.length);
  }
  return lengths;
}

function writeVideo(
  poses: TableWriter,
  video: TableVideo,
  { format, predictions, scratch, frames }: TableOrder & Pick<TableTarget, "frames">,
): VideoResult {
  const name = poses.videos.length > 1 ? nameOf([video.files].flat()[0] ?? "") : "";
  const part = poses.videos.length > 1 ? fileNamePart(video.index, name) : "";
  const path = predictions.slice(0, -".slp".length) + part + EXPORT_TYPES[format].ending;
  const unfinished = join(scratch, basename(path));
  mkdirSync(scratch, { recursive: true });
  try {
    const result = poses.write(video, { format, path: unfinished, frames });
    if (result.type === "written") renamePathSync(unfinished, path);
    return { video: name, result };
  } catch (error) {
    if (!(error instanceof TableUnwritable || error instanceof LabelsRefused)) throw error;
    return { video: name, result: failure(error) };
  } finally {
    // If it has filled the disk, not even the job's log could be written.
    rmSync(scratch, { recursive: true });
  }
}

/** `export_predictions.py` names its files alike. The name must be valid on every system. */
function fileNamePart(index: number, video: string): string {
  const stem = parse(video).name.replace(/[<>:"|?*\p{Cc}]/gu, "_");
  return `.${String(index).padStart(3, "0")}_${stem}`;
}

function failure(error: Error): TableResult {
  const reason = `writing it failed: ${errorMessage(error)}`.replace(/\s+/g, " ");
  return { type: "refused", reason: reason.slice(0, REASON_LENGTH_MAX) };
}
