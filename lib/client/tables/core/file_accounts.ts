/** Accounts for every video and pose file in a study (invariant 1). */

import { videoPattern } from "../../../base/video_type.ts";
import { isEvaluationFile, isRenderedVideo } from "../../../sleap/runner/result_files.ts";
import type { Decision, Inventory } from "../../study/core/inventory.ts";
import { isPoseFile, recordingName } from "../../study/core/pose_files.ts";
import { visibleIn } from "../../study/core/study_folders.ts";
import type { SurveyedStudy } from "../../study/core/study_survey.ts";
import { isVideoName, locate } from "../../study/core/video_search.ts";
import type { ExportPlan } from "./export_plan.ts";
import { isAmong, replacedInputs } from "./stray_files.ts";

/** What an export has made of one video or pose file, or of a folder that it has not entered. */
export interface StudyFile {
  /** Its absolute path. */
  readonly file: string;
  /** Whether it is behind a table, is left out by a rule, or is named in a warning or an error. */
  readonly state: "exported" | "left_out" | "reported";
  /** Why. The manual explains each reason. */
  readonly reason:
    | "poses"
    | "video"
    | "other_version"
    | "tracker_input"
    | "selected_frames"
    | "partial"
    | "labels"
    | "labelled_video"
    | "converted"
    | "rendered"
    | "dropped"
    | "model"
    | "hidden"
    | "storage_folder"
    | "archive"
    | "other_study"
    | "no_table"
    | "untracked"
    | "unlinked"
    | "several_videos"
    | "unreadable";
  /** The name of the recording that it belongs to. */
  readonly recording: string | null;
}

type Reason = StudyFile["reason"];

const EXPORTED: readonly Reason[] = ["poses", "video"];
const REPORTED: readonly Reason[] = [
  "no_table",
  "untracked",
  "unlinked",
  "several_videos",
  "archive",
  "unreadable",
];
const READABLE_VIDEO = videoPattern("readable");

/** Returns the accounts in the order of their paths. */
export function* accountForFiles(inventory: Inventory, plan: ExportPlan): Decision<StudyFile[]> {
  const { paths } = inventory;
  const { study } = plan;
  const accounts = new Map<string, StudyFile>();
  /** The first account of a file stands. */
  const add = (file: string | undefined, reason: Reason, recording: string | null = null) => {
    if (file === undefined || accounts.has(file)) return;
    accounts.set(file, { file, state: stateFor(reason), reason, recording });
  };
  for (const { path } of plan.unreadable) add(path, "unreadable");
  for (const { name, video, state, file, problem } of plan.recordings) {
    for (const { path } of state?.unreadable ?? []) add(path, "unreadable", name);
    add(video.place ?? video.unreadAt, problem ? "no_table" : "video", name);
    add(file?.path, problem ? "no_table" : "poses", name);
    for (const { path } of state?.files ?? []) add(path, file ? "other_version" : "no_table", name);
  }
  for (const { name, namesake, problem } of plan.recordings) {
    add(namesake, problem ? "no_table" : "video", name);
  }
  for (const { name, video, state } of plan.dropped) {
    add(video.place, "dropped", name);
    for (const { path } of state?.files ?? []) add(path, "dropped");
  }
  for (const { path } of plan.strays) add(path, "unlinked");
  for (const path of plan.droppedFiles) add(path, "dropped");
  for (const path of plan.record.dropped_paths ?? []) {
    add(paths.resolve(study.home, path), "dropped");
  }
  for (const { path } of study.unreadable) add(path, "archive");
  for (const [path, rule] of study.leftOut) if (paths.isWithin(study.home, path)) add(path, rule);
  const inputs = replacedInputs(study);
  let reasonFor: ReturnType<typeof reasonsForOthers> | undefined;
  for (const folder of study.folders) {
    const names = (yield* visibleIn(inventory, folder)).files;
    for (const name of names) {
      if (!isPoseFile(name) && !isVideoName(name) && !isRenderedVideo(name)) continue;
      const path = paths.join(folder, name);
      if (accounts.has(path)) continue;
      reasonFor ??= reasonsForOthers(study);
      const reason = isEvaluationFile(name, names) ? "model" : reasonFor(path, name);
      const isInput = reason === "labels" && (yield* isAmong(inventory, inputs, path));
      add(path, isInput ? "tracker_input" : reason);
    }
  }
  for (const file of yield* labelledVideos(inventory, study, [...accounts.values()])) {
    accounts.delete(file);
    add(file, "labelled_video");
  }
  return [...accounts.values()].sort((one, other) => one.file < other.file ? -1 : 1);
}

/**
 * Returns the untracked videos that the study's labels refer to. One that lies beside a tracked video
 * does not count, because it was probably meant to be tracked too.
 */
function* labelledVideos(
  inventory: Inventory,
  study: SurveyedStudy,
  accounts: readonly StudyFile[],
): Decision<string[]> {
  const { paths } = inventory;
  const filesWith = (wanted: Reason) =>
    accounts.flatMap(({ file, reason }) => reason === wanted ? file : []);
  const trackedFolders = new Set(study.videos.values().map(paths.dirname));
  const apart = filesWith("untracked").filter((file) => !trackedFolders.has(paths.dirname(file)));
  if (apart.length === 0) return [];
  const names = new Set(apart.map(recordingName));
  const places = new Set<string | undefined>();
  for (const labels of filesWith("labels")) {
    for (const path of (yield* inventory.ifPresent("videoFiles", labels)) ?? []) {
      // Labels may name many videos on disks that are slow or gone.
      if (!names.has(recordingName(path))) continue;
      places.add((yield* locate(inventory, { path }, paths.dirname(labels))).place);
    }
  }
  return apart.filter((file) => places.has(file));
}

function stateFor(reason: Reason): StudyFile["state"] {
  if (EXPORTED.includes(reason)) return "exported";
  return REPORTED.includes(reason) ? "reported" : "left_out";
}

/** Returns a function that accounts for a file which belongs to no recording. */
function reasonsForOthers(study: SurveyedStudy): (path: string, name: string) => Reason {
  const withoutExtension = (path: string) => path.replace(/\.\w+$/, "");
  const trackedStems = new Set(study.videos.values().map(withoutExtension));
  return (path, name) => {
    if (name.startsWith(".")) return "hidden";
    if (isRenderedVideo(name)) return "rendered";
    if (isPoseFile(name)) return "labels";
    const isConverted = !READABLE_VIDEO.test(name) && trackedStems.has(withoutExtension(path));
    return isConverted ? "converted" : "untracked";
  };
}
