/** Calendar weeks in the reader's time zone. */

/** When the last `count` weeks started, on Monday at 00:00; oldest first, in milliseconds since 1970. */
export function weekStarts(nowMs: number, count: number): number[] {
  const now = new Date(nowMs);
  const monday = now.getDate() - (now.getDay() + 6) % 7;
  return Array.from(
    { length: count },
    (_, back) => new Date(now.getFullYear(), now.getMonth(), monday - 7 * back).getTime(),
  ).reverse();
}
