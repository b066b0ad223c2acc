/** The keeper in a worker or pool: holds tasks on its disk, starts their runs and serves their results. */

import { join } from "node:path";
import type { QuotaRelief } from "../base/disk_shortage.ts";
import { Failure } from "../base/failure.ts";
import { isJobId, type JobId, type PeerId } from "../base/id.ts";
import { SECOND_MS } from "../base/time.ts";
import type { VerdictEvent } from "../files/core/job_record.ts";
import { expiryMs } from "../files/core/retention.ts";
import type { JobFolder } from "../files/jobs/job_folder.ts";
import type { MountTable } from "../files/mounts/mount_table.ts";
import type { FileCache } from "../files/transfer/file_cache.ts";
import type { MeshView } from "../mesh/view/view.ts";
import type { PeerLink } from "../net/link/peer_link.ts";
import { sendToPeer } from "../net/room/link_sending.ts";
import type { RoomMembership } from "../net/room/room_membership.ts";
import { BackgroundTasks } from "../os/background_tasks.ts";
import { systemClock } from "../os/clock.ts";
import { outlastHiccup } from "../os/disk/hiccup.ts";
import { shortageOf } from "../os/disk_space.ts";
import { pause } from "../os/pause.ts";
import { ResourceLocks } from "../os/resource_locks.ts";
import { isMandated, type MemberCheck } from "../protocol/job/mandate.ts";
import { isPublicationId } from "../protocol/job/publication.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { parentJobId, type Run, type TaskRecord, TASKS_MAX } from "../protocol/job/task.ts";
import type { CopyFromClient } from "../protocol/link/copy_message.ts";
import { personOf } from "../protocol/member/person.ts";
import type { PassHolder } from "../protocol/member/removal.ts";
import { haveOneKey } from "../protocol/name/identity.ts";
import { poolOf } from "../protocol/worker/pool.ts";
import { propertyOf } from "../protocol/worker/property.ts";
import type { WorkerView } from "../protocol/worker/worker.ts";
import { backupRecord, keptClaim } from "./compat/before_tasks.ts";
import type { Departure } from "./core/handover.ts";
import { DELETED_INPUTS, type InputState } from "./core/input_state.ts";
import type { SeenWorker } from "./core/presence.ts";
import { publicationRefusal } from "./core/publication_decision.ts";
import { workersWith } from "./core/run_copies.ts";
import type { TaskScheduler } from "./core/scheduler.ts";
import { SuccessorWait } from "./core/successor_wait.ts";
import type { KeptTask } from "./core/task_decision.ts";
import {
  EMPTY_RECORD,
  fetchedRun,
  isClosedTask,
  isFinished,
  keepersOf,
  lostRun,
  mergeRecords,
  runChange,
  type Task,
  taskState,
} from "./core/task_record.ts";
import { InputCheck } from "./input_check.ts";
import type { JobCopy } from "./job_copy.ts";
import { Keeper } from "./keeper.ts";
import { OwnQueue, type QueueNode } from "./own_queue.ts";
import type { KeptTasks } from "./retention_pass.ts";
import { type PooledRuns, RunResults } from "./run_results.ts";
import { SessionPool, type SessionPoolOptions } from "./session_pool.ts";
import { StoredInputs } from "./stored_inputs.ts";
import { TaskExchange } from "./task_exchange.ts";
import { TaskIntake } from "./task_intake.ts";
import { headerOf, isValidPublication, type MandatedSpec, runEndOf } from "./task_order.ts";
import { type TaskHeader, TaskStore } from "./task_store.ts";

/** Tasks that one worker remembers. Higher: more memory, and a slower start. */
const KEPT_TASKS_MAX = 5 * TASKS_MAX;

