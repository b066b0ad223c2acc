/** Decides which tasks a worker keeps: those that are offered to it, and those of its own runs. */

import type { QuotaRelief } from "../base/disk_shortage.ts";
import type { JobId, PeerId, RoomId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import { ABSENT, present, type ReadResult } from "../base/read_result.ts";
import { expiryMs } from "../files/core/retention.ts";
import type { JobFolder } from "../files/jobs/job_folder.ts";
import type { PeerLink } from "../net/link/peer_link.ts";
import { sendToPeer } from "../net/room/link_sending.ts";
import type { BackgroundTasks } from "../os/background_tasks.ts";
import { systemClock } from "../os/clock.ts";
import { outlastHiccup } from "../os/disk/hiccup.ts";
import { unknownAfter } from "../os/disk/probe.ts";
import { shortageOf } from "../os/disk_space.ts";
import { InvalidJsonFile } from "../os/json_file.ts";
import { ResourceLocks } from "../os/resource_locks.ts";
import { isMandated, type MemberCheck } from "../protocol/job/mandate.ts";
import { isPublicationId } from "../protocol/job/publication.ts";
import { parentJobId, type TaskRecord, TASKS_MAX } from "../protocol/job/task.ts";
import type { CopyFromClient } from "../protocol/link/copy_message.ts";
import { haveOneKey } from "../protocol/name/identity.ts";
import { poolOf } from "../protocol/worker/pool.ts";
import type { JobIndex } from "./core/job_index.ts";
import type { KeptTask } from "./core/task_decision.ts";
import { EMPTY_RECORD, isClosedTask, mergeRecords, runChange } from "./core/task_record.ts";
import type { JobCopy } from "./job_copy.ts";
import type { Keeper } from "./keeper.ts";
import type { KeeperMesh } from "./keeper_mesh.ts";
import type { KeptPublications } from "./kept_publications.ts";
import type { StoredInputs } from "./stored_inputs.ts";
import type { TaskExchange } from "./task_exchange.ts";
import type { TaskIntake } from "./task_intake.ts";
import { headerOf, isValidPublication, type MandatedSpec } from "./task_order.ts";
import type { TaskHeader, TaskStore } from "./task_store.ts";

/** Tasks that one worker remembers. Higher: more memory, and a slower start. */
const KEPT_TASKS_MAX = 5 * TASKS_MAX;

type OfferedTask = Extract<CopyFromClient, { type: "task_offer" }>;

export interface TaskAdmissionParts {
  readonly self: PeerId;
  readonly roomId: RoomId;
  readonly log: Log;
  readonly store: TaskStore;
  readonly keeper: Pick<Keeper, "scheduler" | "push">;
  readonly jobs: JobIndex;
  readonly exchange: Pick<TaskExchange, "dependencyRefusal">;
  readonly intake: TaskIntake;
  readonly storedInputs: StoredInputs;
  readonly publications: KeptPublications;
  /** The locks on tasks whose files are arriving. */
  readonly arrivals: ResourceLocks;
  readonly background: BackgroundTasks;
  readonly relieveQuota: QuotaRelief | undefined;
  /** Returns `undefined` until the worker has entered its room. */
  mesh(): KeeperMesh | undefined;
  /** Shows the room to the scheduler, which does not watch it while it is idle. */
  refreshWorkers(): void;
}

/** The ways in which a task reaches one worker's scheduler. */
export class TaskAdmission {
  readonly #parts: TaskAdmissionParts;
  /** Those of the arrivals that come from this worker's own runs, and so take only a moment. */
  readonly #adoptions = new ResourceLocks();

  constructor(parts: TaskAdmissionParts) {
    this.#parts = parts;
  }

  /**
   * Answers an offer, after any other arrival of the same task.
   *
   * @throws {Error} If the task's files cannot be received or stored.
   */
  async receive(link: PeerLink, offer: OfferedTask): Promise<void> {
    const { arrivals, relieveQuota } = this.#parts;
    const answering = arrivals.released([offer.job_id]).then(() => this.#answerOffer(link, offer));
    arrivals.hold([offer.job_id], answering);
    try {
      await answering;
    } catch (error) {
      if (shortageOf(error) === "quota") await relieveQuota?.(0);
      throw error;
    }
  }

  /** Starts to keep the task of a run that its owner has started here directly. */
  adopt(spec: MandatedSpec, folder: JobFolder): void {
    if (spec.run.is_kept === true) return;
    this.#adopt(spec, systemClock.wallMs(), async (known) => ({
      hasInputs: known?.hasInputs === true || await this.#parts.intake.adopt(spec, folder),
    }));
  }

  /**
   * Writes down that this worker holds the result of a run that another keeper has started here. That
   * keeper may never fetch it, so it counts as the only copy until the task's record shows another.
   */
  adoptResult(
    { spec, folder, startedAtMs }: { spec: MandatedSpec; folder: JobFolder; startedAtMs: number },
  ): void {
    const { self, intake } = this.#parts;
    const { number, mandate: { job_id: id } } = spec.run;
    const own = this.#parts.mesh()?.entries.get(self);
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
      const isStored = known || isOwed && await intake.adoptFinished(spec, folder);
      return isStored ? { hasInputs: false } : undefined;
    });
  }

  /** Resolves when no task of this worker's own runs is being adopted. */
  adopted(): Promise<void> {
    return this.#adoptions.released();
  }

  /** Nobody may replace a task, or add one to somebody else's job. */
  mayStore({ run: { mandate } }: MandatedSpec): boolean {
    const { store, jobs } = this.#parts;
    const known = store.header(mandate.job_id);
    if (known !== undefined) return known.signature === mandate.signature;
    const [sibling] = jobs.taskIds(parentJobId(mandate.job_id));
    const owner = sibling && this.#task(sibling)?.info.owner.client_id;
    return (owner === undefined || haveOneKey(owner, mandate.client_id)) &&
      store.size < KEPT_TASKS_MAX;
  }

  /** Gives a task that has passed its checks to the scheduler. */
  admit(header: TaskHeader, record: TaskRecord, hasInputs: boolean): void {
    const { store, keeper } = this.#parts;
    store.describe(header);
    const task = { info: this.#task(header.info.id)?.info ?? header.info, record };
    this.#parts.refreshWorkers();
    keeper.push({ type: "task", task, hasInputs, isReceived: true });
  }

  /** Returns the files that this worker has of a task. A damaged copy is as good as none. */
  async readCopy(id: JobId): Promise<ReadResult<JobCopy>> {
    const { store, background } = this.#parts;
    try {
      const copy = await outlastHiccup(() => store.copy(id));
      return copy === undefined ? ABSENT : present(copy);
    } catch (error) {
      background.warn("Cannot load the files of a task", error, id);
      return error instanceof InvalidJsonFile ? ABSENT : unknownAfter(error);
    }
  }

  async #answerOffer(link: PeerLink, offer: OfferedTask): Promise<void> {
    const { roomId, log, store, exchange, intake, storedInputs, publications } = this.#parts;
    const { job_id: id, spec: { run, ...rest }, inputs, has_inputs } = offer;
    const refuse = (reason: string) =>
      void sendToPeer(link, { type: "task_refused", job_id: id, reason });
    const spec = run && { ...rest, run: { ...run, number: 1 } };
    const isPublication = isPublicationId(id);
    const isPassedOn = isPublication && publications.isPassedOn(link, offer.record);
    const isPublishing = isPublication && !isPassedOn;
    if (!spec || !isMandated(id, { spec, inputs }, this.#memberCheck(isPassedOn))) {
      return refuse("The job is not signed by a member of the room");
    }
    if (isPublication && !isValidPublication(spec, inputs)) {
      return refuse("The model does not match its ID");
    }
    if (!this.mayStore(spec)) {
      return refuse("The job ID is in use, or the worker keeps too many tasks");
    }
    const header = headerOf(spec, roomId, systemClock.wallMs());
    const known = this.#task(id);
    // A name that two people have got at once must spread with both contents, so that everybody sees it.
    const nameRefusal = () =>
      isPublishing && known === undefined ? publications.refusal(header.info) : undefined;
    const refusal = exchange.dependencyRefusal(header.info) ?? nameRefusal();
    if (refusal !== undefined) return refuse(refusal);
    const isNeeded = known === undefined ||
      (has_inputs && !known.hasInputs && !isClosedTask(known));
    if (isNeeded) {
      storedInputs.renewLimit();
      const isExempt = storedInputs.isExempt({ info: header.info, record: offer.record });
      const earlier = known === undefined ? ABSENT : await this.readCopy(id);
      // Replacing the copy would discard its checkpoints.
      if (earlier.state === "unknown") return refuse(`Cannot read its copy: ${earlier.reason}`);
      const kept = earlier.state === "present" ? earlier.value : undefined;
      await intake.receive(link, offer, spec, kept, isExempt);
    }
    // The name may have been taken during the upload.
    const lateRefusal = nameRefusal();
    if (lateRefusal !== undefined) {
      await store.discard(id);
      return refuse(lateRefusal);
    }
    this.admit(header, isPublishing ? EMPTY_RECORD : offer.record, isNeeded && has_inputs);
    store.flush();
    const fields = { event: "job_kept", job_id: id };
    log.write(header.info.count > 1 ? "debug" : "info", "Keeping a job", fields);
    sendToPeer(link, {
      type: "task_held",
      job_id: id,
      record: this.#task(id)?.record ?? offer.record,
    });
  }

  /** A published model outlasts its owner's membership, so workers keep copying it. */
  #memberCheck(includesRemoved: boolean): MemberCheck {
    const membership = this.#parts.mesh()?.membership;
    if (membership !== undefined && !includesRemoved) return membership;
    return { admits: (_machine, ...signed) => membership?.isSignedByInvite(...signed) ?? false };
  }

  /** @param storeFiles Stores the task's files. Returns `undefined` if there is nothing to keep. */
  #adopt(
    spec: MandatedSpec,
    at_ms: number,
    storeFiles: (known: KeptTask | undefined) => Promise<{ hasInputs: boolean } | undefined>,
  ): void {
    const { self, roomId, exchange, arrivals, background } = this.#parts;
    const { number, mandate: { job_id: id } } = spec.run;
    if (isPublicationId(id)) return;
    const adopting = arrivals.released([id]).then(async () => {
      const header = headerOf(spec, roomId, at_ms);
      if (!this.mayStore(spec) || exchange.dependencyRefusal(header.info)) return;
      const stored = await storeFiles(this.#task(id));
      const record = mergeRecords(EMPTY_RECORD, runChange({ number, worker: self, at_ms }));
      if (stored !== undefined) this.admit(header, record, stored.hasInputs);
    });
    for (const locks of [arrivals, this.#adoptions]) locks.hold([id], adopting);
    background.begin("Cannot keep the job of a run", id, () => adopting);
  }

  #task(id: JobId): KeptTask | undefined {
    return this.#parts.keeper.scheduler.get(id);
  }
}
