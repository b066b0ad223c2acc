/**
 * Runs a pool on Slurm through `sbatch`, `squeue` and `scancel`. It needs no accounting database.
 */

import { join } from "node:path";
import type { Log } from "../../base/log.ts";
import { formatDuration, MINUTE_MS } from "../../base/time.ts";
import { signalChild } from "../../os/platform/process_group.ts";
import { folderForPrograms } from "../../os/start_folder.ts";
import { SEATS } from "../../protocol/worker/pool.ts";
import type { Allocation } from "../core/allocation.ts";
import type { PoolFolder } from "./pool_folder.ts";
import { parsePlacement, resourceOptions, SINFO_FORMAT } from "./resource_request.ts";
import { batchScript, requestedCluster, requestedGpus } from "./sbatch.ts";
import { type Scheduler, SchedulerError, SubmitLimitError } from "./scheduler.ts";
import { parseSqueue, SQUEUE_FORMAT } from "./squeue.ts";

/** Command timeout. Higher: a hung controller stalls the pool. Lower: a busy one counts as down. */
const COMMAND_MS = MINUTE_MS;

/** The room's secrets, which Slurm would store with each job, and personal filters that would hide jobs. */
const WITHHELD_VARIABLE = /^(SLEAP_RTC_(INVITE$|WEBHOOK$|ROOM_)|SQUEUE_|SCANCEL_|SINFO_)/;
/** Defaults for the options that a pool reserves. The cluster is passed to all commands alike. */
const RESERVED_VARIABLE =
  /^(SBATCH_(ARRAY_INX|CLUSTERS|ERROR|EXPORT|JOB_NAME|OUTPUT|TIMELIMIT|WAIT)|SLURM_CLUSTERS)$/;
/** Such as `QOSMaxSubmitJobPerUserLimit`. The sentence after it is the same for permanent refusals. */
const SUBMIT_LIMIT = /(Max|Grp)SubmitJob/;

export interface SlurmOptions {
  /** The name of a seat's job, which must be unique among the user's jobs. */
  jobName(seat: number): string;
  /** The program and arguments of a seat's worker. */
  command(seat: number): readonly string[];
  /** Must be a whole number of minutes. */
  readonly walltimeMs: number;
  /** The user's own options. */
  readonly sbatchOptions: readonly string[];
  readonly folder: PoolFolder;
  readonly log: Log;
  /** The environment of Slurm's commands, which the workers inherit. */
  readonly environment: Readonly<Record<string, string>>;
}

/** One pool's jobs in Slurm. */
export class Slurm implements Scheduler {
  readonly name = "Slurm";
  readonly #options: SlurmOptions;
  /** The options for CPUs and memory that the pool adds. Unknown until a test submission passes. */
  #resources: readonly string[] | undefined;

  constructor(options: SlurmOptions) {
    this.#options = options;
  }

