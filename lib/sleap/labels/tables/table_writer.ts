/**
 * Writes the CSV and analysis files of a pose file, with memory that barely grows with its length.
 * They equal those of `export_predictions.py`, as `streamed_export_slow_test.ts` checks.
 */

import { resolve } from "node:path";
import { Dataset, type File, Group } from "h5wasm/node";
import { errorMessage } from "../../../base/error_message.ts";
import { withSlashes } from "../../../os/platform/paths.ts";
import { withLabelsFile } from "../training_package/labels_file.ts";
import { AnalysisFile } from "./analysis_file.ts";
import { TrackSurvey } from "./core/track_survey.ts";
import { CsvFile } from "./csv_file.ts";
import { type PoseHeader, readPoseHeader } from "./pose_header.ts";
import { PoseReader } from "./pose_reader.ts";
import {
  TABLE_FORMATS,
  type TableFormat,
  type TableResult,
  type TableTargets,
  TableUnwritable,
  UnusualPoses,
} from "./table_result.ts";

const FILE_TYPES = { csv: CsvFile, h5: AnalysisFile } as const;
/** sleap-io adds a frame for each of these that lies outside the table of frames. */
const ANNOTATIONS = ["masks", "bboxes", "centroids", "rois", "label_images"];

/**
 * Writes each of `targets`. After an error they may be incomplete, and HDF5 in any state.
 *
 * @param onProgress Called for each frame and each pose.
 * @throws {LabelsRefused} If the file at `path` is damaged.
 * @throws {TableUnwritable} If a target cannot be written.
 */
export async function writeTables(
  path: string,
  targets: TableTargets,
  onProgress: () => void,
): Promise<TableResult> {
  try {
    return await withLabelsFile(path, "r", (file) => {
      const header = readPoseHeader(file, portable(path), targets.video && portable(targets.video));
      requireUsual(file, header, targets);
      return writePoses(new PoseReader(file, header), header, { targets, onProgress });
    });
  } catch (thrown) {
    let error = thrown;
    // On a full disk, closing a file fails too.
    while (error instanceof SuppressedError) error = error.suppressed;
    if (error instanceof UnusualPoses) return { type: "unusual", reason: error.message };
    throw error;
  }
}

function portable(path: string): string {
  return withSlashes(resolve(path));
}

function requireUsual(file: File, { skeleton: { parts } }: PoseHeader, { h5 }: TableTargets): void {
  if (new Set(["instance", ...parts]).size <= parts.length) {
    throw new UnusualPoses("two of its columns would have one name");
  }
  if (h5 === undefined) return;
  const names = file.keys();
  if (names.includes("video_crops")) throw new UnusualPoses("its video is cropped");
  const hasOthers = names.filter((name) => ANNOTATIONS.includes(name)).some((name) => {
    const table = file.get(name);
    return table instanceof Group || table instanceof Dataset && table.shape?.[0] !== 0;
  });
  if (hasOthers) throw new UnusualPoses("it has other annotations than poses");
}

function writePoses(
  reader: PoseReader,
  header: PoseHeader,
  { targets, onProgress }: { readonly targets: TableTargets; readonly onProgress: () => void },
): TableResult {
  // This pass also finds whatever is unusual, before any file is made.
  const survey = new TrackSurvey(header.tracks);
  for (const { frame, poses } of reader.frames()) {
    survey.add(frame, poses.map(({ track }) => track));
    onProgress();
  }
  using stack = new DisposableStack();
  const tables: { readonly path: string; readonly file: CsvFile | AnalysisFile }[] = [];
  const skipped: TableFormat[] = [];
  const warnings: string[] = [];
  for (const format of TABLE_FORMATS) {
    const path = targets[format];
    if (path === undefined) continue;
    warnings.push(...survey.warnings(format));
    if (format === "h5" && survey.lastFrame === undefined) {
      skipped.push(format);
      continue;
    }
    const file = writing(path, () => new FILE_TYPES[format](path, header, survey));
    stack.defer(() => writing(path, () => file[Symbol.dispose]()));
    tables.push({ path, file });
  }
  for (const pose of reader.poses()) {
    for (const { path, file } of tables) writing(path, () => file.add(pose));
    onProgress();
  }
  for (const { path, file } of tables) writing(path, () => file.flush());
  return { type: "written", skipped, warnings };
}

/** Runs `work` on the table at `path`, so that its failure is not blamed on the pose file. */
function writing<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    // HDF5 puts the system's message within a page of its own stack trace.
    const message = errorMessage(cause);
    const problem = /error message = '([^']*)'/.exec(message)?.[1] ?? message.split("\n")[0];
    throw new TableUnwritable(`Cannot write ${path}: ${problem}`, { cause });
  }
}
