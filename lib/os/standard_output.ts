/**
 * Prints this process's lines. A batch scheduler sends them to a file in the home folder, so a long-running
 * process writes to files in the background: it must answer its peers while that disk hangs or fails.
 */

import { Buffer } from "node:buffer";
import { fstatSync } from "node:fs";
import { SECOND_MS } from "../base/time.ts";
import { withinOr } from "./deadline.ts";
import { outlastHiccup } from "./disk/hiccup.ts";
import { writeTextSync } from "./line_writer.ts";

/** The unwritten text beyond which lines are dropped. */
export const BACKLOG_LENGTH_MAX = 4 * 1024 * 1024;
/** Higher: a disk that hangs delays the exit for longer; lower: a slow one loses the last lines. */
const FLUSH_MS = 15 * SECOND_MS;

type Stream = Pick<typeof Deno.stdout, "write" | "writeSync">;

/** Writes lines in their order, also across streams, which may lead to the same file. */
export class LineQueue {
  readonly #waiting: { readonly stream: Stream; text: string }[] = [];
  readonly #onLoss: (count: number) => void;
  #length = 0;
  #lost = 0;
  #writing: Promise<void> | undefined;

  /** @param onLoss Called with the number of lost lines, once the disk takes lines again. */
  constructor(onLoss: (count: number) => void) {
    this.#onLoss = onLoss;
  }

  push(stream: Stream, line: string): void {
    if (this.#length > BACKLOG_LENGTH_MAX) return void this.#lost++;
    const text = `${line}\n`;
    const last = this.#waiting.at(-1);
    if (last?.stream === stream) last.text += text;
    else this.#waiting.push({ stream, text });
    this.#length += text.length;
    // Not at once, so that an error that is printed just before an exit is left to `flushSync`.
    this.#writing ??= Promise.resolve().then(() => this.#drain());
  }

  /** Waits for the lines so far, and drops them if the disk takes too long. */
  async flush(): Promise<void> {
    if (this.#writing !== undefined) await withinOr(this.#writing, FLUSH_MS, undefined);
    this.#waiting.length = 0;
    this.#length = 0;
  }

  /** Writes the waiting lines, for a process that exits at once. */
  flushSync(): void {
    for (const { stream, text } of this.#waiting.splice(0)) writeTextSync(stream, text);
    this.#length = 0;
  }

  async #drain(): Promise<void> {
    for (let next; (next = this.#waiting.shift()) !== undefined;) {
      const { stream, text } = next;
      this.#length -= text.length;
      let rest = Buffer.from(text);
      try {
        while (rest.length > 0) rest = rest.subarray(await outlastHiccup(() => stream.write(rest)));
      } catch {
        // The error could only be printed to the same disk.
        this.#lost += rest.toString().split("\n").length - 1;
        continue;
      }
      if (this.#lost > 0 && this.#length === 0) {
        this.#onLoss(this.#lost);
        this.#lost = 0;
      }
    }
    this.#writing = undefined;
  }
}

const queued = new Set<Stream>();
const queue = new LineQueue((count) =>
  printLine(Deno.stderr, `Lines of output that the disk did not accept: ${count}`)
);

/** Prints a line to standard output or standard error. */
export function printLine(stream: Stream, line: string): void {
  if (queued.has(stream)) queue.push(stream, line);
  else writeTextSync(stream, `${line}\n`);
}

/** From now on, writes each standard stream that is a file in the background. */
export function printInBackground(): void {
  // Windows cannot describe a console, and its services log through a pipe.
  if (Deno.build.os === "windows") return;
  if (fstatSync(1).isFile()) queued.add(Deno.stdout);
  if (fstatSync(2).isFile()) queued.add(Deno.stderr);
  globalThis.addEventListener("unload", () => queue.flushSync());
}

/** Waits for the lines that are written in the background. Call it before the process exits. */
export function flushPrinted(): Promise<void> {
  return queue.flush();
}
