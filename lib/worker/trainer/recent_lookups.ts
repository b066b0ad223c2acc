/** Lets the tasks of one job share what was found out about the machine's programs. */

import { type Clock, type Instant, msBetween, SECOND_MS } from "../../base/time.ts";

/** Higher: a running batch sees a new library later; lower: short videos wait for the same lookups. */
const SHARED_MS = 10 * SECOND_MS;

type Paths = readonly string[];

/** Returns the result of `find`, or that of an earlier call with an equal key. */
export type PathLookup = (key: unknown, find: () => Promise<Paths>) => Promise<Paths>;

/** The recent lookups of each job. A new job always sees the machine as it is. */
export class RecentLookups {
  readonly #clock: Pick<Clock, "now">;
  readonly #jobs = new Map<string, { readonly at: Instant; readonly found: Map<string, Paths> }>();

  constructor(clock: Pick<Clock, "now">) {
    this.#clock = clock;
  }

  /** Nothing is shared without a job, and a failed lookup never is. */
  of(job: string | undefined): PathLookup {
    if (job === undefined) return (_key, find) => find();
    const now = this.#clock.now();
    for (const [id, { at }] of this.#jobs) {
      if (msBetween(at, now) >= SHARED_MS) this.#jobs.delete(id);
    }
    const recent = this.#jobs.getOrInsert(job, { at: now, found: new Map() });
    return async (key, find) => {
      const text = JSON.stringify(key);
      const paths = recent.found.get(text) ?? await find();
      recent.found.set(text, paths);
      return paths;
    };
  }
}
