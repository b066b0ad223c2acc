/** Splits the prediction of one video into ranges of frames and a final merge. */

import { frameRanges } from "../base/frames.ts";
import { UsageError } from "../base/usage_error.ts";
import { videoPattern } from "../base/video_type.ts";
import type { OriginalJob } from "../remote/run/job_request.ts";
import { readText } from "../os/disk/text_file.ts";
import type { JobSpec } from "../protocol/job/job_spec.ts";
import { DEPENDENCIES_MAX } from "../protocol/job/run.ts";
import { modelTypeIn } from "../sleap/config/model_pipeline.ts";
import { CONFIG_TEXT, TRAINING_CONFIG } from "../sleap/labels/model_metrics.ts";
import { isLabels } from "../sleap/labels/slp/signature.ts";
import { FRAMES_CHECKPOINT_NAME, WARNINGS_NAME } from "../sleap/runner/result_files.ts";
import { SHARD_DESCRIPTION, SHARD_FAILURE, shardFolders } from "../sleap/runner/shard_files.ts";
import { trackingSchema } from "../sleap/runner/sleap_nn_job.ts";
import { TRACKING_OPTIONS } from "../sleap/runner/tracking_option.ts";
import { PREDICTIONS_NAME } from "../sleap/runner/training_field.ts";
import type { JobPart } from "./job_part.ts";

/**
 * Minimum frames per shard, about a minute on a GPU. Lower: starting a shard costs more than it
 * saves.
 */
export const SHARD_FRAMES_MIN = 5_000;
/** Higher: a slow GPU holds the others up for less time; lower: fewer starts. */
const SHARDS_PER_GPU = 4;
/** Pipelines whose results are plain poses, and depend on one frame only. */
const PIPELINES = ["single_instance", "bottomup", "centered_instance centroid"];

type ShardedJob = OriginalJob & { readonly after?: readonly unknown[] | undefined };

/**
 * Returns the number of shards for that many frames and free GPUs. 1 means no sharding.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * equal(shardCount(100_000, 3), 12);
 * ```
 */
export function shardCount(frames: number, gpus: number): number {
  const most = Math.min(Math.floor(frames / SHARD_FRAMES_MIN), DEPENDENCIES_MAX);
  if (gpus < 2 || most <= gpus) return gpus < 2 ? 1 : Math.max(1, most);
  return gpus * Math.min(SHARDS_PER_GPU, Math.floor(most / gpus));
}

/** Returns the frames to predict according to the video's header; 0 if shards cannot use it. */
export async function framesToPredict({ spec, packagePath }: OriginalJob): Promise<number> {
  // Without verified boundaries, the merge would predict everything again.
  if (videoPattern("unsplittable").test(packagePath)) return 0;
  const { readShapes } = await import("../sleap/labels/videos/video_shape.ts");
  const [{ frames: length = 0 } = {}] = await readShapes(packagePath, undefined);
  const { frames } = trackingSchema.parse(spec);
  const [{ from, to } = { from: 0, to: Infinity }] = frames ? frameRanges(frames) : [];
  return Math.max(0, Math.min(to + 1, length) - from);
}

/** Returns the unmet requirement for sharding a prediction, to follow "needs", or `undefined`. */
export async function shardRequirement(job: ShardedJob): Promise<string | undefined> {
  const spec = trackingSchema.safeParse(job.spec).data;
  if (spec === undefined) return "the sleap-nn runner";
  if (!(await Deno.stat(job.packagePath)).isFile || await isLabels(job.packagePath)) {
    return "a video file, not labels or images";
  }
  if (job.after !== undefined && job.published === undefined) {
    return "models that are trained already";
  }
  if (spec.frames !== undefined && frameRanges(spec.frames).length > 1) {
    return "a single range in --frames";
  }
  const other = Object.keys(spec.options ?? {}).find((name) => !(name in TRACKING_OPTIONS));
  if (other !== undefined) return `a job without the option ${other}`;
  const types: (string | undefined)[] = [...job.published?.types ?? []];
  for (const model of job.published ? [] : spec.models) {
    const config = job.others?.find(({ path }) => path === `${model}/${TRAINING_CONFIG}`);
    types.push(config && modelTypeIn(await readText(config.local, CONFIG_TEXT)));
  }
  return PIPELINES.includes(types.toSorted().join(" "))
    ? undefined
    : "a single-instance, bottom-up or top-down model from sleap-nn";
}

/** @throws {UsageError} If the prediction cannot be sharded. */
export async function requireShardable(job: ShardedJob): Promise<void> {
  const requirement = await shardRequirement(job);
  if (requirement !== undefined) {
    throw new UsageError(`--shards needs ${requirement}. Remove --shards.`);
  }
}

/** Returns the shards, and then their merge. */
export function shardParts(spec: JobSpec, count: number): JobPart[] {
  const { export: _exports, ...predicting } = spec;
  const options = Object.fromEntries(
    Object.entries(trackingSchema.parse(spec).options ?? {})
      .filter(([name]) => !TRACKING_OPTIONS[name]?.needsTracker),
  );
  const folders = shardFolders(count);
  // A worker of 0.8.0 merges the predictions of such workers. Ours leave only records.
  const files = [
    PREDICTIONS_NAME,
    SHARD_DESCRIPTION,
    SHARD_FAILURE,
    WARNINGS_NAME,
    FRAMES_CHECKPOINT_NAME,
  ];
  return [
    ...folders.map((_, shard): JobPart => ({
      role: "shard",
      name: `shard ${shard + 1} of ${count}`,
      spec: { ...predicting, ..."options" in spec && { options }, shards: count, shard },
    })),
    {
      role: "prediction",
      name: "merge",
      spec: { ...spec, shards: count },
      after: folders.map((to, part) => ({ part, folders: [{ from: "", to: `${to}/`, files }] })),
    },
  ];
}
