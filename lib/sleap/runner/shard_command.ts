/** The commands that predict one shard of a video, and that merge all of its shards. */

import { frameRanges } from "../../base/frames.ts";
import { CPU_PREDICTION_ARGS } from "./cpu_device.ts";
import { SHARD_STEP } from "./out_of_memory.ts";
import { WARNINGS_NAME } from "./result_files.ts";
import type { Stage } from "./runner.ts";
import { pythonCommand, type RunnerPaths } from "./runner_command.ts";
import { DEFAULT_BATCH_SIZE, predictionOptionArgs, predictionRetry } from "./sleap_nn_command.ts";
import type { TrackingRequest } from "./sleap_nn_job.ts";
import { orderArgs } from "./stage_order.ts";
import { ONE_RUN_NOTICE } from "./stage_title.ts";
import { flagPreventing, trackingOptionArgs } from "./tracking_option.ts";
import { PREDICTIONS_NAME } from "./training_field.ts";

/** The file in which a shard records the frames that it has read. */
export const SHARD_RECORD = "shard.json";

/** The folder with a numbered folder for each shard, among the inputs of the merge. */
const SHARDS_FOLDER = "shards";

/** Returns the folder of each shard's results among the inputs of the merge. */
export function shardFolders(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${SHARDS_FOLDER}/${index + 1}`);
}

/** Returns the stage for the shard that `spec` names, or for the merge if it names none. */
export function shardStage(
  spec: TrackingRequest & {
    readonly shards: number;
    readonly isOnCpu?: boolean | undefined;
    /** Whether the trainer can track the frames of a spool. */
    readonly isSpooled: boolean;
  },
  { inputOf, output }: RunnerPaths,
  python: string,
): Stage {
  const { shards: count, shard: index, options = {} } = spec;
  const { tracking, no_empty_frames, ...untracked } = options;
  const models = spec.models.flatMap((model) => ["--model_paths", inputOf(model)]);
  const files = {
    video: inputOf(spec.package),
    predictions: `${output}/${PREDICTIONS_NAME}`,
    record: SHARD_RECORD,
  };
  const command = (order: readonly string[], args: readonly string[]) =>
    pythonCommand(python, [
      ...order,
      ...models,
      ...args,
      ...spec.isOnCpu ? CPU_PREDICTION_ARGS : [],
    ]);
  if (index === undefined) {
    const args = predictionOptionArgs(spec);
    const order = orderArgs("merge_shards", {
      count,
      ...files,
      shards: inputOf(SHARDS_FOLDER),
      notice: ONE_RUN_NOTICE,
      warnings: WARNINGS_NAME,
      keeps_empty_frames: no_empty_frames !== true,
      can_spool: spec.isSpooled,
      allows_blocks: flagPreventing("blocks", args) === undefined,
      tracking: tracking === true ? trackingOptionArgs(options) : null,
    });
    const retry = predictionRetry(spec, output);
    return {
      title: "Merging the shards",
      command: command(order, args),
      retry,
    };
  }
  const [range] = spec.frames === undefined ? [] : frameRanges(spec.frames);
  const order = orderArgs("predict_shard", {
    index,
    count,
    ...files,
    batch_size: spec.batch_size ?? DEFAULT_BATCH_SIZE,
    frames: range === undefined ? null : [range.from, range.to],
  });
  const args = predictionOptionArgs({ ...spec, frames: undefined, options: untracked });
  // A retry keeps the batch size in `order`, which decides where the shards join.
  const retry = predictionRetry(spec, output, SHARD_STEP);
  return { title: "Predicting", command: command(order, args), retry };
}
