/** Decides when the videos in a watched folder are complete, and when to try one again. */

import { addMs, FAR_FUTURE, type Instant, MINUTE_MS, SECOND_MS } from "../../../base/time.ts";

const RETRY_MS_MIN = 2 * SECOND_MS;
/** Higher: work resumes later after an outage. Lower: a bad file is opened more often. */
const RETRY_MS_MAX = 5 * MINUTE_MS;

interface Arrival {
  /** Changes whenever the file is written to. */
  readonly version: string;
  /** `Infinity` while nothing is left to do for this version. */
  dueAt: Instant;
  retryMs: number;
}

/**
 * A video is complete once it has been seen unchanged for the settling time. File times are only
 * compared with each other, because a share's clock may be wrong, and copies keep their old times.
 */
export class VideoArrivals {
  readonly #settleMs: number;
  #files = new Map<string, Arrival>();

  constructor(settleMs: number) {
    this.#settleMs = settleMs;
  }

  /**
   * Takes the version of every file that is visible now. The others are forgotten, and settle again
   * when they are back: an outage of the share has interrupted their writers too.
   */
  see(versions: ReadonlyMap<string, string>, now: Instant): void {
    this.#files = new Map(
      versions.entries().map(([file, version]) => {
        const known = this.#files.get(file);
        const fresh = { version, dueAt: addMs(now, this.#settleMs), retryMs: RETRY_MS_MIN };
        return [file, known?.version === version ? known : fresh];
      }),
    );
  }

  /** Returns the complete files that may need work. */
  due(now: Instant): string[] {
    return [...this.#files].flatMap(([file, { dueAt }]) => dueAt <= now ? file : []);
  }

  /** Leaves a file alone until it changes. */
  finish(file: string): void {
    const arrival = this.#files.get(file);
    if (arrival !== undefined) arrival.dueAt = FAR_FUTURE;
  }

  /** Makes a file due again, later each time. One that has changed meanwhile still has to settle. */
  postpone(file: string, now: Instant): void {
    const arrival = this.#files.get(file);
    if (arrival === undefined || arrival.dueAt > now) return;
    arrival.dueAt = addMs(now, arrival.retryMs);
    arrival.retryMs = Math.min(2 * arrival.retryMs, RETRY_MS_MAX);
  }
}
