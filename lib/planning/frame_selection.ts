/** Works out which videos and frames of a labels file sleap-nn reads for a job. */

import { z } from "zod";
import { kindTraits } from "../protocol/job/job_kind.ts";
import { settingsIn } from "../sleap/config/legacy_config.ts";
import { VALIDATION_FRACTION } from "../sleap/config/saved_training.ts";
import type { VideoUsage } from "../sleap/labels/slp/video_usage.ts";
import { exportsRead, rendersVideo } from "../sleap/runner/prediction_export.ts";
import { predictionShape } from "../sleap/runner/tracking_option.ts";
import type { EmbeddedFrames } from "./frame_embedding.ts";

/**
 * Maximum number of predicted frames to pack. Higher: a day of predictions exhausts a laptop's
 * memory.
 */
const PACKED_PREDICTIONS_MAX = 10_000;

/**
 * From the most to the least demanding. `opened`: the trainer only checks that the video exists, which
 * a package of the needed frames satisfies too. `optional`: it is read if this computer has it.
 * `recorded`: it is not read, but the job's record identifies it, so that a study knows the poses' video.
 */
const NEEDS = ["frames", "opened", "optional", "recorded", "none"] as const;
/** How much a job depends on a video. */
export type Need = typeof NEEDS[number];

/** One use that a job makes of a labels file. */
export interface FrameSelection {
  need(video: VideoUsage, index: number): Need;
  /** The frames that a package needs in order to replace the videos; `undefined` if none can. */
  readonly packed: EmbeddedFrames | undefined;
}

const dataConfigSchema = z.object({ data_config: z.record(z.string(), z.unknown()) });

/** How sleap-nn divides the training labels, unless it has validation labels. */
export type TrainingSplit =
  /** It validates on the training labels, even if it has others. */
  | { readonly type: "same" }
  | { readonly type: "grouped" }
  | { readonly type: "random"; readonly fraction: number };

/** Returns the split of the configurations. If they differ, the one that needs the most care. */
export function trainingSplit(configs: readonly { readonly text: string }[]): TrainingSplit {
  const split = configs.map(({ text }) => dataConfigOf(text) ?? {})
    .filter((data) => !data["use_same_data_for_val"]);
  const random = split.find((data) => !data["split"]);
  if (random === undefined) return { type: split.length === 0 ? "same" : "grouped" };
  return { type: "random", fraction: Number(random["validation_fraction"] ?? VALIDATION_FRACTION) };
}

function dataConfigOf(text: string): Record<string, unknown> | undefined {
  return dataConfigSchema.safeParse(settingsIn(text)).data?.data_config;
}

/**
 * Returns the frames that training with one configuration reads from its training and validation
 * labels.
 */
export function trainingSelection(
  { text, modelType }: { readonly text: string; readonly modelType: string },
  hasValidation: boolean,
): FrameSelection {
  const data = dataConfigOf(text);
  // Only the default random split drops videos without labels before sleap-nn looks for them.
  const opensAll = data === undefined || hasValidation || modelType === "centroid" ||
    Boolean(data["use_same_data_for_val"] || data["split"]);
  // That split also drops predictions, except for an embedding model.
  const isUserOnly = (data?.["user_instances_only"] ?? true) === true ||
    !opensAll && modelType !== "embedding";
  return {
    need: ({ frames }) => {
      if (frames.user > 0 || !isUserOnly && frames.predicted + frames.empty > 0) return "frames";
      return opensAll || frames.empty > 0 ? "opened" : "none";
    },
    packed: isUserOnly ? "user" : "all",
  };
}

const predictionSchema = z.object({
  kind: z.string().optional(),
  models: z.array(z.string()).optional(),
  frame_filter: predictionShape("field").frame_filter,
  frames: z.string().optional(),
  video_index: z.number().optional(),
  export: z.array(z.string()).optional(),
  export_only: z.boolean().optional(),
  options: z.record(z.string(), z.unknown()).optional(),
});

/**
 * Returns the frames that a prediction reads. `prediction` is a `track` job, or a training's
 * prediction options.
 */
export function predictionSelection(prediction: unknown): FrameSelection {
  const parsed = predictionSchema.parse(prediction);
  const { kind, models, frame_filter: filter, frames: ranges, video_index: only, options = {} } =
    parsed;
  const usesPosesOnly = kindTraits(kind).predicts && models?.length === 0 && !options["use_flow"] &&
    options["features"] !== "image" && !rendersVideo(parsed);
  const other = kindTraits(kind).predicts ? undefined : "all";
  const packed = filter === "user" ? "user" : filter === "suggested" ? "suggestions" : other;
  return {
    need: ({ frames }, index) => {
      const selected = filter ? frames[filter] : frames.user + frames.predicted + frames.empty;
      if (only !== undefined && index !== only) return "none";
      if (parsed.export_only && (usesPosesOnly || selected === 0)) {
        return selected > 0 && exportsRead("times", parsed) ? "optional" : "none";
      }
      if (only === undefined && selected === 0) return "none";
      return usesPosesOnly ? "recorded" : "frames";
    },
    packed: ranges === undefined && only === undefined ? packed : undefined,
  };
}

/** Combines all uses of one labels file that has `videos`. */
export function combineSelections(
  selections: readonly FrameSelection[],
  videos: readonly VideoUsage[],
): FrameSelection {
  const need: FrameSelection["need"] = (video, index) =>
    NEEDS.find((level) => selections.some((one) => one.need(video, index) === level)) ?? "none";
  const kinds = new Set(selections.map(({ packed }) => packed));
  if (kinds.has(undefined)) return { need, packed: undefined };
  if (kinds.has("all")) {
    const predicted = videos.reduce((sum, { frames }) => sum + frames.predicted, 0);
    return { need, packed: predicted <= PACKED_PREDICTIONS_MAX ? "all" : undefined };
  }
  return { need, packed: kinds.size > 1 ? "user+suggestions" : selections[0]?.packed };
}
