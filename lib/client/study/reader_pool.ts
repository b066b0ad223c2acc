/** Spreads the reading of a study's pose files over threads. */

import type { ResultReader } from "../../sleap/labels/result_reader.ts";

type Labels = ResultReader["labels"];

/** Higher: a large study is exported sooner on many cores, but each reader takes about 100 MB. */
export const READERS = 2;

/** How long reads have waited before further threads start. Lower: small studies pay for those starts. */
const ALONE_MS = 1_500;

/** A thread starts only once the earlier ones are all busy. An unchanged study needs none. */
export class ReaderPool implements AsyncDisposable {
  readonly #lanes: { reader?: Promise<ResultReader>; calls: number }[] = Array.from(
    { length: READERS },
    () => ({ calls: 0 }),
  );
  #waitedMs = 0;

  async use<Value>(work: (labels: Labels) => Promise<Value>): Promise<Value> {
    const lane = this.#lanes.slice(0, this.#waitedMs < ALONE_MS ? 1 : READERS).reduce((
      one,
      other,
    ) => other.calls < one.calls ? other : one);
    const at = this.#lanes.indexOf(lane);
    lane.reader ??= import("../../sleap/labels/result_reader.ts")
      .then(({ borrowResultReader }) => borrowResultReader(at === 0 ? undefined : `study ${at}`));
    lane.calls++;
    const startMs = performance.now();
    try {
      return await work((await lane.reader).labels);
    } finally {
      this.#waitedMs += performance.now() - startMs;
      lane.calls--;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(
      this.#lanes.map(async ({ reader }) => await (await reader)?.[Symbol.asyncDispose]()),
    );
  }
}
