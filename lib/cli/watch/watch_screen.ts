/** Shows a watched room as a live table on a terminal, and otherwise as one line per change. */

import type { PeerId } from "../../base/id.ts";
import { type Clock, msBetween, SECOND_MS } from "../../base/time.ts";
import { BLANK_LIST, roomChanges } from "../../remote/room/room_change.ts";
import type { WatchEvent } from "../../remote/room/room_watch.ts";
import { listWorkers } from "../../mesh/view/directory.ts";
import { namesAmong } from "../../protocol/name/peer_name.ts";
import { fitText, jsonText, paint } from "../../text/terminal_text.ts";
import type { Filters, WorkerList } from "../../protocol/worker/query.ts";
import type { Io } from "../terminal/io.ts";
import { LiveArea } from "../terminal/live_area.ts";
import { workerLines } from "../view/worker_table.ts";
import { type WatchUpdate, watchUpdateJson, watchUpdateLine } from "./watch_display.ts";

/** Number of recent changes shown below the table. */
const RECENT_LINES = 5;
/** Refresh interval without events, to update ages. */
const REFRESH_MS = SECOND_MS;

export interface WatchScreenOptions {
  readonly json: boolean;
  /** Whether the text says which worker is the admin. JSON always does. */
  readonly showsAdmin?: boolean;
  readonly filters: Filters;
  readonly clock: Clock;
  /** The room's name, if it has one. */
  readonly roomName?: string | undefined;
  /** Returns the current, unfiltered worker list. */
  list(): WorkerList;
}

/** Shows the room until {@linkcode WatchScreen.close}. */
export class WatchScreen {
  readonly #io: Io;
  readonly #options: WatchScreenOptions;
  readonly #area: LiveArea | undefined;
  readonly #timer: ReturnType<typeof setInterval>;
  readonly #recentLines: string[] = [];
  #watched: PeerId | undefined;
  #shown: WorkerList = BLANK_LIST;
  /** Duration of the last `list` call. */
  #tookMs = 0;

  constructor(io: Io, options: WatchScreenOptions) {
    this.#io = io;
    this.#options = options;
    if (io.isTerminal && !options.json) {
      this.#area = new LiveArea(io, options.clock, () => this.#lines());
    }
    this.#timer = setInterval(() => this.#refresh(), REFRESH_MS);
  }

  handle(event: WatchEvent): void {
    if (event.type !== "changed") this.#report(event, this.#options.list());
    if (event.type === "watching") this.#watched = event.worker;
    this.#refresh();
  }

  /** Draws the final state and stops refreshing. */
  close(): void {
    clearInterval(this.#timer);
    this.#area?.close();
  }

  #refresh(): void {
    // Until a worker is watched, an empty list does not mean an empty room.
    if (this.#watched === undefined) return this.#area?.update();
    const { clock, filters, list: ask } = this.#options;
    const askedAt = clock.now();
    const list = ask();
    this.#tookMs = msBetween(askedAt, clock.now());
    const changes = roomChanges(this.#shown, list, filters);
    this.#shown = list;
    for (const change of changes) this.#report(change, list);
    this.#area?.update();
  }

  #report(update: WatchUpdate, { workers, stale, stale_ms: staleMs }: WorkerList): void {
    const { clock, json, showsAdmin } = this.#options;
    const at = { wallMs: clock.wallMs(), stale, staleMs };
    if (json) return this.#io.out(jsonText(watchUpdateJson(update, at)));
    if (update.type === "admin_changed" && !showsAdmin) return;
    const line = watchUpdateLine(update, at, namesAmong(workers));
    if (this.#area === undefined) return this.#io.out(line);
    this.#recentLines.push(line);
    if (this.#recentLines.length > RECENT_LINES) this.#recentLines.shift();
  }

  #lines(): string[] {
    const { columns, isColored } = this.#io;
    const recent = this.#recentLines.map((line) =>
      paint(fitText(line, columns - 1), "dim", isColored)
    );
    if (this.#watched === undefined) return recent;
    const workers = listWorkers(this.#shown.workers, this.#options.filters);
    const shown = { ...this.#shown, workers };
    const { roomName } = this.#options;
    const answered = {
      via: "replica",
      worker: this.#watched,
      tookMs: this.#tookMs,
      roomName,
    } as const;
    return [...workerLines(shown, answered, this.#io, this.#options), "", ...recent];
  }
}
