/** Connects a worker's runs and links to its keeper, and serves the copies that other keepers fetch. */

import type { JobId, PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { removeOwnEntries } from "../../files/jobs/own_entries.ts";
import type { Departure } from "../../keeper/core/handover.ts";
import { type KeeperMesh, seenWorkers } from "../../keeper/keeper_mesh.ts";
import { RoomKeeper, type RoomKeeperOptions } from "../../keeper/room_keeper.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import type { TaskListener } from "../../net/room/mesh_peer_handlers.ts";
import { BackgroundTasks } from "../../os/background_tasks.ts";
import { systemClock } from "../../os/clock.ts";
import { pause } from "../../os/pause.ts";
import { isMandated } from "../../protocol/job/mandate.ts";
import type { CopyFromClient } from "../../protocol/link/copy_message.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { JobFromClient } from "../../protocol/link/job_message.ts";
import { type TaskMessage } from "../../protocol/link/task_message.ts";
import type { TransferMessage } from "../../protocol/link/transfer_message.ts";
import { LEAVING_PROPERTIES } from "../../protocol/worker/leaving.ts";
import { declaredProperties } from "../../protocol/worker/property.ts";
import type { Properties } from "../../protocol/worker/worker.ts";
import { CopyRequests } from "./copy_requests.ts";
import { CopySource } from "./copy_source.ts";
import type { JobEffect } from "../core/jobs/job_effect.ts";
import { refusalMessage } from "../core/slot/refusal.ts";
import { GATHERED_FOLDER, gatherFiles } from "./file_gathering.ts";
import type { GuardedRun } from "./guarded_run.ts";
import { GuardedRuns } from "./guarded_runs.ts";
import type { JobService } from "../jobs/job_service.ts";
import { LabWebhook } from "../jobs/lab_webhook.ts";

/** Polling interval for new checkpoints. */
const POLL_MS = SECOND_MS;
/** The maximum length of a list property. */
const CLAIMS_MAX = 64;

export interface FailoverOptions
  extends Omit<RoomKeeperOptions, "finished" | "uploads" | "relieveQuota"> {
  readonly jobService: Pick<JobService, "supersede" | "uploads" | "cleaner">;
  /** The lab's webhook, if this worker posts to it. */
  readonly webhook?: string | undefined;
  /** The installation folder. */
  readonly home: string;
}

export class FailoverService implements TaskListener {
  readonly keeper: RoomKeeper;
  readonly #options: FailoverOptions;
  readonly #tasks: BackgroundTasks;
  readonly #runs: GuardedRuns;
  readonly #source: CopySource;
  readonly #webhook: LabWebhook;
  readonly #requests: CopyRequests;
  readonly #stopped = new AbortController();
  #room: KeeperMesh | undefined;
  #watching = Promise.resolve();

  constructor(options: FailoverOptions) {
    const { jobService } = options;
    const tasks = new BackgroundTasks(options.log);
    const keeper = new RoomKeeper({
      ...options,
      uploads: jobService.uploads,
      relieveQuota: (missingBytes) => jobService.cleaner.relieveQuota(missingBytes),
      finished: (jobId, isWhole) => this.#webhook.announce(jobId, isWhole),
    });
    this.keeper = keeper;
    this.#options = options;
    this.#tasks = tasks;
    this.#webhook = new LabWebhook({
      ...options,
      url: options.webhook === undefined ? undefined : new URL(options.webhook),
      tasksOf: (jobId) => keeper.tasksOf(jobId),
      send: (worker, message) => keeper.exchange.send(worker, message),
    });
    this.#runs = new GuardedRuns({ ...options, clock: systemClock });
    this.#source = new CopySource(this.#runs, options.cache, keeper.publications);
    this.#requests = new CopyRequests({
      source: this.#source,
      keeper,
      tasks,
      gather: (gathering) => {
        const workers = this.#room === undefined ? [] : seenWorkers(this.#room);
        return gatherFiles(options, { ...gathering, workers });
      },
    });
  }

  /**
   * Loads the runs and tasks from before a restart. Call it before their jobs are adopted.
   *
   * @throws {Error} If the worker's folder cannot be read.
   */
  async recover(): Promise<void> {
    await removeOwnEntries(this.#options.folder, GATHERED_FOLDER);
    await this.keeper.recover();
    await this.#runs.load(this.#tasks);
  }

  /** The properties that advertise this worker's runs and tasks to the room. */
  get properties(): Properties {
    const claims = this.#runs.claims.slice(0, CLAIMS_MAX);
    return declaredProperties({
      ...(claims.length > 0 && { runs: claims }),
      ...(this.keeper.hasTasks && { has_tasks: true }),
      ...(this.keeper.isLeaving && LEAVING_PROPERTIES),
      ...(this.#options.webhook && { has_webhook: true }),
    });
  }

  /** Takes part in `room` until {@linkcode FailoverService.stop}. */
  watch(room: KeeperMesh): void {
    this.#room = room;
    this.keeper.enter(room);
    for (const jobId of this.keeper.finishedJobs) this.#webhook.announce(jobId, true);
    // A crash may have come between a run's end and its entry in the journal.
    for (const run of this.#runs.succeeded) this.#holdResult(run);
    this.#watching = this.#watch();
  }

  /** Tracks runs and leases from the job effects. */
  observe(effect: JobEffect): void {
    this.#requests.observe(effect);
    if (!this.#runs.observe(effect)) return;
    // Publish at once: a worker that is being evicted may not reach the next poll.
    this.#options.changed();
    const run = effect.type === "run" ? this.#runs.get(effect.jobId) : undefined;
    if (run !== undefined) this.keeper.admission.adopt(run.spec, run.folder);
    if (effect.type === "note" && effect.event.type === "job_done") {
      this.#holdResult(this.#runs.get(effect.event.job_id));
    }
  }

  /** Starts to hand this worker's tasks and results over, or ends that. */
  leave(departure: Departure | undefined): void {
    this.keeper.leave(departure);
    this.#options.changed();
  }

  /** The owner of a run has downloaded its files. */
  delivered(runId: JobId): void {
    this.keeper.resultUpdates.recordDownload(runId);
    if (this.#runs.delivered(runId)) this.#options.changed();
  }

  /** A download has failed for a reason that may lie in the run's files. */
  undelivered(runId: JobId): void {
    this.keeper.resultUpdates.verify(runId);
  }

  opened(link: PeerLink, hello: Hello): void {
    if (hello.role === "client") return;
    this.keeper.exchange.opened(link, hello);
    this.#webhook.opened(link, hello, () => this.keeper.finishedJobs);
  }

  hear(link: PeerLink, hello: Hello, message: TaskMessage): void {
    if (message.type !== "job_finished" && message.type !== "job_share") {
      this.keeper.exchange.hear(link, hello, message);
    } else if (hello.role !== "client") this.#webhook.hear(message);
  }

  closed(link: PeerLink): void {
    this.keeper.exchange.closed(link);
    this.keeper.intake.leave(link);
    this.#webhook.closed(link);
    this.#source.leave(link);
  }

  /** Handles a client's copy request. */
  onCopyRequest(client: PeerId, link: PeerLink, request: CopyFromClient): void {
    this.#requests.hear(client, link, request);
  }

  /** Intercepts a client's job message. Returns whether to pass it on to the job service. */
  admits(client: PeerId, link: PeerLink, message: JobFromClient | TransferMessage): boolean {
    if ("purpose" in message && message.purpose === "copy") {
      this.#source.hear(client, message);
      this.keeper.intake.hear(link, message);
      return false;
    }
    if (message.type === "job_cancel" && message.is_replaced === true) this.#replace(link, message);
    if (message.type !== "job_reserve" || message.spec.run === undefined) return true;
    if (this.#room && isMandated(message.job_id, message, this.#room.membership)) return true;
    const reason = "The job is not signed by a member of the room";
    sendToPeer(link, refusalMessage(message, { code: "unsuitable", reason }));
    return false;
  }

  /** Aborts the work in progress, and saves the state of the runs. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#requests.stop();
    await this.#watching;
    await this.#tasks.done();
    await this.keeper.stop();
    await this.#webhook.stop();
  }

  #holdResult(run: GuardedRun | undefined): void {
    if (run?.success === undefined) return;
    this.keeper.resultUpdates.correctLoss(run.spec, run.success);
    // The task of a run that its owner has started here was adopted when the run began.
    if (run.spec.run.is_kept === true) this.keeper.admission.adoptResult(run);
  }

  /** The run ends as lost. As cancelled, it would cancel its task at keepers that know no newer run. */
  #replace(link: PeerLink, { job_id, proof }: { job_id: JobId; proof?: string | undefined }): void {
    const run = this.#runs.get(job_id);
    const client = link.hello?.peer_id;
    if (run?.state !== "running" || client === undefined || !run.isOpenTo(client, proof)) return;
    this.#options.log.write("info", "The job has moved to another worker", {
      event: "run_replaced",
      job_id,
    });
    this.#options.jobService.supersede(job_id, "Another run of the job has replaced this one");
  }

  async #watch(): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      await pause(POLL_MS, signal);
      await this.#runs.sync(this.#tasks, this.keeper);
    }
  }
}
