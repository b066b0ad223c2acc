/**
 * Starts a job's later predictions with the batch size that has fitted their GPU. Each would otherwise
 * run out of memory too, and lose the kept model.
 */

import { setNewest } from "../../base/bounded_map.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { StageOutcome } from "../../protocol/job/stage_outcome.ts";
import { batchSizeArgs, inheritedWarning } from "../../sleap/runner/out_of_memory.ts";
import type { Stage } from "../../sleap/runner/runner.ts";
import type { Verdict } from "../core/slot/slot_input.ts";
import { appendOutcome } from "../trainer/outcome_file.ts";
import { addWarning } from "./result_paths.ts";

/** Maximum pairs of a job and a GPU. Lower: a job that takes turns with many others runs out again. */
export const SIZES_MAX = 256;

/** A task, and where it runs. */
export interface PlacedTask {
  /** Identifies the owner and the job. */
  readonly job: string;
  readonly spec: JobSpec;
  readonly gpuUuids: readonly string[];
}

/** The reduced batch sizes of recent jobs. */
export class BatchSizes {
  readonly #sizes = new Map<string, number>();

  /** Returns `undefined` if the task starts with its own size. */
  sizeFor(task: PlacedTask): number | undefined {
    return sharesSize(task.spec) ? this.#sizes.get(keyOf(task)) : undefined;
  }

  /** Call it only once the task's work on the GPU has succeeded. Tasks may end in any order. */
  learn(task: PlacedTask, outcomes: readonly StageOutcome[]): void {
    if (!sharesSize(task.spec)) return;
    const size = Math.min(smallestSize(outcomes), this.sizeFor(task) ?? Infinity);
    if (size < Infinity) setNewest(this.#sizes, keyOf(task), size, SIZES_MAX);
  }
}

/** Lowers the stages' batch size to `to`, and records that among the results. A retry halves it further. */
export async function reduceBatches(
  stages: readonly Stage[],
  to: number | undefined,
  folder: JobFolder,
): Promise<readonly Stage[]> {
  const requested = stages.find(({ retry }) => retry !== undefined)?.retry;
  if (to === undefined || requested === undefined || requested.size <= to) return stages;
  const { step, size: from, outcomes } = requested;
  const warning = inheritedWarning({ step, from, to });
  await outlastHiccup(() => addWarning(folder, warning));
  await outlastHiccup(() =>
    appendOutcome(outcomes, { code: "batch_reduced", warning, step, from, to })
  );
  return stages.map((stage): Stage => {
    const { command, retry } = stage;
    if (retry === undefined) return stage;
    const args = [...command.args, ...batchSizeArgs(retry, to)];
    return { ...stage, command: { ...command, args }, retry: { ...retry, size: to } };
  });
}

/** Marks a failure at a batch size of 1. Without the mark, the advice on memory names the job's size. */
export function markSmallestBatch(verdict: Verdict, outcomes: readonly StageOutcome[]): Verdict {
  const isAtSmallestBatch = verdict.type === "failed" && smallestSize(outcomes) === 1;
  return isAtSmallestBatch ? { ...verdict, isAtSmallestBatch } : verdict;
}

function smallestSize(outcomes: readonly StageOutcome[]): number {
  return Math.min(...outcomes.flatMap((one) => one.code === "batch_reduced" ? [one.to] : []));
}

/** The batch size changes a trained model. A merge of shards rarely predicts, so its warning would be false. */
function sharesSize(spec: JobSpec): boolean {
  const isMerge = spec["shards"] !== undefined && spec["shard"] === undefined;
  return kindTraits(spec.kind).predicts && !isMerge;
}

function keyOf({ job, gpuUuids }: PlacedTask): string {
  return `${job} ${gpuUuids.join()}`;
}
