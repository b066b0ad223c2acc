/** Finds the results of `track` in a folder, and the video that each was made from. */

import { kindTraits } from "../../../protocol/job/job_kind.ts";
import { parentJobId } from "../../../protocol/job/task.ts";
import { foreignPathOf } from "../../../sleap/runner/foreign_path.ts";
import {
  isPredictionsFile,
  PROVENANCE_NAME,
  QUALITY_NAME,
} from "../../../sleap/runner/result_files.ts";
import { type Decision, type Inventory, remembered } from "./inventory.ts";
import { inputOf, type StudyJob, taskOf } from "./job_record.ts";
import { isPoseFile } from "./pose_files.ts";
import { provenanceOf, recordedIn } from "./record_lookup.ts";
import { type Groupable, groupByRecording, type TrackedVideo } from "./recording_groups.ts";
import { visibleIn } from "./study_folders.ts";
import { locate } from "./video_search.ts";

/** One result of `track` on one video. The file itself may no longer exist. */
export interface FoundResult extends Groupable {
  readonly predictions: string;
}

/** Why a result belongs to no recording. */
export type ResultRule = "selected_frames" | "several_videos";

/** Only the computer that submitted a job writes a provenance record, but all save its measurements. */
export const resultsIn = remembered(function* (inventory, folder: string): Decision<string[]> {
  const { paths } = inventory;
  const { files } = yield* visibleIn(inventory, folder);
  const recorded = (yield* recordedIn(inventory, folder)).map(paths.basename);
  const measured = [...files].filter((name) => name.endsWith(QUALITY_NAME) && !name.startsWith("."))
    .map((name) => `${name.slice(0, -QUALITY_NAME.length)}predictions.slp`)
    .filter((name) => files.has(name));
  const mayListAny = files.has(PROVENANCE_NAME) &&
    (yield* inventory.ifUnknown("provenance", paths.join(folder, PROVENANCE_NAME)));
  const names = new Set([...recorded, ...measured, ...mayListAny ? files : []]);
  return [...names].filter(isPredictionsFile).map((name) => paths.join(folder, name));
});

export const describeResult = remembered(
  function* (inventory, predictions: string): Decision<FoundResult | ResultRule> {
    const provenance = yield* provenanceOf(inventory, predictions);
    const { kind, frame_filter: filter } = provenance?.request.options ?? {};
    if (kindTraits(kind).trains || filter !== undefined) return "selected_frames";
    const video = yield* videoOf(inventory, predictions, provenance);
    if (typeof video === "string") return video;
    const task = taskOf(provenance);
    const folder = inventory.paths.dirname(predictions);
    return { predictions, video, folder, task, job: task && parentJobId(task) };
  },
);

/** Returns the results of each video among `files`, and the files that belong to none. */
export function* groupResults(
  inventory: Inventory,
  files: Iterable<string>,
): Decision<{ groups: FoundResult[][]; leftOut: Map<string, ResultRule> }> {
  const results: FoundResult[] = [];
  const leftOut = new Map<string, ResultRule>();
  for (const file of [...files].sort()) {
    const result = yield* describeResult(inventory, file);
    if (typeof result === "string") leftOut.set(file, result);
    else results.push(result);
  }
  return { groups: groupByRecording(results), leftOut };
}

function* videoOf(
  inventory: Inventory,
  file: string,
  provenance: StudyJob | undefined,
): Decision<TrackedVideo | ResultRule> {
  const { paths } = inventory;
  const folder = paths.dirname(file);
  const input = inputOf(provenance);
  const isOfLabels = input === undefined || isPoseFile(input.path);
  const named = isOfLabels ? yield* inventory.ifPresent("videoFiles", file) : undefined;
  const option = provenance?.request.options["video_index"];
  const index = typeof option === "number" ? option : undefined;
  if (index === undefined && named !== undefined && named.length > 1) return "several_videos";
  const stored = named && (named[index ?? 0] ?? named[0]);
  // The frames of a package are a selection.
  if (named !== undefined && (stored === undefined || isPoseFile(stored))) return "selected_frames";
  const read = isOfLabels ? provenance?.request.videos.files[0] : input;
  if (read !== undefined) {
    const found = yield* locate(inventory, read, folder);
    return { ...found, recorded: read.path, fingerprint: read.fingerprint };
  }
  const origin = input?.path ?? file;
  if (stored === undefined) return { recorded: origin, place: undefined, fingerprint: undefined };
  const isRelative = foreignPathOf(stored).root === "";
  const recorded = isRelative ? paths.join(paths.dirname(origin), stored) : stored;
  const found = yield* locate(inventory, { path: recorded }, folder);
  const fingerprint = found.place && (yield* inventory.ifPresent("fingerprint", found.place));
  return { ...found, recorded, fingerprint, isUnverified: true };
}
