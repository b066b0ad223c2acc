/**
 * Writes the CSV and analysis files of a pose file, on a laptop and on a worker, with memory that
 * barely grows with its length. They have sleap-io's layout, as `table_layout_slow_test.ts` checks.
 */

import { resolve } from "node:path";
import type { File } from "h5wasm/node";
import { errorMessage } from "../../../base/error_message.ts";
import { withSlashes } from "../../../os/platform/paths.ts";
import type { PhaseCount } from "../../../protocol/job/progress.ts";
import { hasRows } from "../slp/label_table.ts";
import { withLabelsFile } from "../slp/labels_file.ts";
import { AnalysisFile } from "./analysis_file.ts";
import { CsvFile } from "./csv_file.ts";
import { readPoseHeader, type TableNames, type TableVideo } from "./pose_header.ts";
import { PoseReader } from "./pose_reader.ts";
import { type TableResult, type TableTarget, TableUnwritable } from "./core/table_result.ts";

/** The tables in which some models store their results instead of poses. */
const OTHER_RESULTS = ["centroids", "masks", "bboxes", "label_images"];

/**
 * Writes the table of a recording. After an error it may be incomplete, and HDF5 in any state.
 *
 * @param onProgress Called for each frame as it is read, and again as it is written.
 * @throws {LabelsRefused} If the file at `path` is damaged.
 * @throws {TableUnwritable} If the target cannot be written.
 */
export function writeTable(
  path: string,
  target: TableTarget,
  onProgress: (count: PhaseCount) => void,
): Promise<TableResult> {
  return withLabelsFile(path, "r", (file): TableResult => {
    const names = { video: target.video && portable(target.video) };
    const poses = new TableWriter(file, path, { names, onProgress });
    const [video = poses.videos[0], ...others] = poses.videos.filter((one) => poses.hasFrames(one));
    if (video === undefined) return { type: "empty" };
    if (others.length === 0) return poses.write(video, target);
    const reason =
      `it has frames of several videos. Run \`sleap-rtc track FILE --export ${target.format}\` on it`;
    return { type: "refused", reason };
  });
}

/** An open pose file. Its methods throw as {@linkcode writeTable} does. */
export class TableWriter {
  readonly reader: PoseReader;
  readonly #hasOnlyOtherResults: boolean;
  readonly #onProgress: (count: PhaseCount) => void;

  constructor(
    file: File,
    path: string,
    { names = {}, onProgress = () => {} }: {
      readonly names?: TableNames;
      readonly onProgress?: (count: PhaseCount) => void;
    } = {},
  ) {
    this.reader = new PoseReader(file, readPoseHeader(file, portable(path), names));
    this.#hasOnlyOtherResults = !hasRows(file, "instances") &&
      OTHER_RESULTS.some((name) => hasRows(file, name));
    this.#onProgress = onProgress;
  }

  get videos(): readonly TableVideo[] {
    return this.reader.header.videos;
  }

  hasFrames(video: TableVideo): boolean {
    return !this.reader.frames(video).next().done;
  }

  /** Writes the table of one video. Unless that is `written` or throws, it makes no file. */
  write(video: TableVideo, { format, path, frames }: Omit<TableTarget, "video">): TableResult {
    if (this.#hasOnlyOtherResults) {
      const reason = "the predictions have centroids, masks or boxes instead of poses. " +
        "Read those from the .slp file";
      return { type: "refused", reason };
    }
    const { reader } = this;
    const total = reader.frameCount(video);
    const counter = (phase: PhaseCount["phase"]) => {
      let done = 0;
      return () => this.#onProgress({ phase, format, done: ++done, total, unit: "frames" });
    };
    const { shape } = reader.survey(video, counter("loading"));
    // A recording without animals still gets its CSV file, so that a script finds one.
    const needsFrames = format === "h5" || this.videos.length > 1;
    if (needsFrames && shape.lastFrame === undefined) return { type: "empty" };
    if (format === "csv" && shape.skeleton.parts.includes("instance")) {
      const reason = "the body part `instance` would repeat the column instance.score. " +
        "Rename it in SLEAP, or export h5";
      return { type: "refused", reason };
    }
    const counted = { ...video, frames: Math.min(video.frames, frames ?? Infinity) };
    const file = writing(
      path,
      () =>
        format === "csv"
          ? new CsvFile(path, shape, reader.header)
          : new AnalysisFile(path, shape, { ...reader.header, video: counted }),
    );
    try {
      using stack = new DisposableStack();
      stack.defer(() => writing(path, () => file[Symbol.dispose]()));
      for (const pose of reader.poses(video, shape, counter("exporting"))) {
        writing(path, () => file.add(pose));
      }
      writing(path, () => file.flush());
    } catch (error) {
      // On a full disk, closing a file fails too.
      throw error instanceof SuppressedError ? error.suppressed : error;
    }
    return { type: "written" };
  }
}

function portable(path: string): string {
  return withSlashes(resolve(path));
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
