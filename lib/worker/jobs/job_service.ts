/**
 * The runtime of a worker's jobs: feeds inputs to the `WorkerJobs` state machine, and performs its
 * effects on folders, transfers, trainers and links.
 */

import { join } from "node:path";
import { QUOTA_ADVICE, shortageIn } from "../../base/disk_shortage.ts";
import type { JobId, PeerId, RoomId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { type Clock, msBetween } from "../../base/time.ts";
import type { JobOwner, RecoveredJob } from "../../files/core/job_record.ts";
import { SPARE_DAYS } from "../../files/core/retention.ts";
import { JobArchive, type JobFinder } from "../../files/jobs/job_archive.ts";
import { WorkerStorage } from "../../files/jobs/worker_storage.ts";
import { MountTable } from "../../files/mounts/mount_table.ts";
import { CACHE_BYTES_MAX, FileCache } from "../../files/transfer/file_cache.ts";
import type { ClockCheck } from "../../keeper/retention_pass.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { BackgroundTasks } from "../../os/background_tasks.ts";
import type { ResourceLocks } from "../../os/resource_locks.ts";
import { SPARE_BYTES } from "../../os/disk_space.ts";
import { pause } from "../../os/pause.ts";
import type { PathMap } from "../../protocol/job/mount.ts";
import { runIdOf } from "../../protocol/job/run.ts";
import type { JobMessage } from "../../protocol/link/job_message.ts";
import type { TransferMessage } from "../../protocol/link/transfer_message.ts";
import { shownPass } from "../../protocol/member/pass.ts";
import type { DrainStatus } from "../core/jobs/drain.ts";
import type { JobEffect } from "../core/jobs/job_effect.ts";
import type { JobInput } from "../core/jobs/job_input.ts";
import type { JobInquiry, PendingRequest } from "../core/jobs/pending_request.ts";
import { failed } from "../core/jobs/verdict.ts";
import { WorkerJobs } from "../core/jobs/worker_jobs.ts";
import type { Refused } from "../core/slot/refusal.ts";
import type { RefusalSource, Verdict } from "../core/slot/slot_input.ts";
import type { Gpu } from "../gpu/gpu.ts";
import type { GpuOutage } from "../gpu/gpu_outage.ts";
import type { Sandbox } from "../trainer/sandbox.ts";
import { ClientSessions } from "./client_sessions.ts";
import { pingOnParts } from "./delayed_pings.ts";
import type { JobCollaborators } from "./job_collaborators.ts";
import { JobExamination, type JobExaminationOptions } from "./job_examination.ts";
import { type EndedRun, JobExecutor, type ShutdownMode } from "./job_executor.ts";
import { JobPreparation } from "./job_preparation.ts";
import { findStoredJobs } from "./job_recovery.ts";
import { JobStore } from "./job_store.ts";
import { LeftoverWatch } from "./leftover_watch.ts";
import { StorageCleaner } from "./storage_cleaner.ts";

const OVER_QUOTA: Refused = {
  code: "too_large",
  reason: `Not enough disk space on the worker: its disk has reached its quota; ${QUOTA_ADVICE}`,
  isTemporary: true,
};

export interface JobServiceOptions extends JobExaminationOptions {
  /** Holds jobs, cached inputs and partial files. */
  readonly folder: string;
  readonly roomId: RoomId;
  /** If absent, jobs run without a sandbox. */
  readonly sandbox?: Sandbox | undefined;
  /** The names of the runners that it offers. */
  readonly runners: readonly string[];
  /** The folders that jobs may read from. Default: none. */
  readonly mounts?: MountTable;
  /** Maps path prefixes in labels to paths on this worker. */
  readonly maps?: readonly PathMap[];
  readonly findJob?: JobFinder | undefined;
  readonly clock: Clock;
  readonly log: Log;
  /** Size of the input cache. Default: 20 GB. */
  readonly cacheBytesMax?: number;
  /** Maximum upload size per job. By default, only the disk limits it. */
  readonly inputsBytesMax?: number | undefined;
  /** How long downloaded results are kept. */
  readonly keepDays?: number | undefined;
  /** Overrides the polling interval of `leftover_watch.ts`. */
  readonly leftoverLookMs?: number | undefined;
  /** Overrides the time for clients to fetch results in `drain.ts`. */
  readonly serveMs?: number | undefined;
  /** Confirms the date before files are removed for their age. */
  readonly checkClock: ClockCheck;
}

export class JobService {
  readonly #options: JobServiceOptions;
  readonly #collaborators: JobCollaborators;
  readonly #jobs: WorkerJobs;
  /** Queued inputs. Each step and all its effects finish before the next step begins. */
  readonly #inputs: JobInput[] = [];
  readonly #sessions: ClientSessions;
  readonly #archive: JobArchive;
  readonly #store: JobStore;
  readonly #cache: FileCache;
  readonly #cleaner: StorageCleaner;
  readonly #examination: JobExamination;
  readonly #tasks: BackgroundTasks;
  readonly #bench: JobExecutor;
  readonly #leftovers: LeftoverWatch;
  readonly #drained = Promise.withResolvers<void>();
  readonly #ended = new AbortController();
  #isStepping = false;
  #cleaning = Promise.resolve();

  constructor(options: JobServiceOptions, collaborators: JobCollaborators) {
    const { slots, trainer, failover } = collaborators;
    const { gpus, cpuSlotCount } = slots;
    const { folder, log, cacheBytesMax = CACHE_BYTES_MAX } = options;
    const { mounts = MountTable.none, maps = [] } = options;
    const partsFolder = join(folder, "parts");
    const tasks = new BackgroundTasks(log);
    const cache = new FileCache(join(folder, "cache"), cacheBytesMax);
    const dispatch = (input: JobInput) => this.#push(input);
    this.#options = options;
    this.#collaborators = collaborators;
    const offer = { ...options, cpuSlotCount, slotCount: Math.max(1, gpus.length) };
    this.#jobs = new WorkerJobs({ offer, serveMs: options.serveMs });
    this.#tasks = tasks;
    this.#cache = cache;
    const cleaner = new StorageCleaner({
      storage: new WorkerStorage(folder),
      cache,
      keepDays: options.keepDays ?? SPARE_DAYS,
      busyJobs: () => this.#store.busyJobs,
      keeper: failover && (() => failover().keeper),
      storedInputs: failover && (() => failover().keeper.storedInputs),
      clock: options.clock,
      checkClock: options.checkClock,
      log,
    });
    this.#cleaner = cleaner;
    const preparation = new JobPreparation(folder, {
      mounts,
      maps,
      programs: options.executables.programs,
      otherTrainers: options.executables.otherTrainers ?? [],
      passedVariables: options.executables.passedVariables ?? [],
      spareableBytes: () => cleaner.reclaimableBytes,
      inputsBytesMax: options.inputsBytesMax,
    });
    const places = { cache, partsFolder, mounts };
    const leftovers = new LeftoverWatch({ ...options, gpus }, tasks, dispatch);
    const examined = { ...collaborators, preparation, places, tasks };
    this.#examination = new JobExamination(options, examined);
    this.#leftovers = leftovers;
    const review = (run: EndedRun) => this.#review(run);
    const executed = { ...options, gpus, trainer, preparation, leftovers, review };
    this.#bench = new JobExecutor(executed, tasks, dispatch);
    const makeRoom = (bytes: number) => cleaner.makeRoom(bytes);
    const sessions = new ClientSessions({
      storedInput: async (runId, entry) =>
        await failover?.().keeper.storedInputs.pathFor(runId, entry),
      partsFolder,
      cache,
      makeRoom,
      relieveQuota: (missingBytes) => cleaner.relieveQuota(missingBytes),
      mounts,
      tasks,
      log,
    });
    const archive = new JobArchive(join(folder, "jobs"), partsFolder, options);
    this.#sessions = sessions;
    this.#archive = archive;
    this.#store = new JobStore(
      {
        archive,
        sessions,
        tasks,
        cleaner,
        delivered: (runId) => failover?.().delivered(runId),
        undelivered: (runId) => failover?.().undelivered(runId),
        diskFailed: (jobId) => trainer.diskFailed(slots.positionsOf(jobId)),
      },
      dispatch,
    );
  }

  /**
   * Recovers the jobs from before a restart: reattaches to running trainers, and gives finished
   * ones their verdict. Returns the jobs as they were found. Call it before any client connects.
   *
   * @throws {Error} If the jobs folder cannot be read.
   */
  async recover(): Promise<readonly RecoveredJob[]> {
    const { clock, log } = this.#options;
    const { gpus } = this.#collaborators.slots;
    await this.#cache.refresh();
    const { left, unreadable } = await findStoredJobs(this.#archive, clock, log, gpus);
    await this.#bench.takeUp(left);
    for (const job of unreadable) await this.#leftovers.watchUnreadable(job);
    for (const folder of await this.#archive.all()) await this.#leftovers.takeUp(folder);
    this.#push({ type: "started", left });
    await this.#sessions.locks.released();
    this.#cleaning = this.#cleaner.watch(this.#ended.signal);
    return left;
  }

  /** Keeps Python ready for the next prediction while `isWanted` holds. Call it after `recover`. */
  keepStandbys(isWanted: () => boolean): void {
    this.#bench.keepStandbys(isWanted);
  }

  /** The claims on the files that are being uploaded, by their digests. */
  get uploads(): ResourceLocks {
    return this.#sessions.locks;
  }

  /** The PIDs of this worker's jobs. */
  get pids(): readonly number[] {
    return this.#bench.pids;
  }

  /** The models that batches keep on this worker's GPUs between their tasks. */
  get keptModels(): Pick<JobExecutor["keptModels"], "isOn" | "unload"> {
    return this.#bench.keptModels;
  }

  /** Bytes of cached inputs and fetched results that would be removed for a new job. */
  async spareableBytes(): Promise<number> {
    await this.#cache.refresh();
    return this.#cleaner.reclaimableBytes;
  }

  /** Frees disk space for the other parts of the worker. */
  get cleaner(): Pick<StorageCleaner, "cleanAfter" | "isOverQuota" | "relieveQuota"> {
    return this.#cleaner;
  }

  /** The inputs of earlier jobs. */
  get cache(): FileCache {
    return this.#cache;
  }

  /** Ends a run whose job continues elsewhere, and tells its followers why. */
  supersede(jobId: JobId, reason: string): void {
    this.#push({ type: "superseded", jobId, reason });
  }

  /** Ends the runs on a GPU whose fault has lasted for too long. */
  onGpuOutage(gpu: Gpu, outage: GpuOutage): void {
    this.#bench.onGpuOutage(gpu, outage);
  }

  onConnect(client: PeerId, link: PeerLink): void {
    const pass = link.hello?.pass;
    this.#sessions.begin(client, link);
    const shown = pass && { pass: shownPass(pass) };
    this.#push({ type: "client_came", client, linkId: link.id, ...shown });
    pingOnParts(link, this.#options.clock, () => this.onMessage(client, { type: "job_alive" }));
  }

  /** Handles a closed client link. Its job continues, and its transfers can be resumed. */
  leave(client: PeerId, link: PeerLink): void {
    this.#sessions.leave(client, link);
    this.#push({ type: "client_left", client, linkId: link.id });
  }

  /** Handles a client's message. */
  onMessage(client: PeerId, message: JobMessage | TransferMessage): void {
    if (message.type === "job_reserve" || message.type === "job_inquire") {
      const request = this.#examination.withChosenTrainer(message);
      const conditions = this.#examination.conditionsFor(client, request);
      return this.#push({ type: "client_inquired", client, request, conditions });
    }
    this.#push({ type: "client_said", client, message });
    const isUnderway = "purpose" in message && message.type !== "transfer_offer";
    if (isUnderway) this.#sessions.hear(client, message);
  }

  /** Passes file data from a client to its upload, and renews its leases. */
  data(client: PeerId, index: number, offset: number, bytes: Uint8Array): void {
    this.#push({ type: "client_sent", client });
    this.#sessions.data(client, index, offset, bytes);
  }

  /**
   * Stops accepting jobs. Resolves when the running jobs have ended and their clients have left.
   *
   * @param notice Tells a running job's followers what will happen to it.
   * @param limitMs How long to wait for jobs and clients. Default: no limit.
   */
  async drain(notice: string, limitMs = Infinity): Promise<void> {
    this.#push({ type: "draining", notice, limitMs });
    await this.#drained.promise;
  }

  /** What {@linkcode JobService.drain} is waiting for. */
  get drainStatus(): DrainStatus {
    return this.#jobs.drainStatus;
  }

  /**
   * Blocks new jobs, or unblocks them if `reason` is undefined. Running jobs continue.
   *
   * @param reason The message for clients that are refused meanwhile.
   * @param by The refusal's source. A slot accepts jobs again once all its refusals are cleared.
   * @param slots The slots that it applies to. Default: all.
   */
  maintain(
    reason: string | undefined,
    by: RefusalSource = "maintenance",
    slots?: readonly number[],
  ): void {
    this.#push(
      reason === undefined
        ? { type: "cleared", by, slots }
        : { type: "obstructed", by, reason, slots },
    );
  }

  /** Cancels the jobs and leases of members who were removed from the room. */
  cancelRevoked(isRevoked: (owner: JobOwner) => boolean): void {
    this.#push({ type: "members_removed", isRevoked });
  }

  /** Ends the running jobs, or leaves them for the worker's next start, and frees resources. */
  async stop(how: ShutdownMode = "end_job"): Promise<void> {
    this.#push({ type: "stopping" });
    this.#ended.abort();
    this.#leftovers.stop();
    this.#store.stopRetrying();
    await this.#bench.stop(how);
    this.#sessions.end("The worker is stopping");
    this.#store.endReplays();
    await this.#tasks.done();
    await this.#cleaning;
    await this.#sessions.locks.released();
  }

  #push(input: JobInput): void {
    this.#inputs.push(input);
    if (this.#isStepping) return;
    this.#isStepping = true;
    try {
      for (let next = this.#inputs.shift(); next !== undefined; next = this.#inputs.shift()) {
        const effects = this.#jobs.step(next, this.#options.clock.now());
        for (const effect of effects) this.#perform(effect);
        this.#collaborators.slots.expect(this.#jobs.freeAt);
      }
    } finally {
      this.#isStepping = false;
    }
  }

  #perform(effect: JobEffect): void {
    const { slots, books, failover } = this.#collaborators;
    books.observe(effect);
    failover?.().observe(effect);
    switch (effect.type) {
      case "tell":
        return this.#sessions.tell(effect.linkId, effect.message);
      case "close_link":
        return this.#sessions.close(effect.linkId, effect.reason);
      case "examine":
        return this.#examine(effect.asked);
      case "run":
        return this.#bench.begin(effect, this.#store.folderOf(effect.jobId));
      case "end":
        return this.#bench.end(effect.jobId, effect.how);
      case "status":
        return slots.setWork(effect.slots);
      case "left_gpu":
        return this.#bench.leftGpu(this.#store.folderOf(effect.jobId));
      case "cpu_jobs":
        return slots.setCpuJobs(effect.jobs);
      case "drained":
        return this.#drained.resolve();
      case "wake":
        return void this.#wake(effect);
      case "log":
        return this.#options.log.write(effect.level, effect.message, effect.fields);
      default:
        return this.#store.perform(effect);
    }
  }

  async #wake({ at, slot }: Extract<JobEffect, { type: "wake" }>): Promise<void> {
    const { signal } = this.#ended;
    // Round up: a timer of 2.5 ms may fire after 2 ms, when nothing is due yet.
    await pause(Math.ceil(msBetween(this.#options.clock.now(), at)), signal);
    if (!signal.aborted) this.#push({ type: "woke", slot });
  }

  /** Frees space before a run that lacked it is repeated, and names a quota that its error hides. */
  async #review(run: EndedRun): Promise<Verdict> {
    let { verdict } = run;
    let isCrowdedOut = false;
    if (verdict.type === "failed") {
      const { exitCode, reason } = verdict;
      const shortage = await this.#cleaner.cleanAfter(reason);
      if (shortage === "quota" && shortageIn(reason) === undefined) {
        verdict = failed(exitCode, `Disk quota exceeded on the worker: ${reason}`);
      }
      const order = run.spec.run;
      isCrowdedOut = shortage === "quota" && order !== undefined &&
        await this.#cleaner.wasCrowded(runIdOf(order.mandate, order.number));
    }
    return await this.#collaborators.trainer.review({ ...run, verdict, isCrowdedOut });
  }

  /** Checks that the machine has what a job needs. */
  #examine(asked: PendingRequest<JobInquiry>): void {
    const { client, linkId, request } = asked;
    const link = this.#sessions.link(linkId);
    this.#tasks.begin("Cannot search for a job's files", request.job_id, async () => {
      const bytes = request.inputs.files.reduce((sum, file) => sum + file.bytes, SPARE_BYTES);
      await this.#cleaner.measureIfBelow(bytes);
      let refused = await this.#examination.refusalOf(client, request) ??
        (await this.#cleaner.isOverQuota() ? OVER_QUOTA : undefined);
      // Inputs that are too large only for now lack disk space.
      if (refused?.code === "too_large" && refused.isTemporary) {
        refused = { ...refused, reason: refused.reason + await this.#cleaner.describeUnfetched() };
      }
      const hadBytes = await this.#examination.hadBytes(request);
      const videoDigest = await this.#examination.videoDigest(client, request);
      // The link may have closed without a notification yet. A departed client must get no slot.
      if (link !== undefined && link.hello === undefined) this.leave(client, link);
      const conditions = {
        ...this.#examination.conditionsFor(client, request),
        hadBytes,
        videoDigest,
      };
      this.#push({ type: "examined", asked, conditions, refused });
    });
  }
}
