/** Follows the logs that open pages ask for, and keeps the last lines of each. */

import { ProgressBars } from "../client/view/progress_bars.ts";
import { errorMessage } from "../base/error_message.ts";
import type { JobId } from "../base/id.ts";
import { FAR_FUTURE, msBetween, SECOND_MS } from "../base/time.ts";
import { systemClock } from "../os/clock.ts";
import { randomName } from "../os/random_ids.ts";
import { cleanText } from "../text/terminal_text.ts";
import { LOG_LINES_MAX, type PageLog } from "./page/job_model.ts";

/** Logs that are followed at once. Each needs a link to a worker. */
const TAILS_MAX = 8;
/** A log is closed if no page has requested it for this long. */
const IDLE_MS = 20 * SECOND_MS;
/** The delay before a failed log is retried. */
const RETRY_MS = 10 * SECOND_MS;
/** Characters kept per log. */
const TEXT_MAX = 4 * 1024 ** 2;

/** Yields the lines of a job's log until the job has finished. */
export type LogSource = (
  id: JobId,
  options: { readonly signal: AbortSignal; tell(note: string): void },
) => AsyncIterable<string>;

/** The logs of one dashboard. */
export class LogTails implements AsyncDisposable {
  readonly #source: LogSource;
  /** The least recently read comes first. */
  readonly #tails = new Map<JobId, LogTail>();
  readonly #reading = new Set<Promise<void>>();

  constructor(source: LogSource) {
    this.#source = source;
  }

  /** Returns the lines after `cursor`, which is empty at first. Starts to follow the log if needed. */
  read(id: JobId, cursor: string): PageLog {
    let tail = this.#tails.get(id);
    if (tail === undefined || tail.needsRestart) {
      tail?.close();
      tail = new LogTail();
      const reading = tail.follow(id, this.#source).finally(() => this.#reading.delete(reading));
      this.#reading.add(reading);
    }
    this.#tails.delete(id);
    this.#tails.set(id, tail);
    for (const [oldest, unused] of [...this.#tails].slice(0, -TAILS_MAX)) {
      unused.close();
      this.#tails.delete(oldest);
    }
    return tail.after(cursor);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const tail of this.#tails.values()) tail.close();
    await Promise.all(this.#reading);
  }
}

class LogTail {
  /** Distinguishes this tail's line numbers from those of an earlier one. */
  readonly #name = randomName(8);
  readonly #closed = new AbortController();
  readonly #lines: string[] = [];
  readonly #bars = new ProgressBars();
  #characters = 0;
  #dropped = 0;
  #note = "";
  #isComplete = false;
  #failedAt = FAR_FUTURE;
  #idle: ReturnType<typeof setTimeout> | undefined;

  get needsRestart(): boolean {
    return this.#closed.signal.aborted || msBetween(this.#failedAt, systemClock.now()) > RETRY_MS;
  }

  async follow(id: JobId, source: LogSource): Promise<void> {
    const tell = (note: string) => this.#note = cleanText(note);
    try {
      for await (const line of source(id, { signal: this.#closed.signal, tell })) this.#add(line);
      this.#isComplete = true;
    } catch (error) {
      tell(errorMessage(error));
      this.#failedAt = systemClock.now();
    }
  }

  after(cursor: string): PageLog {
    clearTimeout(this.#idle);
    this.#idle = setTimeout(() => this.close(), IDLE_MS);
    const [name, count] = cursor.split(".");
    const from = Number(count) - this.#dropped;
    const isRestart = name !== this.#name || !(from >= 0);
    return {
      cursor: `${this.#name}.${this.#dropped + this.#lines.length}`,
      isRestart,
      lines: this.#lines.slice(isRestart ? 0 : from).map(cleanText),
      bars: this.#bars.open.map(cleanText),
      dropped: this.#dropped,
      note: this.#note,
      isComplete: this.#isComplete,
    };
  }

  close(): void {
    clearTimeout(this.#idle);
    this.#closed.abort(new Error("The log is no longer shown"));
  }

  #add(line: string): void {
    this.#note = "";
    for (const closed of this.#bars.push(line)) {
      this.#lines.push(closed);
      this.#characters += closed.length;
    }
    while (this.#lines.length > LOG_LINES_MAX || this.#characters > TEXT_MAX) {
      this.#characters -= this.#lines.shift()?.length ?? 0;
      this.#dropped++;
    }
  }
}
