/** The thread that reads untrusted labels. It answers one query at a time. */

import { parentPort } from "node:worker_threads";
import { errorMessage } from "../../base/error_message.ts";
import { systemClock } from "../../os/clock.ts";
import type { PhaseCount } from "../../protocol/job/progress.ts";
import type { LabelsUse } from "../runner/labels_use.ts";
import { thinnedCounts } from "../runner/thinned_counts.ts";
import { type PathPair, pathTranslator } from "../../text/path_translation.ts";
import type { ReviewQuery, SuggestionQuery } from "./review/review_source.ts";
import { readOutline, readRunFacts } from "./pose_outline.ts";
import { countPredictions } from "./prediction_count.ts";
import { previewPredictions, readPoses } from "./prediction_preview.ts";
import type { PoseRange } from "./preview_schema.ts";
import { type TableTarget, TableUnwritable } from "./tables/core/table_result.ts";
import { surveyFormat } from "./slp/format_loss.ts";
import { withLabelsFile } from "./slp/labels_file.ts";
import { writeOlderFormat } from "./slp/older_format.ts";
import { translatePaths } from "./slp/path_texts.ts";
import { LabelsDamaged, LabelsRefused, LabelsUnsupported } from "./slp/refusal.ts";
import { listVideos, relinkVideos } from "./slp/video_list.ts";

/** HDF5's memory limit. Higher: untrusted labels can use more; lower: long image lists fail. */
const HDF5_BYTES_MAX = 1024 ** 3;
/** The WebAssembly page size. */
const PAGE_BYTES = 65_536;

/** A query to the thread. */
export type LabelQuery =
  /** Check that `files` have no data in other files. */
  | { readonly type: "are_whole"; readonly files: readonly string[] }
  /** The description of the network in a Keras file. */
  | { readonly type: "keras_network"; readonly file: string }
  /** List the external videos of each of `files`. */
  | { readonly type: "videos"; readonly files: readonly string[] }
  /** The body parts of `file`, and the rate and length of its first video. */
  | { readonly type: "outline"; readonly file: string }
  /** What `file` says about the run that made it. */
  | { readonly type: "run_facts"; readonly file: string }
  /** The formats in which earlier releases have lost poses of `file`. */
  | { readonly type: "lossy_formats"; readonly file: string }
  /** Write a table of `file`. */
  | {
    readonly type: "write_table";
    readonly file: string;
    readonly target: TableTarget;
    /** Shared memory, in which 1 stops the writing. Deno lets a terminated thread finish its call. */
    readonly stop: Int32Array;
  }
  /** Write `target`, which is `source` with other paths for some videos. */
  | {
    readonly type: "relink_videos";
    readonly source: string;
    readonly target: string;
    readonly replacements: ReadonlyMap<number, readonly string[]>;
    /** Whether `source` is in format 3, and `target` must be in an older one. */
    readonly isConverted: boolean;
  }
  /** What a job would lose if `file` were converted to an older format. */
  | { readonly type: "survey_format"; readonly file: string; readonly use: LabelsUse }
  /** The shapes that SLEAP may have recorded for the video `file`. */
  | { readonly type: "shapes"; readonly file: string; readonly dataset: string | undefined }
  /** Rewrite the paths in each of `files`, and count the video paths that did not fit. */
  | {
    readonly type: "translate_paths";
    readonly files: readonly string[];
    readonly names: readonly PathPair[];
  }
  /** The frames of `file` that are worth correcting. */
  | ReviewQuery & { readonly type: "review_source" }
  /** Add suggestions to a copy of predictions. */
  | SuggestionQuery & { readonly type: "add_suggestions" }
  /** Count the predictions in `file`. */
  | { readonly type: "count_predictions"; readonly file: string }
  /** What identifies the poses of `file`. */
  | { readonly type: "pose_signature"; readonly file: string }
  /** The frames in which the poses of two files differ. */
  | { readonly type: "pose_difference"; readonly file: string; readonly other: string }
  /** The poses of `file` in a range of frames. */
  | { readonly type: "poses"; readonly file: string; readonly range: PoseRange }
  /** The first video of `file`, and its number of animals over time. */
  | { readonly type: "preview_predictions"; readonly file: string };

