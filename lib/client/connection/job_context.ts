/** Holds the connection that all operations on a room's jobs share. */

import type { LinkedOptions } from "../../remote/room/linked_session.ts";
import { LocalKeeper } from "../../keeper/local_keeper.ts";
import { pruneClientFolder } from "../../keeper/retention_pass.ts";
import { clockDoubt } from "../../net/room/server_clock.ts";
import type { ObservedEvent } from "../view/job_event.ts";
import { LocalStore } from "../local/local_store.ts";
import { ProgressPoll } from "../../remote/monitor/progress_poll.ts";

/** The options for joining a room, and the location of the local job records. */
export interface RoomOptions extends LinkedOptions {
  /** The folder of the {@linkcode LocalStore}. */
  readonly jobsFolder: string;
  /**
   * Lists only what every member sees of a job, whichever key and invite have joined the room. No job
   * counts as this person's. A shared dashboard sets this.
   */
  readonly listsAsMember?: boolean;
}

/** An open connection to a room. */
export interface JobContext {
  readonly options: RoomOptions;
  readonly keeper: LocalKeeper;
  readonly store: LocalStore;
  readonly progress: ProgressPoll;
}

/** An operation's progress callback, and a signal that aborts it in addition to the connection's. */
export interface Observer {
  watch(event: ObservedEvent): void;
  readonly signal?: AbortSignal | undefined;
}

/** Joins the room on first use, so that operations on local data need no network. */
export class RoomConnection implements AsyncDisposable {
  readonly options: RoomOptions;
  readonly store: LocalStore;
  readonly progress: ProgressPoll;
  #opening: Promise<JobContext> | undefined;

  constructor(options: RoomOptions) {
    this.options = options;
    this.store = new LocalStore(options.jobsFolder);
    this.progress = new ProgressPoll(options);
  }

  /** Whether the connection is open or opening. */
  get isOpen(): boolean {
    return this.#opening !== undefined;
  }

  /**
   * Joins the room, unless it has already.
   *
   * @throws {Failure} If the room refuses or is unreachable.
   */
  open(): Promise<JobContext> {
    const { options, store, progress } = this;
    return this.#opening ??= LocalKeeper.open(options).then(
      (keeper) => ({ options, store, keeper, progress }),
      (error: unknown) => {
        this.#opening = undefined;
        throw error;
      },
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.progress[Symbol.asyncDispose]();
    const context = await this.#opening?.catch(() => undefined);
    if (context === undefined) return;
    await context.keeper[Symbol.asyncDispose]();
    const { jobsFolder, log, room } = this.options;
    await pruneClientFolder(jobsFolder, { log, checkClock: (nowMs) => clockDoubt(room, nowMs) });
  }
}

/** Returns the signal that aborts an operation. */
export function operationSignal(
  { options }: Pick<JobContext, "options">,
  { signal }: Pick<Observer, "signal">,
): AbortSignal {
  return signal === undefined ? options.signal : AbortSignal.any([options.signal, signal]);
}
