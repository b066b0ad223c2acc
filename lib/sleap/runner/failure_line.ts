/** Picks the line of a trainer's output that best explains its failure. */

import { decodeLine } from "../../protocol/job/stage_outcome.ts";
import { isOutOfGpuMemory } from "./out_of_memory.ts";
import { stageOf } from "./stage_title.ts";

/** Maximum length of the result. */
const LENGTH_MAX = 500;
/** The last line of a Python traceback: the qualified exception class and its message. */
const NAMES_AN_ERROR = /^([A-Za-z_]\w*\.)*[A-Za-z_]*(Error|Exception|Interrupt)\b/;
/** PyTorch begins each line of a traceback with this if a training has several processes. */
const RANK = /^\[rank\d+\]: /;
/** The frame of a traceback in which an installed package runs its top-level code. */
const IMPORT_FRAME =
  /^\s*File ".*[\\/](?:site|dist)-packages[\\/](\w{1,64}).*", line \d+, in <module>/;

/**
 * Scans a trainer's stderr line by line. It keeps the last line that names an exception, since
 * advice may follow it, such as PyTorch's on debugging. Without one, it keeps the last line.
 */
export class FailureLine {
  #last = "";
  #error: string | undefined;
  /** The package whose import the current traceback has reached. */
  #importing: string | undefined;

  /** Processes the next line. */
  push(printed: string): void {
    const line = printed.replace(RANK, "");
    if (line.trim() === "") return;
    // The other processes fail only because one has run out of memory.
    if (line !== printed && isOutOfGpuMemory(this.#error ?? "")) return;
    if (stageOf(decodeLine(line))?.code === "retry") {
      [this.#last, this.#error] = ["", undefined];
      return;
    }
    this.#last = line;
    if (line.startsWith("Traceback")) this.#importing = undefined;
    // `python -m` runs a package's module, and does not import it.
    if (!line.includes("__main__.py")) {
      this.#importing = IMPORT_FRAME.exec(line)?.[1] ?? this.#importing;
    }
    if (!NAMES_AN_ERROR.test(line)) return;
    const note = this.#importing === undefined ? "" : ` (while importing ${this.#importing})`;
    this.#error = line.slice(0, LENGTH_MAX - note.length) + note;
    this.#importing = undefined;
  }

  /** The error message, or empty if there was no output. */
  get text(): string {
    return (this.#error ?? this.#last).slice(0, LENGTH_MAX);
  }
}