/** The thread's reply. */
export type LabelAnswer =
  | { readonly ok: true; readonly value: unknown }
  | {
    readonly ok: false;
    readonly reason: string;
    readonly fault: "refused" | "damaged" | "unsupported" | "unwritable";
    /** Whether HDF5 itself failed. Its state is then undefined, so the thread must be replaced. */
    readonly isSpent: boolean;
  };

/** A long query reports progress before its reply, which restarts its timeout. */
export type LabelMessage = LabelAnswer | PhaseCount;

async function valueFor(query: LabelQuery): Promise<unknown> {
  switch (query.type) {
    case "are_whole":
      return await forEach(query.files, (path) => withLabelsFile(path, "r", () => true));
    case "keras_network":
      return await withLabelsFile(query.file, "r", ({ attrs }) => attrs["model_config"]?.value);
    case "videos":
      return await forEach(query.files, listVideos);
    case "outline":
      return await readOutline(query.file);
    case "run_facts":
      return await readRunFacts(query.file);
    case "lossy_formats":
      return await (await import("./tables/compat/lossy_formats.ts")).readLossyFormats(query.file);
    case "write_table": {
      const { writeTable } = await import("./tables/table_writer.ts");
      const report = thinnedCounts((count) => parentPort?.postMessage(count), systemClock);
      return await writeTable(query.file, query.target, (count) => {
        if (Atomics.load(query.stop, 0) === 1) throw new LabelsRefused("Stopped");
        report(count);
      });
    }
    case "relink_videos":
      return await (query.isConverted ? writeOlderFormat : relinkVideos)(query, query.replacements);
    case "survey_format":
      return await surveyFormat(query.file, query.use);
    case "shapes": {
      const { readShapes } = await import("./videos/video_shape.ts");
      return await readShapes(query.file, query.dataset);
    }
    case "translate_paths": {
      const translate = pathTranslator(query.names);
      return await forEach(query.files, (path) => translatePaths(path, translate));
    }
    case "review_source":
      return await (await import("./review/review_candidates.ts")).readReviewSource(query);
    case "add_suggestions":
      return await (await import("./review/swap_suggestions.ts")).addSuggestions(query);
    case "count_predictions":
      return await countPredictions(query.file);
    case "pose_signature":
      return await (await import("./pose_hashing.ts")).readPoseSignature(query.file);
    case "pose_difference":
      return await (await import("./pose_hashing.ts")).readPoseDifference(query.file, query.other);
    case "poses":
      return await readPoses(query.file, query.range);
    case "preview_predictions":
      return await previewPredictions(query.file);
    default:
      return query satisfies never;
  }
}

/** Sequential, because each file may need all the memory. */
async function forEach<T>(
  files: readonly string[],
  look: (path: string) => Promise<T>,
): Promise<T[]> {
  const found: T[] = [];
  for (const path of files) found.push(await look(path));
  return found;
}

/** Caps HDF5's memory below the 2 GB that the library was built for. */
function limitMemory(): void {
  const { grow } = WebAssembly.Memory.prototype;
  WebAssembly.Memory.prototype.grow = function (pages) {
    if (this.buffer.byteLength + pages * PAGE_BYTES <= HDF5_BYTES_MAX) {
      return grow.call(this, pages);
    }
    throw new RangeError(`The labels need more than ${HDF5_BYTES_MAX} bytes of memory`);
  };
}

async function answerTo(query: LabelQuery): Promise<LabelAnswer> {
  try {
    return { ok: true, value: await valueFor(query) };
  } catch (error) {
    const reason = errorMessage(error);
    const isSpent = error instanceof LabelsDamaged || !(error instanceof LabelsRefused);
    if (error instanceof TableUnwritable) {
      return { ok: false, reason, isSpent, fault: "unwritable" };
    }
    if (error instanceof LabelsUnsupported) {
      return { ok: false, reason, isSpent, fault: "unsupported" };
    }
    const fault = error instanceof LabelsDamaged ? "damaged" : "refused";
    return { ok: false, reason, isSpent, fault };
  }
}

if (parentPort !== null) {
  const port = parentPort;
  limitMemory();
  port.on("message", async (query: LabelQuery) => port.postMessage(await answerTo(query)));
}
