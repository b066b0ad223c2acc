/** Redraws the last lines of a terminal in place, at a limited rate. */

import { addMs, type Clock, FAR_PAST, type Instant, msBetween } from "../../base/time.ts";
import type { Io } from "./io.ts";

/** Minimum time between redraws, so that a slow terminal does not block the command. */
const DRAW_INTERVAL_MS = 80;

/** A redrawable area at the bottom of a terminal. */
export class LiveArea {
  readonly #io: Pick<Io, "draw" | "rows">;
  readonly #clock: Pick<Clock, "now">;
  readonly #lines: () => readonly string[];
  /** Permanent lines to print above the area at the next redraw. */
  #above: string[] = [];
  #drawnLines = 0;
  #drawnAt: Instant = FAR_PAST;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** @param lines Called at each redraw. No line may be wider than the terminal. */
  constructor(
    io: Pick<Io, "draw" | "rows">,
    clock: Pick<Clock, "now">,
    lines: () => readonly string[],
  ) {
    this.#io = io;
    this.#clock = clock;
    this.#lines = lines;
  }

  /** Redraws now, or as soon as the rate limit allows. */
  update(): void {
    const waitMs = msBetween(this.#clock.now(), addMs(this.#drawnAt, DRAW_INTERVAL_MS));
    if (waitMs <= 0) this.#draw();
    else this.#timer ??= setTimeout(() => this.#draw(), waitMs);
  }

  /** Prints a permanent line above the area. */
  print(line: string): void {
    this.#above.push(line);
    this.update();
  }

  /** Draws the final state. Call it before printing anything else. */
  close(): void {
    this.#draw();
  }

  #draw(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const lines = this.#lines().slice(0, this.#io.rows - 1);
    const back = this.#drawnLines === 0 ? "" : `\u001b[${this.#drawnLines}A`;
    const body = [...this.#above, ...lines].map((line) => `${line}\u001b[K\n`).join("");
    this.#above = [];
    this.#io.draw(`${back}\r${body}\u001b[J`);
    this.#drawnLines = lines.length;
    this.#drawnAt = this.#clock.now();
  }
}