/** The worker's services that its keeper uses. */
export interface RoomKeeperOptions extends SessionPoolOptions, PooledRuns {
  readonly self: PeerId;
  /** The worker's folder. */
  readonly folder: string;
  readonly cache: FileCache;
  readonly mounts: MountTable;
  /** The locks on the files that are being uploaded to this worker. */
  readonly uploads: ResourceLocks;
  readonly relieveQuota?: QuotaRelief | undefined;
  /** Limits the inputs of one task. */
  readonly inputsBytesMax?: number | undefined;
  /** Called when the keeper's properties or claims may have changed. */
  changed(): void;
  /**
   * Called after `enter`, when all its tasks of a job have finished, and again if one of them gets a
   * result after all. Other tasks may be elsewhere.
   */
  finished(jobId: JobId, isWhole: boolean): void;
}

/** The room, as the worker's mesh node shows it. */
export interface KeeperMesh extends QueueNode {
  readonly view: Pick<
    MeshView,
    "self" | "admin" | "entries" | "liveness" | "partitioned" | "hasServer"
  >;
  readonly entries: MeshView["entries"];
  readonly invites: ReadonlyMap<PeerId, string | null>;
  readonly membership: RoomMembership;
}

/** The tasks of one job on this worker. */
interface KeptJob {
  readonly all: Set<JobId>;
  readonly unfinished: Set<JobId>;
  readonly succeeded: Set<JobId>;
  /** How many tasks the job has, including the `withdrawn` ones that will never arrive. */
  size: number;
  withdrawn: number;
}

/** The keeper of one worker. It does no work, and opens no session, while it has no open task. */
export class RoomKeeper implements KeptTasks {
  readonly exchange: TaskExchange;
  readonly intake: TaskIntake;
  readonly storedInputs: StoredInputs;
  readonly #options: RoomKeeperOptions;
  readonly #store: TaskStore;
  readonly #results: RunResults;
  readonly #sessions: SessionPool;
  readonly #keeper: Keeper;
  readonly #background: BackgroundTasks;
  readonly #jobs = new Map<JobId, KeptJob>();
  /** Unfinished tasks of clients that predate tasks. */
  readonly #claimed = new Set<JobId>();
  readonly #marked = new Set<JobId>();
  /** Runs whose results are being read. */
  readonly #verifying = new Set<JobId>();
  /** Tasks whose files are arriving. */
  readonly #arrivals = new ResourceLocks();
  /** Those of the arrivals that come from this worker's own runs, and so take only a moment. */
  readonly #adoptions = new ResourceLocks();
  readonly #stopped = new AbortController();
  #mesh: KeeperMesh | undefined;
  #queue: OwnQueue | undefined;
  #workers: readonly (WorkerView & SeenWorker)[] = [];
  #seen: KeeperMesh["entries"] | undefined;
  #successors: SuccessorWait | undefined;
  #ticking = Promise.resolve();

