/** Overlaps short file operations, whose time is mostly spent waiting for a thread. */

/** Operations at a time. Higher: a list of thousands delays the process's other file access. */
export const GROUP_SIZE = 8;

/**
 * Calls `work` for each item, a group at a time, and returns the results in order.
 *
 * @throws The first error of a group, once all its calls have ended.
 */
export async function mapInGroups<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += GROUP_SIZE) {
    for (const outcome of await Promise.allSettled(items.slice(at, at + GROUP_SIZE).map(work))) {
      if (outcome.status === "rejected") throw outcome.reason;
      results.push(outcome.value);
    }
  }
  return results;
}
