/** Redraws the last lines of a terminal in place, at a limited rate. */

import { addMs, type Clock, FAR_PAST, type Instant, msBetween } from "../../base/time.ts";
import type { Io } from "./io.ts";
import type { YieldingArea } from "./shared_screen.ts";

/** Minimum time between redraws, so that a slow terminal does not block the command. */
const DRAW_INTERVAL_MS = 80;

type AreaIo = Pick<Io, "draw" | "rows" | "sharedScreen">;

/** A redrawable area at the bottom of a terminal. Other output goes above it, until it is closed. */
export class LiveArea implements YieldingArea {
  readonly #io: AreaIo;
  readonly #clock: Pick<Clock, "now">;
  readonly #lines: () => readonly string[];
  /** Permanent lines to print above the area at the next redraw. */
  #above: string[] = [];
  #drawnLines = 0;
  #drawnAt: Instant = FAR_PAST;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** @param lines Called at each redraw. No line may be wider than the terminal. */
  constructor(
    io: AreaIo,
    clock: Pick<Clock, "now">,
    lines: () => readonly string[],
  ) {
    this.#io = io;
    this.#clock = clock;
    this.#lines = lines;
    io.sharedScreen?.add(this);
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

  stepAside(print: () => void): void {
    this.#replaceWith([]);
    print();
    this.update();
  }

  /** Draws the final state. Later output goes below it. */
  close(): void {
    this.#io.sharedScreen?.remove(this);
    this.#draw();
  }

  #draw(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#replaceWith(this.#lines().slice(0, this.#io.rows - 1));
    this.#drawnAt = this.#clock.now();
  }

  #replaceWith(lines: readonly string[]): void {
    const back = this.#drawnLines === 0 ? "" : `\u001b[${this.#drawnLines}A`;
    const body = [...this.#above, ...lines].map((line) => `${line}\u001b[K\n`).join("");
    this.#above = [];
    this.#io.draw(`${back}\r${body}\u001b[J`);
    this.#drawnLines = lines.length;
  }
}
