/** Limits the size of a map, whose order of insertion serves as the age of its entries. */

/** Stores `value` as the newest entry, and evicts the oldest ones beyond `sizeMax`. */
export function setNewest<K, V>(map: Map<K, V>, key: K, value: V, sizeMax: number): void {
  map.delete(key);
  map.set(key, value);
  for (const oldest of map.keys()) {
    if (map.size <= sizeMax) break;
    map.delete(oldest);
  }
}
