/**
 * Supervises one trainer: starts it, records its output and exit, and ends it on request. The
 * supervisor is a separate process that outlives the worker.
 */

import { z } from "zod";
import {
  type PrintedLine,
  type RunEnd,
  RunFolder,
  type RunPlan,
  type StopRequest,
} from "../../files/jobs/run_folder.ts";
import { syncTree } from "../../keeper/file_linking.ts";
import { systemClock } from "../../os/clock.ts";
import { diskErrorMessage, outlastHiccup } from "../../os/disk/hiccup.ts";
import { explainStartError } from "../../os/executable.ts";
import { writeTextSync } from "../../os/line_writer.ts";
import { pause } from "../../os/pause.ts";
import { lockFile } from "../../os/platform/file_lock.ts";
import { OrphanReaper } from "../../os/platform/orphans.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { bindDescendants, isGroupGone, signalGroup } from "../../os/platform/process_group.ts";
import { identifyProcess } from "../../os/process_identity.ts";
import { FailureLine } from "../../sleap/runner/failure_line.ts";
import { isOutOfGpuMemory } from "../../sleap/runner/out_of_memory.ts";
import { KEEPS_FRAMES_VARIABLE, STOP_REQUEST_VARIABLE } from "../../sleap/runner/python_entry.ts";
import { isTermination, verdictByEnd } from "../core/jobs/verdict.ts";
import { OutputRateLimiter } from "../core/output/output_rate_limiter.ts";
import { Abandonment } from "./abandonment.ts";
import { JournalWriter } from "./journal_writer.ts";
import { PlannedProcess } from "./planned_process.ts";
import { ProgressFile } from "./progress_file.ts";
import { renewClaimDuring } from "./run_claim.ts";
import { KILL_AFTER_MS, STOP_LIMIT_MS, STOP_REQUEST_POLL_MS } from "./stop_timing.ts";
import { TrainerOutput } from "./trainer_output.ts";

/**
 * How long to wait for a signal after the trainer fails. A signal sent to both of us may arrive
 * after its exit. Higher: failures are reported later; lower: a shutdown fails a trainer that answers
 * the signal with an error.
 */
const SIGNAL_WAIT_MS = 500;
/** Grace period for the trainer's remaining children, from its exit to SIGKILL. */
const STRAYS_KILL_AFTER_MS = 2_000;

/**
 * Runs {@linkcode superviseTrainer} and catches repeated termination signals. A scheduler signals
 * every process of its job, including the worker, and the end must still be recorded.
 *
 * @param takesMore Whether further runs follow, as `supervisor_process.ts` describes.
 * @throws {Error} If the folder cannot be read or written.
 */
export async function runTrainerSupervisor(folder: RunFolder, takesMore = false): Promise<void> {
  bindDescendants();
  if (await superviseWithSignals(folder) || !takesMore || !reportIdle()) return;
  let text = "";
  for await (const chunk of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (!text.endsWith("\n")) continue;
    const next = new RunFolder(z.string().parse(JSON.parse(text)));
    text = "";
    // The last run's folder may be removed.
    Deno.chdir(next.path);
    // A read of the standard input is still pending, and would keep this process alive.
    if (await superviseWithSignals(next) || !reportIdle()) Deno.exit();
  }
}

/** Tells the worker that the run is over. Returns false if the worker is gone. */
function reportIdle(): boolean {
  try {
    writeTextSync(Deno.stdout, "\n");
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.BrokenPipe) return false;
    throw error;
  }
}

/** Returns whether a signal came. Between runs, signals end this process as usual. */
async function superviseWithSignals(folder: RunFolder): Promise<boolean> {
  using _claim = renewClaimDuring(folder);
  const asked = new AbortController();
  const end = () => asked.abort();
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  for (const signal of signals) Deno.addSignalListener(signal, end);
  try {
    await superviseTrainer(folder, asked.signal);
    return asked.signal.aborted;
  } finally {
    for (const signal of signals) Deno.removeSignalListener(signal, end);
  }
}

/**
 * Supervises the trainer planned in `folder` until its end is recorded. Does nothing if an end is
 * already recorded.
 *
 * @param asked Aborted when this process is signalled. A worker that follows the run was signalled
 *   too, and decides what happens to the trainer. Without one, it ends as with `quit`.
 * @param stopLimitMs How long a trainer may take to exit after a stop request.
 * @throws {Error} If the folder cannot be read or written.
 */
export async function superviseTrainer(
  folder: RunFolder,
  asked: AbortSignal,
  stopLimitMs = STOP_LIMIT_MS,
): Promise<void> {
  using _lock = await folder.lock();
  if (await folder.end() !== undefined) return;
  await folder.writeProcess("supervisor", await identifyProcess(Deno.pid));
  const plan = await folder.plan();
  if (plan === undefined) throw new Error(`No run plan found in ${folder.path}`);
  using installations = new DisposableStack();
  for (const path of plan.locks ?? []) {
    installations.use(
      await outlastHiccup(() => lockFile(path, { isShared: true, isOptional: true })),
    );
  }
  let end = await run(plan, folder, { asked, stopLimitMs });
  const next = successorOf(plan, end, await folder.stopRequest());
  if (next !== undefined) {
    const last = await run({ ...plan, ...next }, folder, { asked, stopLimitMs });
    // A successor that only saves the frames has no error of its own.
    const isSilent = last.type === "exited" && last.complaint === "" && !ranOutOfMemory(end);
    end = isSilent && end.type === "exited" ? { ...last, complaint: end.complaint } : last;
  }
  await folder.writeEnd(await flushResults(plan, end, await folder.stopRequest()));
}

