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
import type { Properties } from "../../../../lib/protocol/worker/worker.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";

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
  /**
   * Hosts reach those on the same side of a partition. Side 0 has the server, and a negative side
   * is isolated.
   */
  side = 0;
  isFull = false;
  /** Whether the share with its tasks' inputs is unmounted. */
  isShareAway = false;
  /** Tasks whose inputs have changed here. Its keeper notices when it next reads them. */
  readonly spoiled = new Set<JobId>();
  /** Tasks whose inputs it has evicted under a quota. */
  readonly evicted = new Set<JobId>();

  /** When it last started, resumed or changed sides. */
  steadySince: SimTime = 0;
  /** When it last started, or resumed from a long pause. */
  returnedAt: SimTime = 0;
  /** When one of its links last broke. */
  unlinkedAt: SimTime = 0;
  readonly #timeline: Timeline;
  readonly #deferred: (() => void)[] = [];
  #incarnation = 0;
  #isLeaving = false;
  #work: SimRun | SimRequest | undefined;
  #entry: SeenWorker | undefined;

  constructor(
    readonly name: string,
    readonly role: Role,
    readonly traits: { machine: string; person?: string; properties?: Properties },
    timeline: Timeline,
  ) {
    this.id = hostId(name);
    this.#timeline = timeline;
  }

  get isClient(): boolean {
    return this.role === "laptop" || this.role === "desktop";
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
  get entry(): SeenWorker {
    const work = this.#work;
    const idle = this.hasGpu && !this.#isLeaving ? "available" : "maintenance";
    return this.#entry ??= {
      peer_id: this.id,
      incarnation: this.#incarnation,
      alive: true,
      invite: null,
      status: work === undefined ? idle : "host" in work ? "busy" : "reserved",
      current_job: work === undefined
        ? null
        : { job_id: simRunId(work.info, work.number), ...work.info.owner },
      metadata: {
        tags: [],
        properties: {
          capabilities: ["tasks", "models", "copy_checks"],
          machine: this.traits.machine,
          ...this.traits.properties,
          ...(this.#isLeaving && LEAVING_PROPERTIES),
        },
      },
    };
  }

  /** Returns whether the two hosts can currently communicate. */
  reaches(other: SimHost): boolean {
    if (this.state !== "on" || other.state !== "on") return false;
    if (this === other) return true;
    return this.side === other.side && (this.isClient ? this.side === 0 : this.side >= 0);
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
    this.#timeline.after(delayMs, call);
  }

  /** Returns the same machine after a reinstallation: it has its old ID, and an empty disk. */
  reinstalled(): SimHost {
    const host = new SimHost(this.name, this.role, this.traits, this.#timeline);
    host.#incarnation = this.#incarnation;
    host.forgetsEarly = this.forgetsEarly;
    return host;
  }

  /** Starts a new process. */
  boot(): void {
    this.state = "on";
    this.#incarnation++;
    this.isLeaving = false;
    this.#deferred.length = 0;
    this.steadySince = this.returnedAt = this.#timeline.now;
  }

  /** Continues a paused process. */
  resume(): void {
    this.state = "on";
    this.steadySince = this.#timeline.now;
    for (const call of this.#deferred.splice(0)) call();
  }
}
