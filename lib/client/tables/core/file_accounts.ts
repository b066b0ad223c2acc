/** Says what an export has made of every video and pose file in a study. */

import { videoPattern } from "../../../base/video_type.ts";
import { isRenderedVideo } from "../../../sleap/runner/result_files.ts";
import { isPoseFile, isVideoName } from "../../study/core/file_names.ts";
import { isInside } from "../../study/core/scan.ts";
import { type DecidedStudy, isDropped } from "../../study/core/study.ts";
import { missingPaths, type OpenQuestions } from "./open_questions.ts";
import type { RecordingRow } from "./table_rows.ts";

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
export function accountForFiles(
  study: DecidedStudy,
  { rows, dropped, questions }: {
    readonly rows: readonly RecordingRow[];
    readonly dropped: readonly RecordingRow[];
    readonly questions: OpenQuestions;
  },
): StudyFile[] {
  const { scan, ledger, outliers } = study;
  const { paths, home } = scan;
  const accounts = new Map<string, StudyFile>();
  /** The first account of a file stands. */
  const add = (file: string | undefined, reason: Reason, recording: string | null = null) => {
    if (file === undefined || accounts.has(file)) return;
    accounts.set(file, { file, state: stateFor(reason), reason, recording });
  };
  for (const { name, video, recording, file, problem } of rows) {
    if (problem?.type === "unreadable") add(problem.fault.path, "unreadable", name);
    add(video.place, problem ? "no_table" : "video", name);
    add(file?.path, problem ? "no_table" : "poses", name);
    for (const { path, run, isAside, isExpected, sha256 } of recording?.files ?? []) {
      const isInput = !run.job && file?.run.job?.request.inputs.files[0]?.sha256 === sha256;
      const isDroppedCopy = isAside && !isExpected &&
        ledger.dropped_folders.some((folder) => paths.isWithin(paths.resolve(home, folder), path));
      const reason = isDroppedCopy ? "dropped" : isInput ? "tracker_input" : "other_version";
      add(path, file ? reason : "no_table", name);
    }
  }
  for (const { name, problem } of rows) {
    if (problem?.type === "video_replaced") add(problem.video, "no_table", name);
  }
  for (const { name, video, recording } of dropped) {
    add(video.place, "dropped", name);
    for (const { path } of recording?.files ?? []) add(path, "dropped");
  }
  for (const { path } of questions.faults) add(path, "unreadable");
  for (const { file, outlier } of questions.strays) {
    add(file.path, "unlinked");
    if (outlier.mayConfirm) add(outlier.video.place, "no_table");
  }
  for (const { files, reason } of outliers) {
    for (const { path, isAside } of files.filter((file) => isInside(scan, file.path))) {
      add(path, isAside ? "dropped" : reason === "unlinked" ? "tracker_input" : reason);
    }
  }
  for (const one of [...scan.unreadable, ...missingPaths(study, rows)]) {
    if (isDropped(one, scan, ledger)) add(one.path, "dropped");
  }
  for (const { path } of scan.unreadable) add(path, "archive");
  for (const [path, rule] of scan.leftOut) if (paths.isWithin(home, path)) add(path, rule);
  const reasonFor = reasonsForOthers(study);
  for (const [folder, names] of scan.folders) {
    for (const name of names) {
      if (!isPoseFile(name) && !isVideoName(name) && !isRenderedVideo(name)) continue;
      const path = paths.join(folder, name);
      if (!accounts.has(path)) add(path, reasonFor(path, name));
    }
  }
  return [...accounts.values()].sort((one, other) => one.file < other.file ? -1 : 1);
}

function stateFor(reason: Reason): StudyFile["state"] {
  if (EXPORTED.includes(reason)) return "exported";
  return REPORTED.includes(reason) ? "reported" : "left_out";
}

/** Returns a function that accounts for a file which belongs to no recording. */
function reasonsForOthers(
  { scan, recordings }: DecidedStudy,
): (path: string, name: string) => Reason {
  const { paths: { dirname }, labelledVideos } = scan;
  const withoutExtension = (path: string) => path.replace(/\.\w+$/, "");
  const tracked = recordings.flatMap(({ video }) => video.place ?? []);
  const stems = new Set(tracked.map(withoutExtension));
  const folders = new Set(tracked.map(dirname));
  return (path, name) => {
    if (name.startsWith(".")) return "hidden";
    if (isRenderedVideo(name)) return "rendered";
    if (!READABLE_VIDEO.test(name) && stems.has(withoutExtension(path))) return "converted";
    // A video that lies beside a tracked one was probably meant to be tracked too.
    return labelledVideos.has(path) && !folders.has(dirname(path)) ? "labelled_video" : "untracked";
  };
}
