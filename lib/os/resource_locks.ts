/** Orders asynchronous work on the same resources, and lets other work run concurrently. */

/** Tracks the work on named resources, such as jobs and digests. */
export class ResourceLocks {
  /** For each name, a promise that resolves when all work on it so far has settled. */
  readonly #ends = new Map<string, Promise<void>>();

  /**
   * Resolves when the work that has held any of `names` so far has settled. Default: all names.
   */
  async released(names: readonly string[] = [...this.#ends.keys()]): Promise<void> {
    await Promise.all(names.map((name) => this.#ends.get(name)));
  }

  /** Marks `names` as in use until `work` succeeds or fails. */
  hold(names: readonly string[], work: Promise<void>): void {
    for (const name of names) {
      const end = Promise.allSettled([this.#ends.get(name), work]).then(() => {
        if (this.#ends.get(name) === end) this.#ends.delete(name);
      });
      this.#ends.set(name, end);
    }
  }
}
