/** Looks up the paths in the home folder that a sandbox may show or hide, without waiting if it hangs. */

import pLimit from "p-limit";
import { SECOND_MS } from "../../base/time.ts";
import { HangGuard, UnresponsiveDisk } from "../../os/disk/hang_guard.ts";
import { isWithin } from "../../os/platform/paths.ts";

/** Higher: the first job starts later while the home hangs. Lower: a slow home counts as hanging. */
const ANSWER_MS = 5 * SECOND_MS;

type Paths = readonly string[];
type Find = (path: string) => Promise<Paths>;

/** A path outside the home is always looked up. */
export class HomeLookups {
  readonly #home: string;
  readonly #guard: HangGuard;
  /** Each call that hangs keeps a thread. */
  readonly #inTurn = pLimit(1);
  readonly #answers = new Map<Find, Map<string, Paths>>();

  constructor(home: string, answerMs = ANSWER_MS) {
    this.#home = home;
    this.#guard = new HangGuard(answerMs);
  }

  /** For a path that a job can do without. Returns nothing while the home hangs. */
  async optional(path: string, find: Find): Promise<Paths> {
    return await this.#inTime(path, find) ?? [];
  }

  /** While the home hangs, returns the last answer of `find`, or waits if there has been none. */
  async orLastKnown(path: string, find: Find): Promise<Paths> {
    const answers = this.#answers.getOrInsert(find, new Map());
    const answer = await this.#inTime(path, find) ?? answers.get(path) ?? await find(path);
    answers.set(path, answer);
    return answer;
  }

  async #inTime(path: string, find: Find): Promise<Paths | undefined> {
    if (!isWithin(this.#home, path)) return await find(path);
    try {
      return await this.#inTurn(() => this.#guard.run(this.#home, () => find(path)));
    } catch (error) {
      if (error instanceof UnresponsiveDisk) return undefined;
      throw error;
    }
  }
}
