/** Draws `top` in full-screen mode and handles its quit key. */

import {
  addMs,
  type Clock,
  FAR_PAST,
  type Instant,
  msBetween,
  SECOND_MS,
} from "../../base/time.ts";
import type { Io } from "../terminal/io.ts";
import type { TerminalHold } from "../terminal/terminal_hold.ts";
import { topLines } from "./top_display.ts";
import type { TopView } from "./top_view.ts";

/** Minimum time between redraws, so that a slow terminal does not block the command. */
const DRAW_INTERVAL_MS = 200;
/** Redraw interval without events, to update ages and follow window resizes. */
const DRAW_EVERY_MS = SECOND_MS;
/** `q`, and Ctrl-C on systems where it does not raise a signal. */
const QUIT_KEYS = ["q", "Q", "\u0003"] as const;

/** The view to draw, and the callbacks that end it. */
export interface TopScreenOptions {
  readonly clock: Pick<Clock, "now">;
  view(): TopView;
  /** Called when the user quits. */
  onQuit(): void;
  /** Called if the keyboard can no longer be read. */
  failed(error: unknown): void;
}

/** Holds the terminal from construction until {@linkcode TopScreen.close}. */
export class TopScreen {
  readonly #io: Io;
  readonly #options: TopScreenOptions;
  readonly #hold: TerminalHold;
  readonly #interval: ReturnType<typeof setInterval>;
  #pendingDraw: ReturnType<typeof setTimeout> | undefined;
  #drawnAt: Instant = FAR_PAST;
  #drawn = "";

  constructor(io: Io, options: TopScreenOptions) {
    this.#io = io;
    this.#options = options;
    this.#hold = io.holdTerminal({
      key: (text) => {
        if (QUIT_KEYS.some((key) => text.includes(key))) options.onQuit();
      },
      failed: (error) => options.failed(error),
    });
    this.#interval = setInterval(() => this.#draw(), DRAW_EVERY_MS);
    this.update();
  }

  /** Redraws now, or as soon as the rate limit allows. */
  update(): void {
    const waitMs = msBetween(this.#options.clock.now(), addMs(this.#drawnAt, DRAW_INTERVAL_MS));
    if (waitMs <= 0) this.#draw();
    else this.#pendingDraw ??= setTimeout(() => this.#draw(), waitMs);
  }

  /** Restores the terminal. Idempotent. */
  close(): void {
    clearInterval(this.#interval);
    clearTimeout(this.#pendingDraw);
    this.#hold.release();
  }

  #draw(): void {
    clearTimeout(this.#pendingDraw);
    this.#pendingDraw = undefined;
    this.#drawnAt = this.#options.clock.now();
    const { columns, rows, isColored } = this.#io;
    // Leave the last line empty: some terminals scroll when its last column is written.
    const lines = topLines(this.#options.view(), { columns, rows: rows - 1, isColored });
    const text = `\u001b[H${lines.map((line) => `${line}\u001b[K\r\n`).join("")}\u001b[J`;
    const page = `${columns}x${rows} ${text}`;
    if (page === this.#drawn) return;
    this.#drawn = page;
    this.#io.draw(text);
  }
}
