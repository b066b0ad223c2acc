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
  type TableResult,
  type TableTarget,
  TableUnwritable,
  UnusualPoses,
} from "./table_result.ts";

const FILE_TYPES = { csv: CsvFile, h5: AnalysisFile } as const;
/** sleap-io adds a frame for each of these that lies outside the table of frames. */
const ANNOTATIONS = ["masks", "bboxes", "centroids", "rois", "label_images"];

/**
 * Writes one table. After an error it may be incomplete, and HDF5 in any state.
 *
 * @param onProgress Called for each frame and each pose.
 * @throws {LabelsRefused} If the file at `path` is damaged.
 * @throws {TableUnwritable} If the target cannot be written.
 */
export async function writeTable(
  path: string,
  target: TableTarget,
  onProgress: () => void,
): Promise<TableResult> {
  try {
    return await withLabelsFile(path, "r", (file) => {
      const header = readPoseHeader(file, portable(path), target.video && portable(target.video));
      requireUsual(file, header, target);
      return writePoses(new PoseReader(file, header), header, { target, onProgress });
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

function requireUsual(
  file: File,
  { skeleton: { parts } }: PoseHeader,
  { format }: TableTarget,
): void {
  if (new Set(["instance", ...parts]).size <= parts.length) {
    throw new UnusualPoses("two of its columns would have one name");
  }
  if (format !== "h5") return;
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
  { target, onProgress }: { readonly target: TableTarget; readonly onProgress: () => void },
): TableResult {
  // This pass also finds whatever is unusual, before any file is made.
  const survey = new TrackSurvey(header.tracks);
  for (const { frame, poses } of reader.frames()) {
    survey.add(frame, poses.map(({ track }) => track));
    onProgress();
  }
  const { format, path } = target;
  const warnings = survey.warnings(format);
  if (format === "h5" && survey.lastFrame === undefined) return { type: "empty", warnings };
  const file = writing(path, () => new FILE_TYPES[format](path, header, survey));
  using stack = new DisposableStack();
  stack.defer(() => writing(path, () => file[Symbol.dispose]()));
  for (const pose of reader.poses()) {
    writing(path, () => file.add(pose));
    onProgress();
  }
  writing(path, () => file.flush());
  return { type: "written", warnings };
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
