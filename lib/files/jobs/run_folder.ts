/**
 * Manages a job's `run` folder, through which the worker and the trainer's supervisor communicate.
 * It holds the plan, process IDs, output, progress, stop request and exit status, and outlives both.
 */

import { join } from "node:path";
import { z } from "zod";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { writeWholeSync } from "../../os/disk/whole_file.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { lockFile, tryLockFile } from "../../os/platform/file_lock.ts";
import { type ProcessIdentity, processIdentitySchema } from "../../os/process_identity.ts";
import { type PhaseProgress, phaseProgressSchema } from "../../protocol/job/progress.ts";
import { readRecordFile, writeRecord } from "./record_file.ts";

const commandSchema = z.object({ executable: z.string(), args: z.array(z.string()) });

/** The command to run. The worker writes it once. */
export const runPlanSchema = z.object({
  executable: z.string(),
  args: z.array(z.string()),
  environment: z.record(z.string(), z.string()),
  /** The trainer's working directory. */
  folder: z.string(),
  /** The folder of its results, which the supervisor flushes before it records their trainer's exit. */
  results: z.string().optional(),
  /** The sandbox command that wraps the trainer's. */
  sandbox: z.array(z.string()).optional(),
  /** The command that runs next if the first runs out of GPU memory. */
  takeover: commandSchema.optional(),
  /** The command that runs next if the first fails otherwise. Its last argument gets the exit code appended. */
  recovery: commandSchema.optional(),
  /** When the run was requested, by this machine's clock. */
  started_at_ms: z.number(),
  /** The memory in use on its fullest GPU before it started. Absent if unknown. */
  gpu_memory_used_mb: z.number().min(0).optional(),
  /** Files that the supervisor locks, shared, to keep the trainer's installation from being removed. */
  locks: z.array(z.string()).optional(),
  /** The warm process, in whose session the trainer's programs run. */
  warm_pid: z.int().min(1).optional(),
  /** The revision of its exports' writers, which it keeps if the worker is upgraded meanwhile. */
  export_revision: z.int().min(1).optional(),
  /** With the mark `may_move`, the supervisor ends the run if no worker follows it for this long. */
  unfollowed_limit_ms: z.number().min(0).optional(),
});
export type RunPlan = z.infer<typeof runPlanSchema>;

/**
 * A request to end the trainer early. `stop` asks it to finish. `cancel` and `quit` kill it, `quit`
 * because the worker is exiting. The worker writes it, and a later request replaces an earlier one.
 */
export const stopRequestSchema = z.enum(["cancel", "stop", "quit"]);
export type StopRequest = z.infer<typeof stopRequestSchema>;

/** A separate folder, so that a sandboxed trainer can see it and nothing else in `run`. */
const REQUESTS_NAME = "asked";
const STOP_REQUEST_NAME = join(REQUESTS_NAME, "stop_request.json");

/** What the worker has learned about a run, such as the steps by which it gives up its GPUs. Each is an empty file. */
export type RunMark =
  | "gpu_unneeded"
  | "on_cpu"
  | "ignored_gpu"
  | "terminated"
  /** Another worker keeps its task, and restarts it if this one is gone. */
  | "may_move"
  /** Its predictions lack frames. */
  | "partial"
  /** It has failed or was lost, and its files are named as partial. */
  | "unfinished"
  | `device_${string}`;

/** What an ended run had left behind when it was last checked. */
const leftoverSchema = z.object({ reason: z.string() });

/** How a trainer ended. Written once, by the holder of the lock. */
export const runEndSchema = z.discriminatedUnion("type", [
  z.object({
    type: z.literal("exited"),
    exit_code: z.int(),
    signal: z.string().nullable(),
    /** The last line on its standard error. */
    complaint: z.string(),
    /** Whether every process that it started has ended too. */
    is_group_gone: z.boolean(),
  }),
  /** It could not be started or supervised. */
  z.object({ type: z.literal("broken"), reason: z.string() }),
  /** Its supervisor died, so its exit was not observed. */
  z.object({ type: z.literal("lost"), reason: z.string() }),
]);
export type RunEnd = z.infer<typeof runEndSchema>;

/** A recorded line of output. */
export const printedLineSchema = z.object({
  stream: z.enum(["stdout", "stderr"]),
  text: z.string(),
});
export type PrintedLine = z.infer<typeof printedLineSchema>;

/** The folder of one run. Access to its records and locks waits out a hiccup of the disk. */
export class RunFolder {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** The file with the trainer's output, after rate limiting, as JSON Lines. */
  get output(): string {
    return join(this.path, "output.jsonl");
  }

  /** The folder for requests to the trainer. */
  get requestsFolder(): string {
    return join(this.path, REQUESTS_NAME);
  }

  /** The stop request's file, which exists only once a stop was requested. */
  get stopRequestFile(): string {
    return join(this.path, STOP_REQUEST_NAME);
  }

  /** @throws {Error} If the folder already exists or cannot be created. */
  async create(plan: RunPlan): Promise<void> {
    Deno.mkdirSync(this.path, { mode: 0o700 });
    Deno.mkdirSync(this.requestsFolder, { mode: 0o700 });
    Deno.writeTextFileSync(this.output, "", { mode: 0o600 });
    await this.#write("plan.json", plan);
  }

