/** Watches a room for `top`, and shows it live or once, as text or JSON. */

import { Room } from "../../api/room.ts";
import type { RoomOptions } from "../../client/connection/job_context.ts";
import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { linkRates, type LinkSample } from "../../remote/room/link_rates.ts";
import { LinkedSession } from "../../remote/room/linked_session.ts";
import { RoomWatch, type WatchEvent } from "../../remote/room/room_watch.ts";
import { systemClock } from "../../os/clock.ts";
import { withinOr } from "../../os/deadline.ts";
import { pause } from "../../os/pause.ts";
import { jsonText } from "../../text/terminal_text.ts";
import { givenName } from "../../protocol/job/shared_name.ts";
import { jobsOf } from "../../protocol/worker/slots.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { abortOnBrokenPipe } from "../terminal/reader.ts";
import { topLines } from "./top_display.ts";
import { TopScreen } from "./top_screen.ts";
import { topChangeKey, topJson, type TopProgress, type TopView } from "./top_view.ts";

/** The output mode: full screen, printed once, or JSON on each change or once. */
export type TopMode = "screen" | "page_once" | "json" | "json_once";

/** How long a one-off view waits for link measurements before it prints without them. */
const FIRST_LINKS_MS = 2 * SECOND_MS;
/** Interval between reads of the jobs' progress. Higher: epoch counts lag. */
const PROGRESS_EVERY_MS = SECOND_MS;

/**
 * Shows the room and returns the exit code. A live view runs until the user quits or
 * `options.signal` is aborted, and exits with 0 after Ctrl-C.
 *
 * @throws {Failure} If the server is unreachable or denies access, or a one-off view finds no
 *   worker to watch.
 * @throws {Deno.errors.BrokenPipe} If the output is closed.
 * @throws Any error from reading the keyboard.
 */
export async function showTop(mode: TopMode, options: RoomOptions, io: Io): Promise<number> {
  await using linked = await LinkedSession.open(options);
  const over = new AbortController();
  const signal = AbortSignal.any([options.signal, over.signal]);
  await using jobs = new Room({ ...options, signal });
  const room = new TopRoom(linked, jobs);
  const guarded = abortOnBrokenPipe(io, over);
  try {
    switch (mode) {
      case "screen":
        await showLive(room, guarded, over);
        break;
      case "json":
        await printChanges(room, guarded);
        break;
      case "page_once":
      case "json_once": {
        await room.ready(signal);
        const view = room.view();
        const page = { columns: io.columns, rows: Infinity, isColored: io.isColored };
        if (mode === "json_once") guarded.out(jsonText(topJson(view)));
        else for (const line of topLines(view, page)) guarded.out(line);
        break;
      }
      default:
        mode satisfies never;
    }
  } finally {
    over.abort("left");
    await room.over;
  }
  if (over.signal.reason instanceof Error) throw over.signal.reason;
  return options.signal.reason === "SIGTERM" ? EXIT.terminated : EXIT.ok;
}

async function showLive(room: TopRoom, io: Io, over: AbortController): Promise<void> {
  const screen = new TopScreen(io, {
    clock: systemClock,
    view: () => room.view(),
    onQuit: () => over.abort("left"),
    failed: (error) => over.abort(error),
  });
  room.changed = () => screen.update();
  try {
    await room.over;
  } finally {
    screen.close();
  }
}

async function printChanges(room: TopRoom, io: Io): Promise<void> {
  let lastKey = "";
  room.changed = () => {
    const view = room.view();
    const key = topChangeKey(view);
    if (key === lastKey) return;
    lastKey = key;
    io.out(jsonText({ time: new Date(systemClock.wallMs()).toISOString(), ...topJson(view) }));
  };
  await room.over;
}

