/**
 * A worker's part in moving jobs: it guards its own runs, serves their copies, keeps copies of others', and
 * tells the room. Decisions are made in `lib/job/failover`.
 */

import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { KeeperCandidate } from "../../job/failover/keeper_choice.ts";
import { refusalMessage } from "../../job/slot/refusal.ts";
import type { JobEffect } from "../../job/worker/job_effect.ts";
import { isMandated } from "../../protocol/job/mandate.ts";
import type { CopyFromClient } from "../../protocol/link/copy_message.ts";
import type { JobFromClient } from "../../protocol/link/job_message.ts";
import type { TransferMessage } from "../../protocol/link/transfer_message.ts";
import type { PeerLink } from "../../rtc/peer_link.ts";
import { tellPeer } from "../network/link_speech.ts";
import type { MeshPeer } from "../network/mesh_peer.ts";
import { BackgroundTasks } from "../system/background_tasks.ts";
import { systemClock } from "../system/clock.ts";
import { pause } from "../system/pause.ts";
import type { CopyClient, CopyHost, CopyKeeper } from "./copy_client.ts";
import { CopyRequests } from "./copy_requests.ts";
import { CopySource } from "./copy_source.ts";
import { GuardedRuns } from "./guarded_runs.ts";
import type { JobService } from "../jobs/job_service.ts";
import type { PassHolder } from "../../protocol/member/removal.ts";

/** Between two looks at the room and at new checkpoints. */
const LOOK_EVERY_MS = SECOND_MS;
/** As many as a property can list. */
const CLAIMS_MAX = 64;
const NO_KEEPER =
  "The job has no backup worker. A backup needs a second worker, invited under the same name " +
  "as this worker or the job's owner.";

/** What the service works with. */
export interface FailoverOptions extends CopyHost {
  readonly copyClient: CopyClient;
  readonly jobService: Pick<JobService, "supersede">;
  /** The claims have changed. */
  changed(): void;
}

type Room = Pick<MeshPeer, "view" | "entries" | "membership" | "invites">;

/** The failover service of one worker. */
export class FailoverService {
  readonly #options: FailoverOptions;
  readonly #tasks: BackgroundTasks;
  readonly #runs: GuardedRuns;
  readonly #source: CopySource;
  readonly #keeper: CopyKeeper;
  readonly #requests: CopyRequests;
  readonly #stopped = new AbortController();
  #room: Room | undefined;
  #watching = Promise.resolve();
  #claims: readonly string[] = [];

  private constructor(options: FailoverOptions, keeper: CopyKeeper) {
    const tasks = new BackgroundTasks(options.log);
    this.#options = options;
    this.#tasks = tasks;
    this.#keeper = keeper;
    this.#runs = new GuardedRuns({ ...options, clock: systemClock });
    this.#source = new CopySource(this.#runs, options.cache);
    this.#requests = new CopyRequests({
      source: this.#source,
      keeper,
      tasks,
      gather: (gathering) =>
        options.copyClient.gatherFiles(options, { ...gathering, workers: this.#see().workers }),
    });
  }

  /**
   * Takes up the runs and copies of earlier lives. To be called before their jobs are taken up.
   *
   * @throws {Error} Where the worker's folder cannot be read.
   */
  static async open(options: FailoverOptions): Promise<FailoverService> {
    const service = new FailoverService(options, await options.copyClient.openKeeper(options));
    await service.#runs.load(service.#tasks);
    service.#publish();
    return service;
  }

  /** What the room is to be told of this worker's runs and copies. */
  get claims(): readonly string[] {
    return this.#claims;
  }

  /** Watches `room` until {@linkcode FailoverService.stop}. */
  watch(room: Room): void {
    this.#room = room;
    this.#watching = this.#watch(room);
  }

