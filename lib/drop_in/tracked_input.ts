/** Reads the facts about a command's models and input on which the real program's tracks depend. */

import { pathKind } from "../os/folder_content.ts";
import { asUsageError } from "../planning/input_option.ts";
import { readPredictionFacts } from "../planning/prediction_facts.ts";
import type { TrackedInput } from "../planning/track_translation.ts";
import type { TrackingOptions } from "../planning/tracking_request.ts";
import { modelFilesOf } from "../planning/training_models.ts";
import { selectModels } from "../sleap/labels/model_folder.ts";
import { isLabels } from "../sleap/labels/slp/signature.ts";
import { readVideos } from "../sleap/labels/slp/video_list.ts";

/** @throws {UsageError} If a model or the labels cannot be read. */
export function readTrackedInput(flags: TrackingOptions): Promise<TrackedInput> {
  const { file, runner, videoIndex } = flags;
  return asUsageError(file, async () => {
    const models = await selectModels(flags.models, modelFilesOf(runner));
    const inputs = { files: [file], models, training: undefined };
    // The real program's default features are keypoints, whatever the skeleton is.
    const facts = await readPredictionFacts(inputs, { features: "keypoints" });
    const readsAllVideos = facts.input === "labels" && videoIndex === undefined &&
      await pathKind(file) === "file" && await isLabels(file);
    return {
      modelTypes: facts.modelTypes,
      hasOneBodyPart: facts.detections.every((kind) => kind === "points"),
      hasSeveralVideos: readsAllVideos && (await readVideos(file)).length > 1,
    };
  });
}
