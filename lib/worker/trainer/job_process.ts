/**
 * The worker's handle on one trainer. A supervisor that outlives the worker runs it, and its output
 * and logs are read from files, so reading can resume after a restart.
 */

import { addMs, FAR_PAST } from "../../base/time.ts";
import type { ReportedOutput } from "../../files/core/job_record.ts";
import type {
  PrintedLine,
  RunEnd,
  RunFolder,
  RunPlan,
  StopRequest,
} from "../../files/jobs/run_folder.ts";
import { systemClock } from "../../os/clock.ts";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { pause } from "../../os/pause.ts";
import { isGroupGone, signalGroup } from "../../os/platform/process_group.ts";
import { hasRebooted, isSafeToSignal, type ProcessIdentity } from "../../os/process_identity.ts";
import type { PhaseProgress } from "../../protocol/job/progress.ts";
import { decodeLine } from "../../protocol/job/stage_outcome.ts";
import { INHERITED } from "../../sleap/runner/inherited_variable.ts";
import type { RunnerCommand } from "../../sleap/runner/runner_command.ts";
import { titledModel } from "../../sleap/runner/stage_title.ts";
import type { EpochRow } from "../../sleap/runner/training_log.ts";
import { withOwnCuda } from "./cuda_libraries.ts";
import { jobVariables } from "./job_variables.ts";
import { JournalFollower } from "./journal_follower.ts";
import { LogFollower } from "./log_follower.ts";
import { superviseOnce, type SupervisorPool } from "./supervisor_process.ts";

/**
 * Polling interval for the output. Polling also works on file systems without notifications. The first
 * polls come sooner, because a short task would lose a noticeable share of its time.
 */
const FIRST_POLL_MS = 10;
const POLL_MS = 50;
const FIRST_POLLS = 200;
/** The training log is read once in this many polls. */
const POLLS_PER_LOG_READ = 4;
/** A known trainer's ID is read again once in this many polls. */
const POLLS_PER_TRAINER_READ = 20;
/** Interval between reads of the progress. Higher: a terminal seems to hang. */
const PROGRESS_EVERY_MS = 500;
/** Polling interval for the exit of an adopted supervisor. */
const SUPERVISOR_POLL_MS = 1_000;
/** Timeout for a supervisor to start its trainer. A machine that is low on memory is slow. */
const START_MS = 60_000;
/** The variables that the supervisor inherits: a trainer's, and those that Deno needs. */
const INHERITED_BY_SUPERVISOR = [...INHERITED, "DENO_DIR"];

/** Callbacks for a trainer's events. */
export interface JobProcessHandlers {
  started(pid: number): void;
  printed(line: PrintedLine, reported: ReportedOutput): void;
  epoch(row: EpochRow, reported: ReportedOutput): void;
  /** Called at intervals, also if nothing has changed. */
  progressed(progress: PhaseProgress): void;
  /** A problem that does not end the trainer, such as an unreadable log. */
  warned(reason: string): void;
}

/** A run's files and event handlers. */
export interface JobProcessOptions {
  readonly folder: RunFolder;
  /** The candidate log paths of each stage. The first that exists is followed. */
  readonly logs: readonly (readonly string[])[];
  readonly handlers: JobProcessHandlers;
  /** If absent, a new run's supervisor exits with it. */
  readonly supervisors?: SupervisorPool | undefined;
}

/** Builds the supervisor's plan, with the environment resolved. Unset variables are omitted. */
export async function runPlanOf(
  command: RunnerCommand,
  folder: string,
  nowMs: number,
): Promise<RunPlan> {
  const { executable, args, environment } = command;
  return {
    executable,
    args: [...args],
    environment: await withOwnCuda(
      jobVariables(environment, Deno.env.toObject()),
      environment.python,
    ),
    folder,
    started_at_ms: nowMs,
  };
}

/** A trainer under its supervisor. */
export class JobProcess {
  /** Resolves once all output has been reported, or to `undefined` after `leave`. */
  readonly ended: Promise<RunEnd | undefined>;
  readonly #options: JobProcessOptions;
  readonly #journal: JournalFollower;
  readonly #log: LogFollower;
  readonly #left = Promise.withResolvers<void>();
  /** Resolves when the supervisor has finished with the run, or is gone. */
  readonly #supervisorGone: Promise<void>;
  #trainer: ProcessIdentity | undefined;
  #outputBytes: number;