/**
 * A worker that finds a good exit takes the results for complete, also after a power cut. They must
 * therefore reach the disk before the exit can.
 */
async function flushResults(
  { results }: RunPlan,
  end: RunEnd,
  request: StopRequest | undefined,
): Promise<RunEnd> {
  if (results === undefined || verdictByEnd(end, request).type !== "finished") return end;
  try {
    await syncTree(results);
    return end;
  } catch (error) {
    return {
      type: "broken",
      reason: `Cannot save the trainer's results: ${diskErrorMessage(error)}`,
    };
  }
}

/** Returns the command that continues after the first has failed, if there is one. */
function successorOf(
  plan: RunPlan,
  end: RunEnd,
  request: StopRequest | undefined,
): RunPlan["takeover"] {
  if (end.type !== "exited" || end.exit_code === 0 || isTermination(end.exit_code)) {
    return undefined;
  }
  // A process that survives keeps its GPU memory, and must stay on record as the trainer.
  if (!end.is_group_gone || isEndedBy(request, plan)) return undefined;
  const { takeover, recovery } = plan;
  if (takeover !== undefined && ranOutOfMemory(end)) return takeover;
  return recovery &&
    { ...recovery, args: recovery.args.with(-1, `${recovery.args.at(-1)}${end.exit_code}`) };
}

function ranOutOfMemory(end: RunEnd): boolean {
  return end.type === "exited" && isOutOfGpuMemory(end.complaint);
}

/** A prediction that was asked to stop still has its frames to save, so that request explains no failure. */
function isEndedBy(request: StopRequest | undefined, plan: RunPlan): boolean {
  return request !== undefined && !(request === "stop" && keepsFrames(plan));
}

function keepsFrames({ environment }: RunPlan): boolean {
  return KEEPS_FRAMES_VARIABLE in environment;
}

async function run(
  plan: RunPlan,
  folder: RunFolder,
  { asked, stopLimitMs }: { readonly asked: AbortSignal; readonly stopLimitMs: number },
): Promise<RunEnd> {
  // Without a sandbox, orphans could pile up here as zombies for as long as the trainer runs.
  using orphans = plan.sandbox === undefined ? undefined : new OrphanReaper();
  let trainer: SupervisedTrainer;
  try {
    // A prediction finds such a request by itself. A signal could only reach the stages after it.
    const isStopped = keepsFrames(plan) && await folder.stopRequest() === "stop";
    const options = { stopLimitMs, isStopped };
    trainer = await outlastHiccup(() => new SupervisedTrainer(plan, folder, options));
  } catch (error) {
    const reason = `Cannot start the trainer: ${await explainStartError(plan.executable, error)}`;
    return { type: "broken", reason };
  }
  try {
    await folder.writeProcess("trainer", await identifyProcess(trainer.pid));
    return await trainer.end(asked, orphans);
  } catch (error) {
    signalGroup(trainer.pid, "SIGKILL");
    return { type: "broken", reason: `Cannot monitor the trainer: ${diskErrorMessage(error)}` };
  } finally {
    trainer.close();
  }
}

/** A running trainer, in a process group of its own. */
class SupervisedTrainer {
  readonly #plan: RunPlan;
  readonly #folder: RunFolder;
  readonly #stopLimitMs: number;
  readonly #process: PlannedProcess;
  readonly #journal: JournalWriter;
  readonly #outputs: readonly TrainerOutput[];
  readonly #limiters: Readonly<Record<PrintedLine["stream"], OutputRateLimiter>>;
  readonly #lastError = new FailureLine();
  readonly #progress: ProgressFile;
  readonly #abandonment: Abandonment;
  #applied: StopRequest | undefined;
  #killTimer: ReturnType<typeof setTimeout> | undefined;
  #isOver = false;
  #isPolling = false;
  #written: Promise<void> = Promise.resolve();

