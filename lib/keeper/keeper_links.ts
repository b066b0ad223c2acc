/** A client's links to the workers that keep its tasks, over which both sides send their records. */

import type { JobId, PeerId } from "../base/id.ts";
import { LIVENESS_TIMING } from "../net/core/liveness_timing.ts";
import { lineOf } from "../remote/room/own_line.ts";
import { WorkerClient, type WorkerReach } from "../remote/room/worker_client.ts";
import { withinOr } from "../os/deadline.ts";
import { TASKS_MAX } from "../protocol/job/task.ts";
import {
  KNOWN_JOBS_MAX,
  type TaskUpdate,
  taskUpdateMessages,
} from "../protocol/link/task_message.ts";
import type { WorkerList } from "../protocol/worker/query.ts";
import type { Task } from "./core/task_record.ts";

/** What the links report. */
export interface KeeperLinkHandlers {
  onUpdates(worker: PeerId, all: readonly TaskUpdate[]): void;
  lost(worker: PeerId): void;
  /** Returns the batches of which this client has every task. */
  wholeBatches(): JobId[];
}

interface Connection {
  readonly opened: Promise<WorkerClient>;
  /** The tasks that the worker has sent over this link. */
  readonly heard: Set<JobId>;
  /** The jobs whose records were requested. The worker keeps them current, so once is enough. */
  readonly asked: Set<JobId | "all" | "models">;
  /** The settled jobs that the request for all has left out, and that were not requested since. */
  readonly omitted: Set<JobId>;
  link?: WorkerClient;
  isStalled?: boolean;
}

/** Returns what is left to request of `jobs`. */
function unaskedOf(
  jobs: readonly JobId[] | "all" | "models",
  { asked, omitted }: Connection,
  skipped: ReadonlySet<JobId>,
): JobId[] | "all" | "models" {
  if (typeof jobs !== "string") {
    return jobs.filter((id) => asked.has("all") ? omitted.has(id) : !asked.has(id));
  }
  if (!asked.has(jobs)) return jobs;
  return jobs === "all" ? [...omitted.difference(skipped)] : [];
}

/** The links of one session. They end with the signal in `reach`. */
export class KeeperLinks {
  readonly #reach: WorkerReach;
  readonly #handlers: KeeperLinkHandlers;
  readonly #connections = new Map<PeerId, Connection>();
  #queries = 0;

  constructor(reach: WorkerReach, handlers: KeeperLinkHandlers) {
    this.#reach = reach;
    this.#handlers = handlers;
  }

  /** The workers whose link is open, and has not stalled. */
  get heard(): Set<PeerId> {
    const live = [...this.#connections].filter(([, { link, isStalled }]) => link && !isStalled);
    return new Set(live.map(([worker]) => worker));
  }

  /**
   * Sends `tasks` to a worker and asks for its records of `jobs`. Returns the tasks that it has, once
   * what was sent is on its disk. It sends later changes by itself.
   *
   * @param skipped Settled jobs that `all` need not include.
   * @throws {Failure} If the worker cannot be reached.
   */
  async sync(
    worker: PeerId,
    jobs: readonly JobId[] | "all" | "models",
    tasks: readonly Task[] = [],
    skipped: ReadonlySet<JobId> = new Set(),
  ): Promise<ReadonlySet<JobId>> {
    const connection = this.#connections.get(worker) ?? this.#connect(worker);
    const link = await connection.opened;
    this.tell(worker, tasks);
    const { asked, omitted } = connection;
    const unasked = unaskedOf(jobs, connection, skipped);
    const settled = unasked === "all" ? [...skipped].slice(0, TASKS_MAX) : [];
    for (const id of settled) omitted.add(id);
    for (const id of typeof unasked === "string" ? [] : unasked) omitted.delete(id);
    for (const id of typeof unasked === "string" ? [unasked] : unasked) asked.add(id);
    const known = this.#handlers.wholeBatches().slice(-KNOWN_JOBS_MAX);
    // A worker answers in order, so the next query's confirmation covers this one.
    if (settled.length > 0) link.say({ type: "task_query", jobs: "all", known, settled });
    await link.syncTasks(++this.#queries, settled.length > 0 ? [] : unasked, known);
    return connection.heard;
  }

  /** Sends records to a worker, if a link to it is open. */
  tell(worker: PeerId, tasks: readonly Task[]): void {
    const link = this.#connections.get(worker)?.link;
    const updates = tasks.map(({ info: { id }, record }) => ({ id, record }));
    for (const message of taskUpdateMessages(updates)) link?.say(message);
  }

  /** Returns the room as a linked worker sees it, which spares the server; `undefined` if none answers. */
  async list(): Promise<WorkerList | undefined> {
    const link = [...this.#connections.values()].find(({ link }) => link !== undefined)?.link;
    const asking = link?.discover({}).catch(() => undefined);
    const limitMs = lineOf(this.#reach.options.identity).allowedMs(LIVENESS_TIMING.listMs);
    return asking && await withinOr(asking, limitMs, undefined);
  }

  /** Closes the links, after the signal was aborted. */
  async close(): Promise<void> {
    await Promise.all([...this.#connections.values()].map(async ({ opened }) => {
      await (await opened.catch(() => undefined))?.[Symbol.asyncDispose]();
    }));
  }

  #connect(worker: PeerId): Connection {
    const heard = new Set<JobId>();
    const end = () => {
      if (this.#connections.get(worker) === connection) this.#connections.delete(worker);
    };
    const opened = WorkerClient.open(worker, this.#reach, {
      message: (message) => {
        if (message.type !== "task_news") return;
        for (const { id } of message.tasks) heard.add(id);
        this.#handlers.onUpdates(worker, message.tasks);
      },
      stalled: (isStalled) => connection.isStalled = isStalled,
      lost: () => {
        end();
        if (connection.link !== undefined) this.#handlers.lost(worker);
      },
    });
    const connection: Connection = { opened, heard, asked: new Set(), omitted: new Set() };
    opened.then((link) => connection.link = link, end);
    this.#connections.set(worker, connection);
    return connection;
  }
}