  /**
   * Validates a submission without queueing it, and chooses the workers' CPUs and memory.
   *
   * @throws {SchedulerError} If Slurm would refuse the user's options.
   */
  async trySubmission(): Promise<void> {
    const { log } = this.#options;
    const { remarks } = await this.#sbatch(1, ["--test-only"]);
    log.write("info", `Slurm accepted a test submission: ${remarks}`, { event: "pool_tried" });
    try {
      this.#resources = await this.#chooseResources(remarks);
    } catch (error) {
      if (!(error instanceof SchedulerError)) throw error;
      this.#resources = [];
      log.write(
        "warning",
        `Workers get Slurm's default CPUs and memory (${error.message}). To choose them, add ` +
          "--cpus-per-task and --mem after `--`.",
      );
    }
    if (this.#resources.length === 0) return;
    const message = `Requesting ${this.#resources.join(" ")} for each worker`;
    log.write("info", message, { event: "pool_resources" });
  }

  /** @throws {SchedulerError} If the site's settings cannot be read, or it refuses the request. */
  async #chooseResources(remarks: string): Promise<readonly string[]> {
    const { environment, sbatchOptions: options } = this.#options;
    const placement = parsePlacement(remarks);
    if (placement === undefined) throw new SchedulerError("sbatch did not name a partition");
    const read = async (program: string, ...args: string[]) =>
      (await this.#run(program, args)).output;
    const { cpus, partition } = placement;
    // `sinfo` refuses `--all` with a partition, and shows a hidden one that is named.
    const nodes = ["--exact", "--noheader", `--partition=${partition}`];
    const resources = resourceOptions({
      options,
      environment,
      gpus: requestedGpus(options) ?? 1,
      cpus,
      partition: await read("scontrol", "--all", "show", "partition", partition),
      config: await read("scontrol", "show", "config"),
      nodes: await read("sinfo", ...nodes, `--format=${SINFO_FORMAT}`),
    });
    if (resources.length > 0) await this.#sbatch(1, ["--test-only", ...resources]);
    return resources;
  }

  async submit(seat: number): Promise<string> {
    if (this.#resources === undefined) await this.trySubmission();
    const { output } = await this.#sbatch(seat, ["--parsable", ...this.#resources ?? []]);
    const id = /^(\d+)(;\S+)?$/m.exec(output)?.[1];
    if (id === undefined) {
      throw new SchedulerError(`sbatch printed \`${output.trim()}\` instead of a job ID`);
    }
    // The allocation exists, so a full disk must not fail the call. Its log then never expires.
    await Promise.allSettled([this.#options.folder.claimLog(id)]);
    return id;
  }

  async list(): Promise<readonly Allocation[]> {
    const { folder, jobName } = this.#options;
    const names = SEATS.map(jobName);
    const filters = ["--all", `--user=${Deno.uid()}`, "--states=all", `--name=${names.join()}`];
    const args = [...filters, "--noheader", `--format=${SQUEUE_FORMAT}`];
    const { output } = await this.#run("squeue", args, { env: { SLURM_TIME_FORMAT: "%s" } });
    return await Promise.all(
      parseSqueue(output, names).map(async (job) =>
        job.reason === "FAILED"
          ? { ...job, reason: `FAILED: ${await folder.lastError(job.id)}` }
          : job
      ),
    );
  }

  async cancel(id: string): Promise<void> {
    await this.#run("scancel", ["--state=PENDING", id]);
  }

  #sbatch(seat: number, first: readonly string[]) {
    const { command, environment, folder, jobName, sbatchOptions, walltimeMs } = this.#options;
    return this.#run("sbatch", [
      ...first,
      "--nodes=1",
      `--job-name=${jobName(seat)}`,
      `--time=${walltimeMs / MINUTE_MS}`,
      `--output=${join(folder.logs.replaceAll("%", "%%"), "%j.log")}`,
      // A requeued job keeps the log of its earlier run.
      "--open-mode=append",
      "--export=ALL",
      // The pool's start folder may be gone, or missing on the nodes.
      "--chdir=/",
      ...sbatchOptions,
    ], { input: batchScript(command(seat), environment) });
  }

  async #run(program: string, args: string[], { input = "", env = {} } = {}) {
    const child = this.#spawn(program, args, env);
    const timer = setTimeout(() => signalChild(child, "SIGKILL"), COMMAND_MS);
    // A command that rejects its options exits without reading, and its exit code reports that.
    const written = Promise.allSettled([new Blob([input]).stream().pipeTo(child.stdin)]);
    const { code, signal, stdout, stderr } = await child.output();
    clearTimeout(timer);
    await written;
    const decoder = new TextDecoder();
    const messages = decoder.decode(stderr).trim().split(/\s*\n\s*/).join("; ");
    if (code === 0) return { output: decoder.decode(stdout), remarks: messages };
    if (SUBMIT_LIMIT.test(messages)) throw new SubmitLimitError(messages);
    const end = signal === "SIGKILL"
      ? `did not respond within ${formatDuration(COMMAND_MS)}`
      : `exited with code ${code}`;
    throw new SchedulerError(messages || `${program} ${end}`);
  }

  #spawn(program: string, args: string[], env: Record<string, string>): Deno.ChildProcess {
    const { environment, sbatchOptions } = this.#options;
    const inherited = Object.entries(environment)
      .filter(([name]) => !WITHHELD_VARIABLE.test(name) && !RESERVED_VARIABLE.test(name));
    const cluster = requestedCluster(sbatchOptions, environment);
    if (cluster !== undefined) inherited.push(["SLURM_CLUSTERS", cluster]);
    try {
      return new Deno.Command(program, {
        args,
        // The user's options may have relative paths.
        cwd: folderForPrograms(),
        clearEnv: true,
        env: { ...Object.fromEntries(inherited), ...env },
        stdin: "piped",
        stdout: "piped",
        stderr: "piped",
      }).spawn();
    } catch (cause) {
      if (cause instanceof Deno.errors.NotFound) {
        throw new SchedulerError(`${program} is not on PATH; run the pool on a login node`);
      }
      throw new SchedulerError(`${program} cannot be run: ${cause}`, { cause });
    }
  }
}
