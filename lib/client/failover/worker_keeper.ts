/** The copies that a worker keeps of other workers' jobs: gets one when it is asked to, and holds them all. */

import { join } from "node:path";
import type { JobId, PeerId } from "../../base/id.ts";
import { DAY_MS, HOUR_MS } from "../../base/time.ts";
import type { SeenWorker } from "../../job/failover/job_survey.ts";
import { COPIES_MAX } from "../../job/failover/keeper_choice.ts";
import { withoutCheckpoints } from "../../protocol/job/checkpoint.ts";
import { isMandated } from "../../protocol/job/mandate.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { tagOf, uncheckedClaims } from "../../protocol/job/run_claim.ts";
import type { CopyHost, CopyKeeper } from "../../runtime/failover/copy_client.ts";
import { systemClock } from "../../runtime/system/clock.ts";
import { datedEntries, modifiedMs, removeTree } from "../../runtime/system/folder_content.ts";
import { fetchCheckpoints } from "./checkpoint_mirror.ts";
import { CopyLink } from "./copy_link.ts";
import { CopyQuota } from "./copy_quota.ts";
import { CurrentTask } from "./current_task.ts";
import { openHostSession } from "./host_session.ts";
import { JobCopy } from "./job_copy.ts";
import { KeptJob } from "./kept_job.ts";
import type { PassHolder } from "../../protocol/member/removal.ts";
import { expiryMs } from "../../job/retention.ts";
import { writeWhole } from "../../disk/whole_file.ts";

/** A worker that was away longer may have missed a job's end, so it restarts the job only if the owner asks. */
const AWAY_MS_MAX = DAY_MS;
/** An empty file in the worker's folder, written hourly while it keeps copies and sees the room. */
const ALIVE_NAME = "keeper_alive";

interface Appointment {
  readonly jobId: JobId;
  readonly runId: JobId;
  readonly number: number;
  readonly by: PeerId;
}