  private constructor(
    options: JobProcessOptions,
    reported: ReportedOutput,
    watch: (left: Promise<void>) => Promise<void>,
  ) {
    const { folder, logs, handlers } = options;
    this.#options = options;
    this.#outputBytes = reported.outputBytes;
    this.#journal = new JournalFollower(folder.output, reported.outputBytes, (line) => {
      // Readers give an epoch to the model of the last title, so the earlier models' epochs go first.
      const model = titledModel(decodeLine(line.text));
      if (model !== undefined) this.#log.read(model);
      this.#outputBytes = this.#journal.bytes;
      handlers.printed(line, this.reported);
    });
    this.#log = new LogFollower(logs, {
      epoch: (row) => handlers.epoch(row, this.reported),
      unreadable: handlers.warned,
    }, reported.rows);
    this.#supervisorGone = watch(this.#left.promise);
    this.ended = this.#follow();
  }

  /**
   * Saves `plan` and starts a supervisor for it.
   *
   * @param request A request that the trainer must find at its start.
   * @throws {Error} If the folder cannot be written or the supervisor cannot be started.
   */
  static async start(
    plan: RunPlan,
    options: JobProcessOptions,
    request?: StopRequest,
  ): Promise<JobProcess> {
    await options.folder.create(plan);
    if (request !== undefined) await options.folder.writeStopRequest(request);
    const environment = jobVariables(
      { inherit: INHERITED_BY_SUPERVISOR, set: {} },
      Deno.env.toObject(),
    );
    const supervisor = await options.supervisors?.supervise(options.folder, environment) ??
      await superviseOnce(options.folder, environment);
    return new JobProcess(options, { outputBytes: 0, rows: 0 }, async (left) => {
      const late = setTimeout(async () => {
        // `#follow` reports a record that cannot be read.
        const mayHaveStarted = await options.folder.trainer().then(Boolean, () => true);
        if (!mayHaveStarted) signalGroup(supervisor.pid, "SIGKILL");
      }, START_MS);
      left.then(() => {
        clearTimeout(late);
        supervisor.leave();
      });
      await supervisor.over;
    });
  }

  /** Reattaches to a run from before a restart, whose output has been reported up to `reported`. */
  static adopt(reported: ReportedOutput, options: JobProcessOptions): JobProcess {
    return new JobProcess(options, reported, async (left) => {
      let isLeft = false;
      left.then(() => isLeft = true);
      while (!isLeft) {
        using lock = await options.folder.tryLock();
        if (lock !== undefined) return;
        await Promise.race([
          left,
          new Promise((resolve) => setTimeout(resolve, SUPERVISOR_POLL_MS)),
        ]);
      }
    });
  }

  /** How much output has been reported. */
  get reported(): ReportedOutput {
    return { outputBytes: this.#outputBytes, rows: this.#log.rows };
  }

  /** The trainer's process, once it is known. */
  get trainer(): ProcessIdentity | undefined {
    return this.#trainer;
  }

  /**
   * Asks the supervisor to end the trainer.
   *
   * @throws {Error} If the request cannot be written.
   */
  async end(request: StopRequest): Promise<void> {
    await this.#options.folder.writeStopRequest(request);
  }

  /** Detaches from the trainer, which keeps running. */
  leave(): void {
    this.#left.resolve();
  }

  async #follow(): Promise<RunEnd | undefined> {
    const { folder } = this.#options;
    let isGone = false;
    let isLeft = false;
    // Racing these promises in each poll would keep a reaction per poll until the run ends.
    const woken = new AbortController();
    // After an error of the lock, `settled` waits for it again, or throws.
    Promise.allSettled([this.#supervisorGone]).then(() => isGone = true).then(() => woken.abort());
    this.#left.promise.then(() => isLeft = true).then(() => woken.abort());
    let seat: Disposable | undefined;
    let progressDue = FAR_PAST;
    try {
      for (let poll = 0;; poll++) {
        // The supervisor takes this lock for a moment, to see whether a worker has it.
        seat ??= await folder.follow();
        // Read the end before the output: no output is written after the end, so none is missed.
        // Leaving also ends the wait for a supervisor, which then still holds its lock.
        const end = isGone && !isLeft ? await settled(folder) : undefined;
        // The supervisor starts another process if the first fails, and may be repeated.
        if (this.#trainer === undefined || isGone || poll % POLLS_PER_TRAINER_READ === 0) {
          await this.#findTrainer();
        }
        if (isLeft) return undefined;
        while (!await outlastHiccup(() => this.#journal.read()) && end !== undefined);
        if (end !== undefined || poll % POLLS_PER_LOG_READ === 0) this.#log.read();
        if (end !== undefined) {
          this.#log.end();
          return end;
        }
        if (systemClock.now() >= progressDue) {
          progressDue = addMs(systemClock.now(), PROGRESS_EVERY_MS);
          const progress = await folder.progress();
          if (progress !== undefined) this.#options.handlers.progressed(progress);
        }
        await pause(poll < FIRST_POLLS ? FIRST_POLL_MS : POLL_MS, woken.signal);
      }
    } catch (error) {
      // A trainer that cannot be monitored must not keep running.
      await folder.writeStopRequest("quit");
      await this.#supervisorGone;
      throw error;
    } finally {
      seat?.[Symbol.dispose]();
      this.#left.resolve();
      this.#journal.close();
      this.#log.close();
    }
  }

  async #findTrainer(): Promise<void> {
    const known = this.#trainer;
    this.#trainer = await this.#options.folder.trainer() ?? known;
    if (known === undefined && this.#trainer) this.#options.handlers.started(this.#trainer.pid);
  }
}

/**
 * Returns the end of a run whose supervisor has exited. If it recorded none, it was killed, and its
 * orphaned trainer is killed too, because nothing would observe its exit.
 */
export async function settled(folder: RunFolder): Promise<RunEnd> {
  using _lock = await folder.lock();
  const known = await folder.end();
  if (known !== undefined) return known;
  const end: RunEnd = { type: "lost", reason: await endOrphans(folder) };
  await folder.writeEnd(end);
  return end;
}

/** Kills a dead supervisor's remaining processes. Returns why the run is lost. */
async function endOrphans(folder: RunFolder): Promise<string> {
  const trainer = await folder.trainer() ?? await folder.supervisor();
  if (trainer === undefined) return "The worker stopped before the trainer started";
  if (await hasRebooted(trainer)) return "The worker's computer restarted during the job";
  const why = "The trainer's supervisor process was killed";
  if (!await isSafeToSignal(trainer)) return why;
  signalGroup(trainer.pid, "SIGKILL");
  return await isGroupGone(trainer.pid)
    ? why
    : `${why}; process group ${trainer.pid} survived SIGKILL`;
}