  private constructor(options: RoomKeeperOptions) {
    const { self, folder, log, room: { roomId } } = options;
    const store = new TaskStore(folder, log, options.inputsBytesMax);
    this.#options = options;
    this.#store = store;
    this.#results = new RunResults(folder, roomId, options);
    this.#sessions = new SessionPool(options);
    this.#background = new BackgroundTasks(log);
    this.intake = new TaskIntake({ ...options, store, partsFolder: join(folder, "parts") });
    this.#keeper = new Keeper({
      role: {
        name: "worker",
        self,
        results: this.#results,
        dependencyRefusal: (info) => this.exchange.dependencyRefusal(info),
      },
      store,
      log,
      sessions: this.#sessions,
      inputs: new InputCheck(options.mounts),
      relieveQuota: options.relieveQuota,
      workers: () => this.#workers,
      queue: (request) =>
        this.#queue === undefined
          ? Promise.reject(new Error("The worker is not in its room"))
          : Promise.resolve(this.#queue.join(request)),
      watch: () => {},
      tell: (worker, tasks) => this.exchange.tell(worker, tasks),
      query: (worker, query, ids) => this.exchange.query(worker, query, ids),
      saved: (tasks) => this.#onTasksSaved(tasks),
    });
    this.storedInputs = new StoredInputs({
      self,
      store,
      keeper: this.#keeper,
      arrivals: this.#arrivals,
    });
    this.exchange = new TaskExchange({
      self,
      roomId,
      store,
      scheduler: this.#keeper.scheduler,
      tasksOf: (jobId) => this.#jobs.get(jobId)?.all ?? [],
      isRemoved: (owner) => this.#mesh?.membership.isPeerRevoked(owner) ?? false,
      push: (input) => this.#keeper.push(input),
    });
  }

  /**
   * Loads the tasks from the worker's folder, and the backups that earlier releases have left there.
   *
   * @throws {Error} If the folder cannot be read.
   */
  static async open(options: RoomKeeperOptions): Promise<RoomKeeper> {
    const keeper = new RoomKeeper(options);
    await keeper.#results.clear();
    for (const jobId of await keeper.#store.jobIds()) {
      for (const task of keeper.#store.read(jobId)) await keeper.#load(task);
    }
    for (const { name } of await keeper.#store.folders()) {
      if (isJobId(name) && keeper.#task(name) === undefined) await keeper.#importOldBackup(name);
    }
    return keeper;
  }

  /** Whether it remembers any task. Clients ask only such workers for their jobs. */
  get hasTasks(): boolean {
    return this.#jobs.size > 0;
  }

  /** Tells clients of earlier releases that this worker restarts their jobs. */
  get claims(): string[] {
    return [...this.#claimed].flatMap((id) => {
      const task = this.#task(id);
      const signature = this.#store.header(id)?.signature;
      return (task && signature && keptClaim(this.#options.self, task, signature)) || [];
    });
  }

  get tasks(): Iterable<Task> {
    return this.#keeper.scheduler.tasks;
  }

  runId(id: JobId, run: Run): JobId {
    return this.#store.runId(id, run);
  }

  async forget(jobId: JobId): Promise<void> {
    const ids = [...this.#jobs.get(jobId)?.all ?? []];
    const fields = { event: "copy_expired", job_id: jobId };
    this.#options.log.write("info", `Forgetting the expired job ${jobId}`, fields);
    for (const id of ids) {
      this.#keeper.push({ type: "forget", id });
      this.#marked.delete(id);
    }
    this.#jobs.delete(jobId);
    this.intake.forget(jobId);
    await this.#store.forget(jobId, ids);
    this.#options.changed();
  }

  /** The jobs of which it has only finished tasks. */
  get finishedJobs(): JobId[] {
    return [...this.#jobs.keys()].filter((id) => this.#hasOnlyFinished(id));
  }

  /** Starts to act in the room. */
  enter(mesh: KeeperMesh): void {
    this.#mesh = mesh;
    this.#queue = new OwnQueue(mesh, () => this.#workers);
    this.#ticking = this.#tick();
  }

  /** The mesh has taken a step. A free GPU must not wait for the next tick. */
  stepped(): void {
    if (this.#keeper.scheduler.isIdle || this.#seen === this.#mesh?.entries) return;
    this.#seen = this.#mesh?.entries;
    queueMicrotask(() => this.#refreshWorkers());
  }

  /**
   * Answers a request about a task.
   *
   * @throws {Failure} If the request is refused.
   */
  async answer(link: PeerLink, request: TaskRequest): Promise<void> {
    const { job_id: id } = request;
    if (request.type === "task_offer") {
      const accepting = this.#arrivals.released([id]).then(() => this.#acceptOffer(link, request));
      this.#arrivals.hold([id], accepting);
      return await accepting.catch(async (error: unknown) => {
        if (shortageOf(error) === "quota") await this.#options.relieveQuota?.(0);
        throw error;
      });
    }
    const task = this.#task(id);
    if (task?.info.model && request.type === "copy_wish" && request.wish === "cancel") {
      return this.#withdrawModel(link, task);
    }
    if (!task || link.hello === undefined || this.exchange.access(link.hello, task) !== "full") {
      throw new Failure("job_refused", "The worker does not keep this job for this client");
    }
    if (request.type === "task_note") {
      const note = (await this.#store.copy(id))?.info.spec.run.note ?? null;
      return void sendToPeer(link, { type: "task_noted", job_id: id, note });
    }
    // Results that are out of reach are made again in any case, so `restart` needs nothing.
    if (request.wish === "cancel") this.#cancel([task]);
    sendToPeer(link, { type: "copy_done", job_id: id });
  }

  /** Starts to keep the task of a run that its owner has started here directly. */
  adopt(spec: MandatedSpec, folder: JobFolder): void {
    if (spec.run.is_kept === true) return;
    this.#adopt(spec, systemClock.wallMs(), async (known) => ({
      hasInputs: known?.hasInputs === true || await this.intake.adopt(spec, folder),
    }));
  }

  /**
   * Writes down that this worker holds the result of a run that another keeper has started here. That
   * keeper may never fetch it, so it counts as the only copy until the task's record shows another.
   */
  adoptResult(
    { spec, folder, startedAtMs }: { spec: MandatedSpec; folder: JobFolder; startedAtMs: number },
  ): void {
    const { self } = this.#options;
    const { number, mandate: { job_id: id } } = spec.run;
    const own = this.#mesh?.entries.get(self);
    // A pool serves its workers' results from their folders.
    if (own !== undefined && poolOf(own) !== undefined) return;
    const isRecorded = this.#task(id)?.record.runs
      .some((run) => run.number === number && run.worker === self);
    if (isRecorded) return;
    this.#adopt(spec, startedAtMs, async (known) => {
      // The keepers of an older run may have forgotten its download, and would take it for a new job.
      const endedAtMs = await folder.lastEventMs() ?? 0;
      const isOwed = await folder.fetchedMs() === undefined &&
        systemClock.wallMs() < expiryMs({ retention: "spare", sinceMs: endedAtMs });
      const isStored = known || isOwed && await this.intake.adoptFinished(spec, folder);
      return isStored ? { hasInputs: false } : undefined;
    });
  }

  /** Records the success of a run on this worker, if the task's record has given it up as lost. */
  correctLoss(spec: MandatedSpec, success: VerdictEvent): void {
    const { number, mandate: { job_id: id } } = spec.run;
    const task = this.#task(id);
    const run = task && lostRun(task.record, { number, worker: this.#options.self });
    if (run === undefined || !this.#mayStoreTask(spec)) return;
    const record = runChange(run, { end: runEndOf(success, systemClock.wallMs()) });
    this.#refreshWorkers();
    this.#keeper.push({ type: "record_update", id, record });
  }

  /** Whether this worker is drained or shutting down. */
  get isLeaving(): boolean {
    return this.#keeper.scheduler.isLeaving;
  }

  /** Starts to hand its tasks over to the workers that stay, or ends that. */
  leave(departure: Departure | undefined): void {
    this.#successors = departure && new SuccessorWait(systemClock.now());
    this.#refreshWorkers();
    this.#keeper.push({ type: "leaving", departure });
  }

  /** Returns the tasks that it is still handing over, or that no worker that stays has. */
  async handovers(): Promise<TaskScheduler["handovers"]> {
    await this.#adoptions.released();
    this.#refreshWorkers();
    const members = this.#mesh?.view.liveness ?? [];
    return this.#successors?.handovers(this.#keeper.scheduler, members, systemClock.now()) ?? [];
  }

  /** Returns this worker's copy of a model that is published in its room, and not withdrawn. */
  async publishedCopy(id: JobId): Promise<JobCopy | undefined> {
    const task = this.#task(id);
    const isOffered = task?.hasInputs && !isClosedTask(task) &&
      this.exchange.publications.some(({ info }) => info.id === id);
    return isOffered ? await this.#store.copy(id) : undefined;
  }

  /** Returns whether a worker on another machine can restart the task of a run. */
  isBackedUp({ run: { is_kept, mandate } }: MandatedSpec): boolean {
    const task = this.#task(mandate.job_id);
    if (task === undefined) return is_kept === true;
    const machineOf = (id: PeerId) => {
      const worker = this.#workers.find(({ peer_id, alive }) => alive && peer_id === id);
      return worker && propertyOf(worker.metadata, "machine");
    };
    const own = machineOf(this.#options.self);
    return keepersOf(task).some((keeper) => (machineOf(keeper) ?? own) !== own);
  }

  /** The owner has downloaded that run's files from this worker. */
  delivered(runId: JobId): void {
    const id = jobOfRunId(runId);
    const recording = this.#arrivals.released([id]).then(async () => {
      const { self } = this.#options;
      const info = this.#task(id)?.info;
      // Any member can run and download a job of their own under this task's ID.
      if (info === undefined || await this.#results.find(runId, info) === undefined) return;
      const runs = this.#task(id)?.record.runs.filter((run) =>
        this.#store.runId(id, run) === runId
      );
      const run = runs?.find((one) => workersWith(one).includes(self)) ??
        runs?.at(-1);
      if (run === undefined) return;
      this.#keeper.push({
        type: "record_update",
        id,
        record: runChange(run, { is_fetched: true }),
      });
    });
    this.#background.begin("Cannot record a download", runId, () => recording);
  }

  /** A download of that run's files has failed. If they are damaged here, this copy counts as lost. */
  verifyResults(runId: JobId): void {
    const id = jobOfRunId(runId);
    const info = this.#task(id)?.info;
    if (info === undefined || this.#verifying.has(runId)) return;
    this.#verifying.add(runId);
    const { signal } = this.#stopped;
    this.#background.begin("Cannot verify a run's results", runId, async () => {
      const damaged = await this.#results.setAsideDamaged(runId, info, signal)
        .finally(() => this.#verifying.delete(runId));
      if (damaged.length === 0) return;
      const text = `The result ${damaged[0]} is damaged, so this worker's copy counts as lost`;
      this.#options.log.write("warning", text, { event: "result_damaged", job_id: runId });
      this.#refreshWorkers();
      this.#keeper.push({ type: "check_copies", ids: [id] });
    });
  }

  /** Cancels the unfinished tasks of members who were removed from the room. */
  cancelRevoked(isRevoked: (owner: PassHolder) => boolean): void {
    const tasks = [...this.tasks].filter(({ info }) => isRevoked(info.owner));
    this.#cancel(tasks);
    // The rest of a partly submitted job will never arrive.
    for (const [jobId, known] of Map.groupBy(tasks, ({ info }) => parentJobId(info.id))) {
      const { id, count = 0 } = known[0]?.info ?? {};
      const job_withdrawn = Math.min(count - known.length, TASKS_MAX);
      if (id === undefined || job_withdrawn <= 0 || this.#isFinished(jobId)) continue;
      this.#keeper.push({ type: "record_update", id, record: { job_withdrawn } });
    }
  }

  /** Aborts all operations. The tasks stay on disk. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#ticking;
    await this.#arrivals.released();
    await this.#keeper.stop();
    await this.#background.done();
    await this.intake.done();
    await this.#sessions.close();
  }

  /** @param store Stores the task's files. Returns `undefined` if there is nothing to keep. */
  #adopt(
    spec: MandatedSpec,
    at_ms: number,
    store: (known: KeptTask | undefined) => Promise<{ hasInputs: boolean } | undefined>,
  ): void {
    const { self, room } = this.#options;
    const { number, mandate: { job_id: id } } = spec.run;
    if (isPublicationId(id)) return;
    const adopting = this.#arrivals.released([id]).then(async () => {
      const header = headerOf(spec, room.roomId, at_ms);
      if (!this.#mayStoreTask(spec) || this.exchange.dependencyRefusal(header.info)) return;
      const stored = await store(this.#task(id));
      const record = mergeRecords(EMPTY_RECORD, runChange({ number, worker: self, at_ms }));
      if (stored !== undefined) this.#storeTask(header, record, stored.hasInputs);
    });
    for (const locks of [this.#arrivals, this.#adoptions]) locks.hold([id], adopting);
    this.#background.begin("Cannot keep the job of a run", id, () => adopting);
  }

  async #load(task: Task): Promise<void> {
    const { id } = task.info;
    const inputs = await this.#findInputs(task);
    this.#index(task);
    this.#keeper.push({ type: "task", task, hasInputs: inputs === "stored" });
    if (inputs === "evicted") this.#keeper.push({ type: "inputs_evicted", id });
    if (inputs === "lost") this.#keeper.push({ type: "inputs_lost", id, reason: DELETED_INPUTS });
  }

  /** Returns the state of a task's inputs on the disk, and finishes an interrupted eviction. */
  async #findInputs(task: Task): Promise<InputState["name"]> {
    const { self, room } = this.#options;
    const { id } = task.info;
    const holder = task.record.holders.find(({ worker }) => worker === self);
    // Tasks from another room are only served: their mandates mean nothing here.
    if (holder?.has === "nothing" || this.#store.header(id)?.room_id !== room.roomId) {
      return "absent";
    }
    const copy = await this.#readCopy(id);
    if (copy === undefined) return isFinished(taskState(task)) ? "absent" : "lost";
    if (!await copy.isEvicted()) return copy.info.is_released === true ? "released" : "stored";
    await copy.evictInputs();
    return "evicted";
  }

  /** A backup from an earlier release names its run. Any other folder is an unfinished upload. */
  async #importOldBackup(id: JobId): Promise<void> {
    const copy = await this.#readCopy(id);
    const record = copy && backupRecord(copy.info);
    if (copy === undefined || record === undefined) return;
    const { is_cancelled, saved_at_ms: at_ms = 0 } = copy.info;
    this.#storeTask(
      headerOf(copy.info.spec, this.#options.room.roomId, at_ms),
      record,
      !is_cancelled,
    );
  }

  async #readCopy(id: JobId): Promise<JobCopy | undefined> {
    try {
      return await outlastHiccup(() => this.#store.copy(id));
    } catch (error) {
      this.#background.warn("Cannot load the files of a task", error, id);
      return undefined;
    }
  }

  async #acceptOffer(
    link: PeerLink,
    offer: Extract<TaskRequest, { type: "task_offer" }>,
  ): Promise<void> {
    const { job_id: id, spec: { run, ...rest }, inputs, has_inputs } = offer;
    const refuse = (reason: string) =>
      void sendToPeer(link, { type: "task_refused", job_id: id, reason });
    const spec = run && { ...rest, run: { ...run, number: 1 } };
    const isPublication = isPublicationId(id);
    const isPassedOn = isPublication && this.#isFromHolder(link, offer.record);
    if (!spec || !isMandated(id, { spec, inputs }, this.#memberCheck(isPassedOn))) {
      return refuse("The job is not signed by a member of the room");
    }
    if (isPublication && !isValidPublication(spec, inputs)) {
      return refuse("The model does not match its ID");
    }
    if (!this.#mayStoreTask(spec)) {
      return refuse("The job ID is in use, or the worker keeps too many tasks");
    }
    const header = headerOf(spec, this.#options.room.roomId, systemClock.wallMs());
    const known = this.#task(id);
    // A name that two people have got at once must spread with both contents, so that everybody sees it.
    const nameRefusal = () =>
      isPublication && !isPassedOn && known === undefined
        ? publicationRefusal(header.info, this.exchange.publications)
        : undefined;
    const refusal = this.exchange.dependencyRefusal(header.info) ?? nameRefusal();
    if (refusal !== undefined) return refuse(refusal);
    const isNeeded = known === undefined ||
      (has_inputs && !known.hasInputs && !isClosedTask(known));
    if (isNeeded) {
      this.storedInputs.renewLimit();
      const isExempt = this.storedInputs.isExempt({ info: header.info, record: offer.record });
      await this.intake.receive(link, offer, spec, known && await this.#readCopy(id), isExempt);
    }
    // The name may have been taken during the upload.
    const lateRefusal = nameRefusal();
    if (lateRefusal !== undefined) {
      await this.#store.discard(id);
      return refuse(lateRefusal);
    }
    const record = isPublication && !isPassedOn ? EMPTY_RECORD : offer.record;
    this.#storeTask(header, record, isNeeded && has_inputs);
    this.#store.flush();
    const fields = { event: "job_kept", job_id: id };
    this.#options.log.write(header.info.count > 1 ? "debug" : "info", "Keeping a job", fields);
    sendToPeer(link, {
      type: "task_held",
      job_id: id,
      record: this.#task(id)?.record ?? offer.record,
    });
  }

  /** Returns whether a worker that the record lists has opened this link. */
  #isFromHolder({ hello }: PeerLink, { holders }: TaskRecord): boolean {
    return holders.some(({ worker }) =>
      hello !== undefined && this.#mesh?.entries.has(worker) && haveOneKey(worker, hello.peer_id)
    );
  }

  /** A published model outlasts its owner's membership, so workers keep copying it. */
  #memberCheck(includesRemoved: boolean): MemberCheck {
    const membership = this.#mesh?.membership;
    if (membership !== undefined && !includesRemoved) return membership;
    return { admits: (_machine, ...signed) => membership?.isSignedByInvite(...signed) ?? false };
  }

  /** @throws {Failure} Unless the client owns the model or the room. */
  #withdrawModel(link: PeerLink, task: Task): void {
    const { id, run_name, owner } = task.info;
    if (link.hello === undefined || this.exchange.access(link.hello, task) === "none") {
      const allowed = `Only ${personOf(owner)} or the room's owner can withdraw ${run_name}`;
      throw new Failure("job_refused", allowed);
    }
    this.#keeper.push({ type: "record_update", id, record: { request: "cancel" } });
    this.#store.flush();
    sendToPeer(link, { type: "copy_done", job_id: id });
  }

  /** Nobody may replace a task, or add one to somebody else's job. */
  #mayStoreTask({ run: { mandate } }: MandatedSpec): boolean {
    const known = this.#store.header(mandate.job_id);
    if (known !== undefined) return known.signature === mandate.signature;
    const [sibling] = this.#jobs.get(parentJobId(mandate.job_id))?.all ?? [];
    const owner = sibling && this.#task(sibling)?.info.owner.client_id;
    return (owner === undefined || haveOneKey(owner, mandate.client_id)) &&
      this.#store.size < KEPT_TASKS_MAX;
  }

  #storeTask(header: TaskHeader, record: TaskRecord, hasInputs: boolean): void {
    this.#store.describe(header);
    const task = { info: this.#task(header.info.id)?.info ?? header.info, record };
    // The scheduler has not seen the room while it was idle.
    this.#refreshWorkers();
    this.#keeper.push({ type: "task", task, hasInputs, isReceived: true });
  }

  /** Takes one step for all tasks, and so one write to the disk. */
  #cancel(tasks: readonly Task[]): void {
    const inputs = tasks.filter((task) => !isFinished(taskState(task)))
      .map((
        { info: { id } },
      ) => ({ type: "record_update", id, record: { request: "cancel" } } as const));
    if (inputs.length > 0) this.#keeper.push({ type: "batch", inputs });
  }

  #onTasksSaved(tasks: readonly Task[]): void {
    const hadTasks = this.hasTasks;
    this.exchange.publish(tasks);
    for (const task of tasks) {
      const jobId = parentJobId(task.info.id);
      const isNewResult = taskState(task) === "succeeded" &&
        !this.#jobs.get(jobId)?.succeeded.has(task.info.id);
      const isNews = isNewResult || !this.#isFinished(jobId);
      this.#index(task);
      if (this.#mesh !== undefined && isNews && this.#hasOnlyFinished(jobId)) {
        this.#options.finished(jobId, this.#isFinished(jobId));
      }
      for (const id of [task.info.id, ...task.info.after]) this.#markFetched(id);
    }
    const isClaimed = tasks.some(({ info }) => this.#store.header(info.id)?.is_claimed);
    if (isClaimed || hadTasks !== this.hasTasks) queueMicrotask(this.#options.changed);
  }

  #index(task: Task): void {
    const { id, count } = task.info;
    const jobId = parentJobId(id);
    const job = this.#jobs.get(jobId) ??
      { all: new Set(), unfinished: new Set(), succeeded: new Set(), size: count, withdrawn: 0 };
    const state = taskState(task);
    const isDone = isFinished(state);
    this.#jobs.set(jobId, job);
    job.all.add(id);
    job.size = Math.min(job.size, task.record.job_size ?? count);
    job.withdrawn = Math.max(job.withdrawn, task.record.job_withdrawn ?? 0);
    if (isDone) job.unfinished.delete(id);
    else job.unfinished.add(id);
    if (state === "succeeded") job.succeeded.add(id);
    else job.succeeded.delete(id);
    if (!isDone && this.#store.header(id)?.is_claimed) this.#claimed.add(id);
    else this.#claimed.delete(id);
  }

  #isFinished(jobId: JobId): boolean {
    const job = this.#jobs.get(jobId);
    return job !== undefined && this.#hasOnlyFinished(jobId) &&
      job.all.size + job.withdrawn >= job.size;
  }

  #hasOnlyFinished(jobId: JobId): boolean {
    return !isPublicationId(jobId) && this.#jobs.get(jobId)?.unfinished.size === 0;
  }

  /** Once the owner has the results from any worker, this worker's copy counts as spare. */
  #markFetched(id: JobId): void {
    const task = this.#task(id);
    if (!task || !fetchedRun(task.record) || this.#marked.has(id)) return;
    if (this.#keeper.scheduler.isAwaited(id)) return;
    this.#marked.add(id);
    this.#background.begin("Cannot record a download", id, async () => {
      for (const run of task.record.runs) {
        const folder = (await this.#results.find(this.#store.runId(id, run), task.info))?.folder;
        if (folder && await folder.fetchedMs() === undefined) await folder.markFetched();
      }
    });
  }

  async #tick(): Promise<void> {
    const { signal } = this.#stopped;
    for (; !signal.aborted; await pause(SECOND_MS, signal)) {
      if (!this.#keeper.scheduler.needsTick(systemClock.now())) continue;
      this.#refreshWorkers();
      this.#keeper.push({ type: "tick" });
    }
  }

  #refreshWorkers(): void {
    if (this.#mesh === undefined) return;
    const { partitioned, hasServer } = this.#mesh.view;
    this.#workers = seenWorkers(this.#mesh);
    // A minority acts too, if it has the server: most of a room may be preempted at once.
    this.#keeper.see(partitioned && !hasServer ? undefined : this.#workers);
    this.#queue?.wake();
  }

  #task(id: JobId): KeptTask | undefined {
    return this.#keeper.scheduler.get(id);
  }

  /** Returns the tasks that it has of a job. */
  tasksOf(jobId: JobId): Task[] {
    return [...this.#jobs.get(jobId)?.all ?? []].flatMap((id) => this.#task(id) ?? []);
  }
}

/** Returns the workers of a room, with those that have died or left. */
export function seenWorkers({ invites, view }: KeeperMesh): (WorkerView & SeenWorker)[] {
  const { self, admin, entries, liveness } = view;
  return [...entries.values()].map((entry) => {
    const life = entry.peer_id === self ? "alive" : liveness.get(entry.peer_id);
    const alive = entry.status !== "left" && (life === "alive" || life === "suspect");
    const seen = { alive, is_admin: entry.peer_id === admin, last_heard_ms: null };
    return { ...entry, ...seen, invite: invites.get(entry.peer_id) };
  });
}

/** A request that a worker's keeper answers. */
export type TaskRequest = Extract<
  CopyFromClient,
  { type: "task_offer" | "task_note" | "copy_wish" }
>;
