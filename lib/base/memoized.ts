/** Remembers the results of a function of one argument. */

/** Returns a function that calls `compute` once for each key. Its results live as long as it does. */
export function memoized<Key, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const known = new Map<Key, Value>();
  return (key) => known.getOrInsertComputed(key, compute);
}
