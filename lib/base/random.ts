/** Defines injectable randomness, with a seeded generator. Never use it for keys. */

/** A random number generator. Pure code uses no other, so that it can be replayed. */
export interface Random {
  /** Returns a number in [0, 1). */
  next(): number;
}

/**
 * A generator whose sequence depends only on its seed, on every machine.
 *
 * It is SplitMix32, a 32-bit variant of Steele, Lea and Flood, "Fast splittable pseudorandom number
 * generators", 2014.
 */
export class SeededRandom implements Random {
  #state: number;

  constructor(seed: number) {
    this.#state = seed | 0;
  }

  next(): number {
    this.#state = (this.#state + 0x9e3779b9) | 0;
    let mixed = this.#state ^ (this.#state >>> 16);
    mixed = Math.imul(mixed, 0x21f0aaad);
    mixed ^= mixed >>> 15;
    mixed = Math.imul(mixed, 0x735a2d97);
    mixed ^= mixed >>> 15;
    return (mixed >>> 0) / 2 ** 32;
  }
}

/** Returns a random integer in [0, `limit`). */
export function below(limit: number, random: Random): number {
  return Math.floor(random.next() * limit);
}

/** Returns a random item, or `undefined` if there are none. */
export function pick<T>(items: readonly T[], random: Random): T | undefined {
  return items[below(items.length, random)];
}

/** Returns a shuffled copy of `items` (Fisher–Yates). */
export function shuffle<T>(items: readonly T[], random: Random): T[] {
  const shuffled = [...items];
  for (let last = shuffled.length - 1; last > 0; last--) {
    const other = below(last + 1, random);
    const a = shuffled[last];
    const b = shuffled[other];
    if (a !== undefined && b !== undefined) [shuffled[last], shuffled[other]] = [b, a];
  }
  return shuffled;
}
