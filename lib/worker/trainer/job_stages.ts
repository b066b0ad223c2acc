/**
 * Runs a job's stages in order, in this process's group, from the plan that the worker wrote. After
 * a failure only cleanup stages run. A stage that runs out of GPU memory may first be repeated with
 * half the batch size. A stage without a GPU that is killed runs once more, alone. A prediction that
 * crashes continues from its records, and one that fails for good saves their frames.
 */

import { writeFileSync } from "node:fs";
import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import { type ModelStopFiles, modelStopFilesSchema } from "../../files/jobs/model_stop_files.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { removeTree } from "../../os/folder_content.ts";
import { pause } from "../../os/pause.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { signalTree } from "../../os/platform/process_group.ts";
import { announcement } from "../../protocol/job/stage_outcome.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { ALONE_VARIABLE } from "../../sleap/runner/memory_request.ts";
import { batchSizeArgs, retryNotice } from "../../sleap/runner/out_of_memory.ts";
import { KEEPS_FRAMES_VARIABLE, STOP_REQUEST_VARIABLE } from "../../sleap/runner/python_entry.ts";
import { GPU_UNNEEDED, type OptionalStage } from "../../sleap/runner/runner.ts";
import { stageOrderSchema } from "../../sleap/runner/stage_order.ts";
import {
  CLEANUP_FAILED,
  crashNotice,
  lossNotice,
  RERUN_NOTICE,
  stoppedNotice,
} from "../../sleap/runner/stage_title.ts";
import { isTermination, TERMINATED } from "../core/jobs/verdict.ts";
import { appendOutcome } from "./outcome_file.ts";
import { exitSignal } from "./planned_process.ts";
import { relayOutput, retryPreparer, type StageOutput } from "./stage_attempt.ts";
import { recordedBytes, salvageFrames } from "./stage_records.ts";
import { KILL_AFTER_MS, STOP_LIMIT_MS, STOP_REQUEST_POLL_MS } from "./stop_timing.ts";

/** The plan, as `JobFolder` writes it. */
const planSchema = z.object({
  stages: z.array(stageOrderSchema.extend({
    /** Set if the stage trains one of several models. */
    stop_files: modelStopFilesSchema.optional(),
  })).min(1),
});
type PlannedStage = z.infer<typeof planSchema>["stages"][number];

/** How to run the stages. */
export interface StageOptions {
  /** How long a model that was asked to stop may take before it is killed. */
  readonly stopLimitMs?: number;
  /** Set if the first stage has already run out of GPU memory once. */
  readonly isRetry?: boolean;
  /** The exit code with which the first stage has already failed once, in another way. */
  readonly failedWith?: number | undefined;
}

/** How one attempt at a stage has ended. */
interface AttemptEnd {
  readonly code: number;
  readonly signal: string | null;
  /** Its error, if a smaller batch could avoid that. */
  readonly memoryError?: string | undefined;
}

/** Length of the error that is repeated after the last attempt. Higher: its ending is cut off. */
const ERROR_LENGTH_MAX = 400;

/**
 * Pause between stages, while any that is left needs the GPU. A signal reaches the stage and us
 * together, but the stage's exit may be seen first. Higher: stages start later; lower: a loaded
 * machine may start one too many.
 */
const SETTLE_MS = 250;

/** The signals that end a whole job. */
const ENDING_SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;
/** The signals by which a prediction dies through no fault of its job, as in a driver or a decoder. */
const CRASH_SIGNALS = ["SIGSEGV", "SIGABRT", "SIGBUS", "SIGILL", "SIGFPE", "SIGKILL"] as const;
/** The same on Windows: an access violation, a failed page read, an illegal instruction, and `abort`. */
const WINDOWS_CRASHES = [0xC0000005, 0xC0000006, 0xC000001D, 0xC0000409];

/**
 * Runs the stages in the file at `plan`. Returns the exit code of the first required one that
 * failed. Signals reach the running stage through the process group; after one, only cleanup stages
 * start. If a signal that no stop request explains leaves work undone, the exit code is SIGTERM's.
 *
 * @throws {Error} If the plan or one of its programs is missing.
 */
