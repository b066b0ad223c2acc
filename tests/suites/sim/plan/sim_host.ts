/**
 * Simulates the process, disk and GPU of a worker, pool or personal computer in the plan
 * simulation.
 */

import type { JobId, PeerId, Sha256 } from "../../../../lib/base/id.ts";
import type { SeenWorker } from "../../../../lib/keeper/core/presence.ts";
import type { Task } from "../../../../lib/keeper/core/task_record.ts";
import { runIdOf } from "../../../../lib/protocol/job/run.ts";
import type { Run, RunOutcome, TaskInfo } from "../../../../lib/protocol/job/task.ts";
import { peerIdSchema } from "../../../../lib/protocol/name/name.ts";
import { LEAVING_PROPERTIES } from "../../../../lib/protocol/worker/leaving.ts";
import type { Needs } from "../../../../lib/protocol/worker/queue_message.ts";
import type { Properties, WorkerView } from "../../../../lib/protocol/worker/worker.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";
import type { Network } from "../network/network.ts";

/** A `seat` is a temporary worker of the pool. A `desktop` is a second computer, without inputs. */
export type Role = "worker" | "pool" | "seat" | "laptop" | "desktop";

/** A run as it really happened. */
export interface SimRun {
  readonly info: TaskInfo;
  readonly number: number;
  readonly host: SimHost;
  /** The digests of the results that it read. */
  readonly origins: readonly Sha256[];
  /** Whether a worker has started it, and not its owner. */
  readonly isKept: boolean;
  end: RunOutcome | undefined;
  /** When its owner downloaded it from its own worker. */
  fetchedAtMs?: number;
}

/** A request in the room's queue. */
export interface SimRequest {
  readonly info: TaskInfo;
  readonly number: number;
  readonly runId: JobId;
  readonly from: SimHost;
  needs: Needs;
  /** The worker that has reserved its GPU for it. */
  grantedBy: SimHost | undefined;
}

/** What a host needs of its room. */
interface Surroundings {
  readonly timeline: Timeline;
  readonly network: Network;
}

/** Returns the ID of a host. All hosts share one key, as a pool and its seats must. */
export function hostId(name: string): PeerId {
  return peerIdSchema.parse(`${name}-${"a".repeat(20)}`);
}

/** Returns the ID under which a run is queued and listed. */
export function simRunId({ id }: TaskInfo, number: number): JobId {
  return runIdOf({ job_id: id, signature: "secret" }, number);
}

export class SimHost {
  readonly id: PeerId;
  readonly journal = new Map<JobId, Task>();
  readonly inputs = new Set<JobId>();
  /** The runs whose log and results its keeper has stored. */
  readonly copies = new Set<SimRun>();
  /** The runs that it has executed. */
  readonly runs: SimRun[] = [];
  /** On a personal computer: the tasks that have a staging folder, and those whose results are saved. */
  readonly staged = new Set<JobId>();
  readonly saved = new Set<JobId>();
  /** Whether it forgets a closed task as some builds up to 0.2.0 do, whatever its laptop has heard. */
  forgetsEarly = false;
  state: "off" | "on" | "paused" | "lost" = "off";
  /** Whether its machine has lost power, and so refuses no connection. */
  isDark = false;
  isFull = false;
  /** Whether the share with its tasks' inputs is unmounted. */
  isShareAway = false;
  /** Tasks whose inputs have changed here. Its keeper notices when it next reads them. */
  readonly spoiled = new Set<JobId>();
  /** Tasks whose inputs it has evicted under a quota. */
  readonly evicted = new Set<JobId>();

  /** When it last started or resumed, or could have got over a change of the network. */
  steadySince: SimTime = 0;
  /** When it last started, or resumed from a long pause. */
  returnedAt: SimTime = 0;
  /** When it last fell silent, or one of its links broke. */
  unlinkedAt: SimTime = 0;
  readonly #around: Surroundings;
  readonly #deferred: (() => void)[] = [];
  #incarnation = 0;
  #isLeaving = false;
  #work: SimRun | SimRequest | undefined;
  #entry: (WorkerView & SeenWorker) | undefined;

  constructor(
    readonly name: string,
    readonly role: Role,
    readonly traits: { machine: string; person?: string; properties?: Properties },
    around: Surroundings,
  ) {
    this.id = hostId(name);
    this.#around = around;
  }

  get isClient(): boolean {
    return this.role === "laptop" || this.role === "desktop";
  }

  /** Counts its processes. */
  get incarnation(): number {
    return this.#incarnation;
  }

  get hasGpu(): boolean {
    return this.role === "worker" || this.role === "seat";
  }

  /** The run or reservation that holds its GPU. */
  get work(): SimRun | SimRequest | undefined {
    return this.#work;
  }

  set work(work: SimRun | SimRequest | undefined) {
    this.#work = work;
    this.#entry = undefined;
  }

  /** Whether its process takes no more runs, and is about to exit. */
  get isLeaving(): boolean {
    return this.#isLeaving;
  }

  set isLeaving(isLeaving: boolean) {
    this.#isLeaving = isLeaving;
    this.#entry = undefined;
  }

  /** Its entry in the room state. The object is replaced when the entry changes. */
  get entry(): WorkerView & SeenWorker {
    const work = this.#work;
    const idle = this.hasGpu && !this.#isLeaving ? "available" : "maintenance";
    return this.#entry ??= {
      peer_id: this.id,
      incarnation: this.#incarnation,
      alive: true,
      is_admin: false,
      last_heard_ms: 0,
      invite: null,
      status: work === undefined ? idle : "host" in work ? "busy" : "reserved",
      current_job: work === undefined
        ? null
        : { job_id: simRunId(work.info, work.number), ...work.info.owner },
      metadata: {
        tags: [],
        properties: {
          machine: this.traits.machine,
          ...this.traits.properties,
          ...(this.#isLeaving && LEAVING_PROPERTIES),
        },
      },
    };
  }

  /** Returns whether packets pass between two running hosts. Only the world and the referee know. */
  reaches(other: SimHost): boolean {
    if (this.state !== "on" || other.state !== "on") return false;
    if (this === other) return true;
    return this.#around.network.passesBothWays(this.name, other.name);
  }

  /** Returns its run of a task with that number. */
  runOf(task: JobId, { number }: Pick<Run, "number">): SimRun | undefined {
    return this.runs.find((run) => run.info.id === task && run.number === number);
  }

  /** Schedules `action` in its process. A crash cancels it, and a pause delays it. */
  after(delayMs: number, action: () => void): void {
    const incarnation = this.#incarnation;
    const call = () => {
      if (incarnation !== this.#incarnation) return;
      if (this.state === "on") action();
      else if (this.state === "paused") this.#deferred.push(call);
    };
    this.#around.timeline.after(delayMs, call);
  }

  /** Returns the same machine after a reinstallation: it has its old ID, and an empty disk. */
  reinstalled(): SimHost {
    const host = new SimHost(this.name, this.role, this.traits, this.#around);
    host.#incarnation = this.#incarnation;
    host.forgetsEarly = this.forgetsEarly;
    return host;
  }

  /** Starts a new process. */
  boot(): void {
    this.state = "on";
    this.isDark = false;
    this.#incarnation++;
    this.isLeaving = false;
    this.#deferred.length = 0;
    this.steadySince = this.returnedAt = this.#around.timeline.now;
  }

  /** Continues a paused process. */
  resume(): void {
    this.state = "on";
    this.steadySince = this.#around.timeline.now;
    for (const call of this.#deferred.splice(0)) call();
  }
}