/** The keeper in one worker. */
export class WorkerKeeper implements CopyKeeper {
  readonly #host: CopyHost;
  readonly #folder: string;
  readonly #quota: CopyQuota;
  readonly #kept = new Map<JobId, KeptJob>();
  /** Copies that are not whole yet. */
  readonly #coming = new Map<JobId, CurrentTask>();
  readonly #heartbeat = new CurrentTask((reason) =>
    this.#host.log.write("warning", `Cannot record that this backup worker is running: ${reason}`)
  );

  private constructor(host: CopyHost) {
    this.#host = host;
    this.#folder = join(host.folder, "copies");
    this.#quota = new CopyQuota(this.#folder, host.inputsBytesMax);
  }

  /**
   * Takes up the copies of the worker's earlier lives, and removes those that are incomplete.
   *
   * @throws {Error} Where their folder cannot be read.
   */
  static async open(host: CopyHost): Promise<WorkerKeeper> {
    const keeper = new WorkerKeeper(host);
    const aliveMs = await modifiedMs(join(host.folder, ALIVE_NAME)) ?? 0;
    for (const { path, sinceMs } of await datedEntries(keeper.#folder)) {
      try {
        await keeper.#load(path, aliveMs);
      } catch (error) {
        host.log.write("warning", `Cannot load the job backup in ${path}: ${String(error)}`);
        const expiresMs = expiryMs({ retention: "unfetched", sinceMs }, host.keepDays);
        if (systemClock.wallMs() > expiresMs) await removeTree(path);
      }
    }
    return keeper;
  }

  async #load(folder: string, aliveMs: number): Promise<void> {
    const copy = await JobCopy.load(folder, this.#quota);
    let memory = copy?.facts.memory;
    if (copy === undefined || memory === undefined) return await removeTree(folder);
    const awayMs = systemClock.wallMs() - Math.max(aliveMs, copy.facts.saved_at_ms);
    if (awayMs > AWAY_MS_MAX && !memory.is_done) {
      memory = { ...memory, is_done: true };
      await copy.save({ memory });
    }
    this.#kept.set(copy.mandate.job_id, new KeptJob(this.#host, copy, memory));
  }

  get claims(): string[] {
    return [...this.#kept.values()].flatMap(({ claims }) => claims);
  }

  get isIdle(): boolean {
    return this.#kept.size + this.#coming.size === 0;
  }

  step(workers: readonly SeenWorker[] | undefined): void {
    for (const [jobId, kept] of this.#kept) {
      if (kept.isGone) this.#kept.delete(jobId);
      else kept.step(workers);
    }
    if (workers === undefined) return;
    if (this.#kept.size > 0) {
      const hour = String(Math.floor(systemClock.wallMs() / HOUR_MS));
      this.#heartbeat.set(hour, () => writeWhole(join(this.#host.folder, ALIVE_NAME), ""));
    }
    const appointments = this.#appointmentsIn(workers);
    for (const [jobId, task] of this.#coming) {
      if (appointments.has(jobId)) continue;
      task.set("forget", async (signal) => {
        if (!this.#kept.has(jobId)) await removeTree(join(this.#folder, jobId));
        if (!signal.aborted) this.#coming.delete(jobId);
      });
    }
    for (const appointment of appointments.values()) this.#accept(appointment);
  }

  wish(client: PeerId, jobId: JobId, wish: "cancel" | "restart"): boolean {
    return this.#kept.get(jobId)?.wish(client, wish) ?? false;
  }

  delivered(client: PeerId, runId: JobId): void {
    this.#kept.get(jobOfRunId(runId))?.delivered(client, runId);
  }

  putOut(isOut: (owner: PassHolder) => boolean): void {
    for (const kept of this.#kept.values()) kept.putOut(isOut);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#coming.values(), ...this.#kept.values()].map((one) => one.stop()));
    await this.#heartbeat.stop();
  }

  /** Jobs that this worker is asked to keep and has no copy of. Their mandates are checked later. */
  #appointmentsIn(workers: readonly SeenWorker[]): Map<JobId, Appointment> {
    const own = tagOf(this.#host.self);
    return new Map(
      workers.filter(({ alive }) => alive).flatMap((worker) =>
        uncheckedClaims(worker)
          .filter(({ state, keeper }) => state === "running" && keeper === own)
          .filter(({ jobId }) => !this.#kept.has(jobId))
          .map(({ jobId, runId = jobId, run: { number } }) => {
            return [jobId, { jobId, runId, number, by: worker.peer_id }];
          })
      ),
    );
  }

  #accept(appointment: Appointment): void {
    const { jobId: job_id } = appointment;
    const known = this.#coming.get(job_id);
    if (known === undefined && this.#kept.size + this.#coming.size >= COPIES_MAX) return;
    const task = known ??
      new CurrentTask((reason) =>
        this.#host.log.write("warning", `Cannot back up a job: ${reason}`, { job_id })
      );
    this.#coming.set(job_id, task);
    task.set(JSON.stringify(appointment), (signal) => this.#fetch(appointment, signal));
  }

  async #fetch(
    { jobId, runId: job_id, number, by }: Appointment,
    signal: AbortSignal,
  ): Promise<void> {
    if (this.#kept.has(jobId)) return;
    const { cache, mounts, log } = this.#host;
    await using parts = await openHostSession(this.#host, signal);
    await using link = await CopyLink.open(by, parts);
    const order = await link.ask({ type: "copy_watch", job_id }, "copy_order");
    const { run } = order.spec;
    if (run?.mandate.job_id !== jobId || !isMandated(job_id, order, parts.session.membership)) {
      throw new Error("The job is not signed by a member of the room");
    }
    const inputs = withoutCheckpoints(order.inputs);
    const spec = { ...order.spec, run };
    const copy = new JobCopy(join(this.#folder, jobId), { spec, inputs }, this.#quota);
    await Deno.mkdir(copy.folder, { recursive: true, mode: 0o700 });
    await fetchInputs(link, copy, { runId: job_id, cache, mounts });
    await fetchCheckpoints(link, copy, job_id);
    const memory = { run: { number, tag: tagOf(by) }, is_done: false };
    copy.saw(link.progress?.epochs ?? 0);
    await copy.save({ memory });
    this.#kept.set(jobId, new KeptJob(this.#host, copy, memory));
    log.write("info", "Backing up another worker's job", { event: "job_kept", job_id });
  }
}

/**
 * Copies the inputs of a run. Those on a mount are linked to, and cost no quota once their digests match.
 *
 * @throws {Error} Where the worker refuses or is lost, they exceed the quota, or the disk fails.
 */
export async function fetchInputs(
  link: Pick<CopyLink, "fetch">,
  copy: JobCopy,
  { runId, cache, mounts }: Pick<CopyHost, "cache" | "mounts"> & { runId: JobId },
): Promise<void> {
  using space = copy.quota.reserve("inputs");
  await link.fetch({ type: "copy_fetch", job_id: runId, files: "inputs" }, {
    ...copy.placeOf("inputs"),
    cache,
    locate: async ({ shared }) => shared && await mounts.locate(shared),
    accepts: ({ files }) => JSON.stringify(files) === JSON.stringify(copy.facts.inputs.files),
    admit: space.admit,
  });
}
