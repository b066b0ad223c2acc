/** Measures the records of a prediction, and saves their frames once it has failed for good. */

import { errorMessage } from "../../base/error_message.ts";
import { infoIfPresent, namesIn } from "../../os/folder_content.ts";
import { RESUME_VARIABLE } from "../../protocol/job/checkpoint.ts";
import { FailureLine } from "../../sleap/runner/failure_line.ts";
import { memoryRequestIn } from "../../sleap/runner/memory_request.ts";
import { SHARD_STEP } from "../../sleap/runner/out_of_memory.ts";
import { progressIn } from "../../sleap/runner/progress_line.ts";
import type { StageOrder } from "../../sleap/runner/stage_order.ts";
import { relayOutput } from "./stage_attempt.ts";

/** Returns the size of a stage's records, which is 0 until it has predicted a frame. */
export async function recordedBytes({ records }: StageOrder): Promise<number> {
  return (records && await infoIfPresent(records.path))?.size ?? 0;
}

/**
 * Saves the frames that a stage predicted before it failed. It writes only to standard output, so that
 * the stage's own error stays the reason of the failure.
 */
export async function salvageFrames(stage: StageOrder, out: (line: string) => void): Promise<void> {
  const { executable, records } = stage;
  const fail = (reason: string) => out(`Cannot save the frames so far as predictions: ${reason}`);
  try {
    if (records === undefined || !await isWorthSalvaging(stage)) return;
    const child = new Deno.Command(executable, {
      args: [...records.salvage],
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    const lastError = new FailureLine();
    await relayOutput(child, {
      // The other lines repeat the stage's, or would pass for a prediction that ignores its GPU.
      out: (line) => (memoryRequestIn(line) ?? progressIn(line)) && out(line),
      err: (line) => lastError.push(line),
    });
    const { success, code, signal } = await child.status;
    if (!success) fail(signal ?? (lastError.text || `exit code ${code}`));
  } catch (error) {
    fail(errorMessage(error));
  }
}

async function isWorthSalvaging(stage: StageOrder): Promise<boolean> {
  // Even a shard without frames must be described, or those of the others cannot be merged.
  if (stage.retry?.step === SHARD_STEP || await recordedBytes(stage) > 0) return true;
  const resumed = Deno.env.get(RESUME_VARIABLE);
  return resumed !== undefined && (await namesIn(resumed)).length > 0;
}