  /** @throws {Error} If the program is missing or not executable. */
  constructor(
    plan: RunPlan,
    folder: RunFolder,
    { stopLimitMs, isStopped }: { readonly stopLimitMs: number; readonly isStopped: boolean },
  ) {
    this.#plan = plan;
    this.#applied = isStopped ? "stop" : undefined;
    this.#folder = folder;
    this.#stopLimitMs = stopLimitMs;
    this.#progress = new ProgressFile(folder);
    this.#abandonment = new Abandonment(folder, plan.unfollowed_limit_ms);
    this.#journal = new JournalWriter(folder.output);
    try {
      this.#process = new PlannedProcess(plan, {
        [STOP_REQUEST_VARIABLE]: folder.stopRequestFile,
      });
    } catch (error) {
      this.#journal.close();
      throw error;
    }
    const now = systemClock.now();
    this.#limiters = { stdout: new OutputRateLimiter(now), stderr: new OutputRateLimiter(now) };
    const outputOf = (stream: PrintedLine["stream"]) =>
      new TrainerOutput(this.#process[stream], ({ text }) => {
        if (this.#progress.take(text)) return;
        if (stream === "stderr") this.#lastError.push(text);
        this.#print(stream, this.#limiters[stream].pass(text, systemClock.now()));
      });
    this.#outputs = [outputOf("stdout"), outputOf("stderr")];
  }

  get pid(): number {
    return this.#process.pid;
  }

  /** Waits for the trainer and its children to exit, and applies stop requests meanwhile. */
  async end(asked: AbortSignal, orphans: OrphanReaper | undefined): Promise<RunEnd> {
    const reading = Promise.all(this.#outputs.map((output) => output.read()));
    // A trainer that cannot be monitored must not keep running. The error is thrown below.
    reading.catch(() => this.#process.kill());
    const poll = setInterval(() => this.#poll(asked), STOP_REQUEST_POLL_MS);
    let status: Awaited<PlannedProcess["status"]>;
    try {
      status = await this.#process.status;
    } finally {
      this.#isOver = true;
      clearInterval(poll);
      clearTimeout(this.#killTimer);
    }
    await this.#endStrays(reading);
    if (status.code !== 0 && !isEndedBy(await this.#folder.stopRequest(), this.#plan)) {
      await pause(SIGNAL_WAIT_MS, asked);
      // The signal that reached us reached the trainer too, so it did not fail by itself.
      if (asked.aborted) await this.#folder.writeStopRequest("quit");
    }
    for (const stream of ["stdout", "stderr"] as const) {
      this.#print(stream, this.#limiters[stream].end());
    }
    await this.#written;
    await this.#progress.written;
    await orphans?.reap(this.pid);
    return {
      type: "exited",
      exit_code: status.code,
      signal: status.signal,
      complaint: this.#lastError.text,
      is_group_gone: await isGroupGone(this.pid),
    };
  }

  close(): void {
    this.#journal.close();
  }

  /** Polls for a stop request. Requests are written atomically, so a lasting error means `quit`. */
  #poll(asked: AbortSignal): void {
    if (this.#isPolling) return;
    this.#isPolling = true;
    this.#stopRequest(asked).then((request) => {
      if (request !== undefined) this.#apply(request);
    }, () => this.#apply("quit")).finally(() => this.#isPolling = false);
  }

  async #stopRequest(asked: AbortSignal): Promise<StopRequest | undefined> {
    const request = await this.#folder.stopRequest();
    if (request === "cancel" || request === "quit") return request;
    const isShutDown = !isEndedBy(request, this.#plan) && asked.aborted &&
      !await this.#folder.isFollowed();
    if (!isShutDown && !await this.#abandonment.isOver()) return request;
    await this.#folder.writeStopRequest("quit");
    return "quit";
  }

  #apply(request: StopRequest): void {
    if (
      this.#isOver || this.#applied === request ||
      (this.#applied !== undefined && this.#applied !== "stop")
    ) return;
    if (request === "stop" && keepsFrames(this.#plan) && !this.#progress.isPastLoading) return;
    this.#applied = request;
    if (request !== "stop") return this.#terminate();
    // Where signals cannot be caught, only trainers that poll the request file stop gracefully.
    if (PLATFORM.deliversSignals) this.#signal("SIGINT");
    // Tracking and exporting the frames so far may take hours.
    if (keepsFrames(this.#plan)) return;
    this.#killTimer = setTimeout(() => this.#terminate(), this.#stopLimitMs);
  }

  #terminate(): void {
    clearTimeout(this.#killTimer);
    this.#signal("SIGTERM");
    this.#killTimer = setTimeout(() => this.#process.kill(), KILL_AFTER_MS);
  }

  /** Signals the trainer, and kills it if that fails. */
  #signal(signal: "SIGINT" | "SIGTERM"): void {
    this.#process.ask(signal).catch(() => this.#process.kill());
  }

  #print(stream: PrintedLine["stream"], lines: readonly string[]): void {
    if (lines.length === 0) return;
    const text = lines.map((line) => `${JSON.stringify({ stream, text: line })}\n`).join("");
    this.#written = this.#journal.append(text);
    // `end` throws the error.
    this.#written.catch(() => this.#process.kill());
  }

  /** Ends the trainer's remaining children, which would keep its group and its output open. */
  async #endStrays(reading: Promise<unknown>): Promise<void> {
    signalGroup(this.pid, "SIGTERM");
    const timer = setTimeout(() => {
      this.#process.kill();
      for (const output of this.#outputs) output.stop();
    }, STRAYS_KILL_AFTER_MS);
    try {
      await reading;
    } finally {
      clearTimeout(timer);
      this.#process.kill();
    }
  }
}