export async function runStages(
  plan: string,
  output: StageOutput,
  { stopLimitMs = STOP_LIMIT_MS, isRetry = false, failedWith }: StageOptions = {},
): Promise<number> {
  const { out } = output;
  const decoded = decodeJson(await Deno.readTextFile(plan), planSchema);
  if (!decoded.ok) throw new Error(`Cannot read the job's stages from ${plan}: ${decoded.reason}`);
  let isEnding = false;
  let isTerminated = false;
  /** Set once a stop has ended a prediction that keeps its frames. The later stages then run as usual. */
  let isStopDone = false;
  const isStopping = () => isAskedToStop() && !isStopDone;
  const beginsStopped = isAskedToStop();
  const earlier = isRetry
    ? { code: 1, signal: null, memoryError: "" }
    : failedWith === undefined
    ? undefined
    : { code: failedWith, signal: exitSignal(failedWith) };
  const listeners = ENDING_SIGNALS.map((signal) => ({
    signal,
    listener: () => {
      isEnding = true;
      isTerminated ||= signal !== "SIGINT";
    },
  }));
  for (const { signal, listener } of listeners) Deno.addSignalListener(signal, listener);
  try {
    let exitCode = 0;
    let isOver = false;
    const { stages } = decoded.value;
    const cpuOnlyFrom = stages.findLastIndex((stage) => !stage.is_cpu_only) + 1;
    // A job of one step does not announce it. A stage whose loss is only logged is no further step.
    const isOneStep = stages.length > 1 &&
      stages.slice(1).every(({ optional }) => optional && optional.warnings === undefined);
    for (const [index, stage] of stages.entries()) {
      const { title, is_cleanup: isCleanup, optional, stop_files: stopFiles } = stage;
      if (isOver && !isCleanup) {
        if (isEnding && !isStopping()) exitCode = TERMINATED;
        if (optional?.warnings !== undefined && exitCode === 0) {
          await reportLoss(optional, out, isStopping());
        }
        continue;
      }
      // After a failure, the worker may have to test the GPU.
      if (index === cpuOnlyFrom && exitCode === 0) out(GPU_UNNEEDED);
      if (stopFiles !== undefined) await writeMark(stopFiles.started);
      if (index > 0 || (!isOneStep && failedWith === undefined)) out(stage.announcement ?? title);
      // A stopped prediction has yet to save its frames. A further attempt predicts no more of them.
      const isSaving = () => stage.records !== undefined && keepsFrames() && isAskedToStop();
      const isCutOff = () => isSaving() ? isTerminated : isEnding || isStopping();
      const { code, signal } = await runStage(stage, output, {
        stopLimitMs,
        earlier: index === 0 ? earlier : undefined,
        isCutOff,
      });
      if (code !== 0 && !isTermination(code) && !isCutOff()) await salvageFrames(stage, out);
      const hasHeardStop = isAskedToStop() &&
        (isEnding || beginsStopped || !PLATFORM.deliversSignals);
      if (keepsFrames() && optional === undefined && code === 0 && hasHeardStop) {
        isEnding = isTerminated;
        isStopDone = true;
      }
      if (stopFiles !== undefined) await writeMark(stopFiles.ended);
      if (optional !== undefined && code !== 0) await removeTree(optional.scratch);
      if (isCleanup && (optional !== undefined || exitCode !== 0)) {
        if (code !== 0) out(`${title} ${CLEANUP_FAILED}`);
        continue;
      }
      exitCode = code;
      // A signal to the whole job, as at a time limit, still ends it, so that it can run again.
      const isSignalled = ENDING_SIGNALS.some((one) => one === signal) || code === TERMINATED;
      const isInterrupted = (isEnding || isSignalled) && !isStopping();
      if (isInterrupted && exitCode !== 0) exitCode = TERMINATED;
      if (optional !== undefined && exitCode !== 0 && !isInterrupted) {
        await reportLoss(optional, out, isStopping(), signal ?? code);
        exitCode = 0;
      }
      const isAnySkippable = stages.slice(index + 1).some((stage) => !stage.is_cleanup);
      if (isAnySkippable && index + 1 < cpuOnlyFrom) {
        await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
      }
      isOver = exitCode !== 0 || isEnding || isStopping();
    }
    return exitCode;
  } finally {
    for (const { signal, listener } of listeners) Deno.removeSignalListener(signal, listener);
  }
}

/**
 * Runs a stage until it succeeds, or a further attempt is pointless. A lack of GPU memory halves the
 * batch, down to one. A crash is repeated once, and again only if the last attempt has added records.
 *
 * @param earlier The end of an attempt that another process has made.
 * @param isCutOff Returns whether the job is ending, so that no attempt may start.
 */
async function runStage(
  stage: PlannedStage,
  output: StageOutput,
  { stopLimitMs, earlier, isCutOff }: {
    readonly stopLimitMs: number;
    readonly earlier: AttemptEnd | undefined;
    readonly isCutOff: () => boolean;
  },
): Promise<AttemptEnd> {
  const { retry, records } = stage;
  const prepareRetry = retry && retryPreparer(retry);
  let size = retry?.size ?? 1;
  let smaller: string[] = [];
  let isAlone = false;
  let bytesAtLastCrash = -1;
  const attempt = () => runAttempt(stage, output, { smaller, isAlone, stopLimitMs });
  for (let end = earlier ?? await attempt();; end = await attempt()) {
    const { memoryError } = end;
    if (memoryError !== undefined && size === 1) {
      output.err(`${memoryError.slice(0, ERROR_LENGTH_MAX)} (at batch size 1)`);
      return end;
    }
    if (memoryError === undefined && !isCrash(stage, end)) return end;
    await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
    if (isCutOff()) return end;
    if (retry !== undefined && memoryError !== undefined) {
      const previous = size;
      size = Math.floor(size / 2);
      const notice = retryNotice(previous, size, records !== undefined);
      // The supervisor of an earlier release's job reads only the sentence.
      output.err(retry.outcomes === undefined ? notice : announcement(notice, { code: "retry" }));
      await prepareRetry?.(size);
      smaller = batchSizeArgs(retry, size);
    } else {
      const bytes = await recordedBytes(stage);
      if (bytes <= bytesAtLastCrash) return end;
      bytesAtLastCrash = bytes;
      isAlone ||= end.signal === "SIGKILL";
      if (records === undefined) output.out(RERUN_NOTICE);
      else output.err(announcement(crashNotice(end.signal ?? end.code), { code: "retry" }));
    }
    // A signal that came meanwhile would not reach the next attempt.
    if (isCutOff()) return end;
  }
}

