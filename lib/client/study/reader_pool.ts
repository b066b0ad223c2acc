/** Spreads the reading of a study's pose files over a few threads. */

import { availableParallelism } from "node:os";
import type { ResultReader } from "../../sleap/labels/result_reader.ts";

type Labels = ResultReader["labels"];

/** Each takes about 70 MB. Higher: a large study is exported sooner on many cores. */
export const READERS = Math.min(3, Math.max(2, availableParallelism()));

/** A thread starts only once the earlier ones are all busy. An unchanged study needs none. */
export class ReaderPool implements AsyncDisposable {
  readonly #lanes: { reader?: Promise<ResultReader>; calls: number }[] = Array.from(
    { length: READERS },
    () => ({ calls: 0 }),
  );

  async use<Value>(work: (labels: Labels) => Promise<Value>): Promise<Value> {
    const lane = this.#lanes.reduce((one, other) => other.calls < one.calls ? other : one);
    const at = this.#lanes.indexOf(lane);
    lane.reader ??= import("../../sleap/labels/result_reader.ts")
      .then(({ borrowResultReader }) => borrowResultReader(at === 0 ? undefined : `study ${at}`));
    lane.calls++;
    try {
      return await work((await lane.reader).labels);
    } finally {
      lane.calls--;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(
      this.#lanes.map(async ({ reader }) => await (await reader)?.[Symbol.asyncDispose]()),
    );
  }
}
