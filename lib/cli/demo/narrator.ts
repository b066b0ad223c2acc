/** Prints the demo's numbered steps with the elapsed time. */

import { type Clock, type Instant, msBetween } from "../../base/time.ts";
import { paint, wrapText } from "../../text/terminal_text.ts";
import type { Io } from "../terminal/io.ts";

/** Narrates a demo of `stepCount` steps. */
export class Narrator {
  readonly #io: Io;
  readonly #clock: Pick<Clock, "now">;
  readonly #stepCount: number;
  readonly #startedAt: Instant;
  #step = 0;

  constructor(io: Io, clock: Pick<Clock, "now">, stepCount: number) {
    this.#io = io;
    this.#clock = clock;
    this.#stepCount = stepCount;
    this.#startedAt = clock.now();
  }

  /** Seconds since the start, to one decimal place. */
  get elapsed(): string {
    // A non-breaking space keeps the unit with the number.
    return `${(msBetween(this.#startedAt, this.#clock.now()) / 1_000).toFixed(1)}\u00a0s`;
  }

  step(title: string): void {
    const head = `Step ${++this.#step} of ${this.#stepCount}  ${title}  (${this.elapsed})`;
    this.#io.out("");
    for (const line of this.#wrap(head)) this.#io.out(paint(line, "bold", this.#io.isColored));
  }

  /** Prints the command that a user would type for the current action, without wrapping. */
  command(line: string): void {
    this.#io.out(paint(`$ ${line}`, "cyan", this.#io.isColored));
  }

  /** Prints a line of narration. */
  say(text: string): void {
    for (const line of this.#wrap(text)) this.#io.out(line);
  }

  /** Prints a passed check. */
  passed(text: string): void {
    const mark = paint("✓", "green", this.#io.isColored);
    const [first = "", ...rest] = this.#wrap(`✓ ${text}`);
    this.#io.out(mark + first.slice(1));
    for (const line of rest) this.#io.out(line);
  }

  /** Wraps text on a terminal only. */
  #wrap(text: string): readonly string[] {
    return this.#io.isTerminal ? wrapText(text, this.#io.columns) : [text];
  }
}