/** Returns whether a stage has died in a way that the same attempt may well survive. */
function isCrash({ records, is_cpu_only }: PlannedStage, { code, signal }: AttemptEnd): boolean {
  if (records === undefined) return is_cpu_only === true && signal === "SIGKILL";
  // The signal of a stop may reach a repeated attempt before that can handle it.
  if (signal === "SIGINT") return isAskedToStop();
  return CRASH_SIGNALS.some((one) => one === signal) || WINDOWS_CRASHES.includes(code >>> 0);
}

async function runAttempt(
  { executable, args, retry, stop_files: stopFiles }: PlannedStage,
  output: StageOutput,
  { smaller, isAlone, stopLimitMs }: {
    readonly smaller: readonly string[];
    readonly isAlone: boolean;
    readonly stopLimitMs: number;
  },
): Promise<AttemptEnd> {
  const streams = retry === undefined ? "inherit" : "piped";
  const child = new Deno.Command(executable, {
    args: [...args, ...smaller],
    env: {
      ...stopFiles && { [STOP_REQUEST_VARIABLE]: stopFiles.stop },
      ...isAlone && { [ALONE_VARIABLE]: "1" },
    },
    stdin: "null",
    stdout: streams,
    stderr: streams,
  }).spawn();
  const [memoryError, isStopped] = await Promise.all([
    retry && relayOutput(child, output),
    stopFiles && watchModel(child, stopFiles, stopLimitMs),
  ]);
  // As with `stop`, the files that a stopped model leaves count, and its exit code does not.
  if (isStopped) return { code: 0, signal: null };
  const { code, signal } = await child.status;
  return { code, signal, memoryError };
}

/** Reports the loss of an optional stage in the job's log and its warnings file. */
async function reportLoss(
  { loss, warnings, outcomes }: OptionalStage,
  out: (line: string) => void,
  isStopped: boolean,
  end?: string | number,
): Promise<void> {
  const warning = isStopped ? stoppedNotice(loss) : lossNotice(loss, end);
  out(warning);
  if (warnings === undefined) return;
  try {
    await Deno.writeTextFile(warnings, `${warning}\n`, { append: true });
    await appendOutcome(outcomes, {
      code: isStopped ? "export_skipped" : "export_failed",
      warning,
    });
  } catch (error) {
    // A full disk must not cost the results either.
    out(`Cannot save this warning: ${errorMessage(error)}`);
  }
}

/**
 * Passes stop requests to a model's trainer until it exits. Returns whether this model alone was stopped.
 * The supervisor cannot send that signal: it might arrive after the next model has started.
 */
async function watchModel(
  child: Deno.ChildProcess,
  files: ModelStopFiles,
  stopLimitMs: number,
): Promise<boolean> {
  const exited = new AbortController();
  child.status.then(() => exited.abort());
  const runsAfter = async (ms: number) => {
    await pause(ms, exited.signal);
    return !exited.signal.aborted;
  };
  let isStopped = false;
  while (await runsAfter(STOP_REQUEST_POLL_MS)) {
    const isJobStopped = isAskedToStop();
    if (!isJobStopped && !isVisibleSync(files.request)) continue;
    await writeMark(files.stop);
    // The supervisor signals a job that is stopped as a whole.
    if (isJobStopped) break;
    isStopped = true;
    if (PLATFORM.deliversSignals) await signalTree(child.pid, "SIGINT");
    if (await runsAfter(stopLimitMs)) await signalTree(child.pid, "SIGTERM");
    if (await runsAfter(KILL_AFTER_MS)) await signalTree(child.pid, "SIGKILL");
    break;
  }
  await child.status;
  return isStopped;
}

function writeMark(path: string): Promise<void> {
  return outlastHiccup(() => writeFileSync(path, ""));
}

function keepsFrames(): boolean {
  return Deno.env.has(KEEPS_FRAMES_VARIABLE);
}

/** Windows has no catchable stop signal, so there the request file is the only notice. */
function isAskedToStop(): boolean {
  const request = Deno.env.get(STOP_REQUEST_VARIABLE);
  return request !== undefined && isVisibleSync(request);
}