  /** Reads the plan. `undefined` if the run was never created. */
  async plan(): Promise<RunPlan | undefined> {
    return await this.#read("plan.json", runPlanSchema);
  }

  /** Reads the trainer's process identity. `undefined` before it starts. */
  async trainer(): Promise<ProcessIdentity | undefined> {
    return await this.#read("trainer.json", processIdentitySchema);
  }

  /**
   * Reads the supervisor's process identity, even after it has exited. `undefined` before it
   * starts.
   */
  async supervisor(): Promise<ProcessIdentity | undefined> {
    return await this.#read("supervisor.json", processIdentitySchema);
  }

  async writeProcess(role: "trainer" | "supervisor", identity: ProcessIdentity): Promise<void> {
    await this.#write(`${role}.json`, identity);
  }

  /** Reads the stop request, if there is one. */
  async stopRequest(): Promise<StopRequest | undefined> {
    return await this.#read(STOP_REQUEST_NAME, stopRequestSchema);
  }

  async writeStopRequest(request: StopRequest): Promise<void> {
    // Without the flush, a power cut would make a cancelled run look lost, and so start it again.
    await outlastHiccup(() => writeWholeSync(this.stopRequestFile, `${JSON.stringify(request)}\n`));
  }

  /** Reads how the trainer ended. `undefined` until then. */
  async end(): Promise<RunEnd | undefined> {
    return await this.#read("end.json", runEndSchema);
  }

  /** Records how the trainer ended. The caller must hold the lock. */
  async writeEnd(end: RunEnd): Promise<void> {
    await this.#write("end.json", end);
  }

  /** Reads how far the trainer was at its last report. `undefined` before the first. */
  async progress(): Promise<PhaseProgress | undefined> {
    return await this.#read("progress.json", phaseProgressSchema);
  }

  async writeProgress(progress: PhaseProgress): Promise<void> {
    await this.#write("progress.json", progress);
  }

  hasMark(mark: RunMark): boolean {
    return pathExistsSync(join(this.path, mark));
  }

  /** Most marks need no flush, because a power cut ends the run anyway. */
  writeMark(mark: RunMark, { isFlushed = false } = {}): void {
    if (isFlushed) writeWholeSync(join(this.path, mark), "");
    else Deno.writeTextFileSync(join(this.path, mark), "");
  }

  /** The types of device that the trainer has named, in alphabetical order. */
  devices(): string[] {
    const names = [...Deno.readDirSync(this.path)].map(({ name }) => name);
    return names.flatMap((name) => /^device_(.+)/.exec(name)?.[1] ?? []).toSorted();
  }

  /** Describes what the ended run has left behind, or `undefined` if nothing. */
  async leftover(): Promise<string | undefined> {
    return (await this.#read("leftover.json", leftoverSchema))?.reason;
  }

  /** Records a leftover, so that a restarted worker checks it again. */
  async writeLeftover(reason: string): Promise<void> {
    await this.#write("leftover.json", { reason });
  }

  /** Records that nothing is left behind. */
  async forgetLeftover(): Promise<void> {
    await removeIfPresent(join(this.path, "leftover.json"));
  }

  /** Whether the supervisor is alive. False if the folder does not exist. */
  async isSupervised(): Promise<boolean> {
    try {
      using lock = await this.tryLock();
      return lock === undefined;
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return false;
      throw error;
    }
  }

  /**
   * Takes the lock that the supervisor holds while it lives. The system releases it however the
   * supervisor ends. Returns `undefined` if another process holds it.
   */
  async tryLock(): Promise<Disposable | undefined> {
    return await outlastHiccup(() => tryLockFile(join(this.path, "lock")));
  }

  /** Whether a worker follows the run. */
  async isFollowed(): Promise<boolean> {
    using lock = await this.follow();
    return lock === undefined;
  }

  /**
   * Shows the supervisor that a worker follows the run, until the result is disposed of or the
   * worker dies. Returns `undefined` if another worker follows it.
   */
  async follow(): Promise<Disposable | undefined> {
    return await outlastHiccup(() => tryLockFile(join(this.path, "follower")));
  }

  /** Takes the lock as soon as it is free. */
  async lock(): Promise<Disposable> {
    return await outlastHiccup(() => lockFile(join(this.path, "lock")));
  }

  /** These files describe processes, which a power cut ends anyway, so they are not flushed. */
  #write(name: string, value: unknown): Promise<void> {
    return outlastHiccup(() => writeRecord(join(this.path, name), `${JSON.stringify(value)}\n`));
  }

  /** @throws {Error} If the file is invalid. */
  #read<T>(name: string, schema: z.ZodType<T>): Promise<T | undefined> {
    return outlastHiccup(() => readRecordFile(join(this.path, name), schema, "run"));
  }
}

/** The files that a job needs in its sandbox. All paths are absolute. */
export interface JobFiles {
  /** The programs that it starts besides its first. */
  readonly programs: readonly string[];
  /** What it reads, including the targets of links there. */
  readonly inputs: readonly string[];
  /** What it writes. */
  readonly outputs: readonly string[];
  /** A folder that it sees at another `path`, and that will hold copies of these `inputs`. */
  readonly view?: {
    readonly source: string;
    readonly path: string;
    readonly inputs: readonly string[];
  };
}