  /** Takes in what the worker does about its jobs. */
  observe(effect: JobEffect): void {
    this.#requests.observe(effect);
    // At once: a worker that is taken away has no next second.
    if (this.#runs.observe(effect)) this.#publish();
  }

  /** A client asks for something about copies. */
  hear(client: PeerId, link: PeerLink, request: CopyFromClient): void {
    this.#requests.hear(client, link, request);
  }

  /** Looks at what a client says about a job. Gives whether the worker's jobs are to hear it. */
  lets(client: PeerId, link: PeerLink, message: JobFromClient | TransferMessage): boolean {
    if ("purpose" in message && message.purpose === "copy") {
      this.#source.hear(client, message);
      return false;
    }
    if (message.type === "job_reserve" && message.spec.run !== undefined) {
      if (this.#room && isMandated(message.job_id, message, this.#room.membership)) return true;
      const reason = "The job is not signed by a member of the room";
      tellPeer(link, refusalMessage(message, { code: "unsuitable", reason }));
      return false;
    }
    if (message.type !== "job_fetch" && message.type !== "transfer_done") return true;
    const { job_id } = message;
    if (message.type === "transfer_done") this.#keeper.delivered(client, job_id);
    const run = this.#runs.get(job_id);
    if (run?.isOwner(client) !== true) return true;
    if (message.type === "transfer_done") this.#runs.delivered(run);
    this.#step();
    const { state, run: { number } } = run.guard.memory;
    if (message.type !== "job_fetch" || state !== "moved") return true;
    const reason = `Run ${number} of the job has replaced this one`;
    tellPeer(link, { type: "transfer_failed", job_id, purpose: "results", reason });
    return false;
  }

  /** A client's link is over. */
  leave(link: PeerLink): void {
    this.#source.leave(link);
  }

  /** Drops the copies of those who have been put out of the room. */
  putOut(isOut: (owner: PassHolder) => boolean): void {
    this.#keeper.putOut(isOut);
  }

  /** Ends what is underway, and writes down how the runs stand. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#requests.stop();
    await this.#watching;
    await this.#keeper.stop();
    await this.#tasks.done();
  }

  async #watch(room: Room): Promise<void> {
    const { signal } = this.#stopped;
    let seen: Room["entries"] | undefined;
    while (!signal.aborted) {
      await pause(LOOK_EVERY_MS, signal);
      // In a room where nothing changes and nothing runs there is nothing to decide.
      const isQuiet = seen === room.entries && this.#keeper.isIdle &&
        this.#runs.all.every(({ guard }) => ["closed", "moved"].includes(guard.memory.state));
      seen = room.entries;
      if (!isQuiet) this.#step();
      await this.#runs.sync(this.#tasks);
    }
  }

  #step(): void {
    if (this.#stopped.signal.aborted) return;
    const { workers, isCutOff } = this.#see();
    for (const run of this.#runs.all) {
      const { memory: { state: before }, lacksKeeper } = run.guard;
      const reason = run.guard.step(workers, this.#source.isCopying(run), systemClock.now());
      if (reason !== undefined) this.#options.jobService.supersede(run.folder.jobId, reason);
      if (run.guard.lacksKeeper && !lacksKeeper) {
        this.#options.log.write("info", NO_KEEPER, {
          event: "no_keeper",
          job_id: run.folder.jobId,
        });
      }
      if (before === "moved" || run.guard.memory.state !== "moved") continue;
      const fields = { event: "run_replaced", job_id: run.folder.jobId };
      this.#options.log.write("info", "The job has moved to another worker", fields);
    }
    this.#keeper.step(isCutOff ? undefined : workers);
    this.#publish();
  }

  #see(): { workers: KeeperCandidate[]; isCutOff: boolean } {
    if (this.#room === undefined) return { workers: [], isCutOff: true };
    const { self, entries, liveness, partitioned, hasServer } = this.#room.view;
    const { invites } = this.#room;
    const workers = [...entries.values()].map((entry) => {
      const life = entry.peer_id === self ? "alive" : liveness.get(entry.peer_id);
      const alive = entry.status !== "left" && (life === "alive" || life === "suspect");
      return { ...entry, alive, invite: invites.get(entry.peer_id) };
    });
    // A minority acts too, if it has the server: most of a room may be preempted at once.
    return { workers, isCutOff: partitioned && !hasServer };
  }

  #publish(): void {
    const claims = [...this.#runs.claims, ...this.#keeper.claims].slice(0, CLAIMS_MAX);
    if (claims.join() === this.#claims.join()) return;
    this.#claims = claims;
    this.#options.changed();
  }
}
