/** Keeps concurrent requests from exceeding a limit on rooms between their counts and their writes. */

/** One request, until it is disposed of. */
export interface Creation extends Disposable {
  /** Counts rooms. It waits for the earlier requests only if they could reach `limit`. */
  count(limit: number, countStored: () => Promise<number>): Promise<number>;
}

export class PendingCreations {
  readonly #ends = new Set<Promise<void>>();

  begin(): Creation {
    const earlier = [...this.#ends];
    const end = Promise.withResolvers<void>();
    this.#ends.add(end.promise);
    return {
      async count(limit, countStored) {
        const stored = await countStored();
        if (earlier.length === 0 || stored + earlier.length < limit) return stored;
        await Promise.all(earlier);
        return await countStored();
      },
      [Symbol.dispose]: () => {
        this.#ends.delete(end.promise);
        end.resolve();
      },
    };
  }
}