/** A watched room, with its link measurements and job progress. */
class TopRoom {
  /** Called when the view may have changed. */
  changed: () => void = () => {};
  readonly #session: LinkedSession["session"];
  readonly #watch: RoomWatch;
  readonly #room: Room;
  readonly #over: Promise<void>;
  /** Resolves once a worker is watched, or with the reason why none can be. */
  readonly #watched = Promise.withResolvers<Failure | undefined>();
  readonly #measured = Promise.withResolvers<void>();
  #fault: string | undefined;
  #before: LinkSample | undefined;
  #now: LinkSample | undefined;
  #jobs: Pick<TopView, "progress" | "reported"> = { progress: new Map(), reported: new Map() };

  constructor(linked: LinkedSession, room: Room) {
    const { options } = room;
    this.#room = room;
    this.#session = linked.session;
    this.#watch = new RoomWatch(linked.session, linked.backend, {
      ...options,
      hear: (event) => this.#onEvent(event),
      measured: (measure) => this.#measure(measure),
    });
    this.#over = this.#run(options.signal);
  }

  /** Resolves after the signal is aborted and the watch is closed. */
  get over(): Promise<void> {
    return this.#over;
  }

  /** Returns the current snapshot. */
  view(): TopView {
    const links = this.#now === undefined ? [] : linkRates(this.#before, this.#now);
    return {
      roomName: this.#session.roomName,
      serverVersion: this.#session.serverVersion,
      list: this.#watch.list({}),
      watched: this.#watch.worker,
      trouble: this.#fault,
      links: this.#fault === undefined ? links : [],
      ...this.#jobs,
    };
  }

  /**
   * Waits for the first snapshot, and briefly for its link measurements.
   *
   * @throws {Failure} If no worker can be watched.
   */
  async ready(signal: AbortSignal): Promise<void> {
    const failure = await Promise.race([this.#watched.promise, this.#over]);
    if (failure instanceof Failure) throw failure;
    signal.throwIfAborted();
    await Promise.all([
      withinOr(Promise.race([this.#measured.promise, this.#over]), FIRST_LINKS_MS, undefined),
      this.#readProgress(),
    ]);
    signal.throwIfAborted();
  }

  #onEvent(event: WatchEvent): void {
    switch (event.type) {
      case "watching":
        this.#fault = undefined;
        this.#watched.resolve(undefined);
        break;
      case "waiting":
        this.#fault = event.reason;
        this.#watched.resolve(new Failure("no_worker", event.reason));
        break;
      case "lost":
        this.#fault = event.reason;
        break;
      case "changed":
        break;
      default:
        return event satisfies never;
    }
    this.changed();
  }

  #measure(measure: LinkSample): void {
    this.#before = this.#now;
    this.#now = measure;
    this.#measured.resolve();
    this.changed();
  }

  async #run(signal: AbortSignal): Promise<void> {
    try {
      while (!signal.aborted) {
        await this.#readProgress();
        this.changed();
        await pause(PROGRESS_EVERY_MS, signal);
      }
    } finally {
      await this.#watch.close();
    }
  }

  /** Reads the progress of the workers' current jobs. Only those submitted here have a record. */
  async #readProgress(): Promise<void> {
    const runs = this.#watch.list({}).workers.flatMap((worker) =>
      jobsOf(worker).map(({ job_id }) => ({ runId: job_id, worker: worker.peer_id }))
    );
    const summaries = await this.#room.runProgress(runs);
    const progress = new Map<JobId, TopProgress>();
    const reported = new Map<JobId, TopProgress>();
    for (const { runId } of runs) {
      const record = await this.#room.local.run(runId);
      const summary = summaries.get(runId);
      if (record !== undefined) {
        const { run_name: runName, heard: { epochs, last_loss: lastLoss } } = record;
        progress.set(runId, { runName, epochs, lastLoss });
      }
      if (summary === undefined) continue;
      const known = this.#jobs.reported.get(runId);
      reported.set(runId, {
        runName: known ? known.runName : await this.#room.local.title(runId) ?? givenName(summary),
        epochs: summary.curve.at(-1)?.epoch ?? 0,
        lastLoss: summary.curve.findLast(({ train }) => train !== null)?.train ?? null,
        phase: summary.current,
      });
    }
    this.#jobs = { progress, reported };
  }
}
