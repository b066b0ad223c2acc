/** Runs a stage's command once, and prepares the next attempt if the GPU's memory was too small. */

import { dirname, join } from "node:path";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { namesIn, removeTree } from "../../os/folder_content.ts";
import { FailureLine } from "../../sleap/runner/failure_line.ts";
import {
  type BatchRetry,
  isOutOfGpuMemory,
  reductionWarning,
} from "../../sleap/runner/out_of_memory.ts";
import { showsTrainedModel } from "../../sleap/runner/stage_title.ts";
import { appendOutcome } from "./outcome_file.ts";
import { TrainerOutput } from "./trainer_output.ts";

/**
 * How long a stage's remaining processes may keep its output open. Higher: a daemon delays the next
 * stage; lower: a retry starts while the processes on other GPUs still hold their memory.
 */
const STRAYS_MS = 5_000;

/** Where the lines of a job's stages go. */
export interface StageOutput {
  out(line: string): void;
  err(line: string): void;
}

/**
 * Passes on the piped output of `child` until it ends. Returns its error if a smaller batch could
 * avoid it.
 */
export async function relayOutput(
  child: Deno.ChildProcess,
  output: StageOutput,
): Promise<string | undefined> {
  const lastError = new FailureLine();
  let isTrained = false;
  const relay = (stream: ReadableStream<Uint8Array>, print: (line: string) => void) =>
    new TrainerOutput(stream, ({ text }) => {
      isTrained ||= showsTrainedModel({ text });
      print(text);
    });
  const streams = [
    relay(child.stdout, (line) => output.out(line)),
    relay(child.stderr, (line) => {
      lastError.push(line);
      output.err(line);
    }),
  ];
  const reading = Promise.all(streams.map((stream) => stream.read()));
  await Promise.race([child.status, reading]);
  const { success } = await child.status;
  const timer = setTimeout(() => streams.forEach((stream) => stream.stop()), STRAYS_MS);
  await reading.finally(() => clearTimeout(timer));
  // sleap-nn evaluates a trained model at a fixed batch size, so a retry would only lose the model.
  return !success && !isTrained && isOutOfGpuMemory(lastError.text) ? lastError.text : undefined;
}

/** Returns a function that removes what a failed attempt left, and records the next batch size. */
export function retryPreparer(
  { step, size: from, warnings, outcomes, folder }: BatchRetry,
): (size: number) => Promise<void> {
  /** The warnings of earlier stages. */
  let earlier: readonly string[] | undefined;
  return async (to) => {
    if (folder !== undefined) {
      // NFS cannot remove the folder itself while the worker has the log open.
      for (const name of await namesIn(folder)) await removeTree(join(folder, name));
    }
    earlier ??= pathExistsSync(warnings)
      ? (await Deno.readTextFile(warnings)).match(/.+/g) ?? []
      : [];
    const warning = reductionWarning({ step, from, to });
    const lines = new Set([...earlier, warning]);
    await Deno.mkdir(dirname(warnings), { recursive: true });
    await writeWhole(warnings, `${[...lines].join("\n")}\n`);
    await appendOutcome(outcomes, { code: "batch_reduced", warning, step, from, to });
  };
}
