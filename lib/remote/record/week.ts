/** Calendar weeks in the reader's time zone. */

/** Returns the starts (Monday, 00:00) of the last `count` weeks in ms since 1970, oldest first. */
export function weekStarts(nowMs: number, count: number): number[] {
  const now = new Date(nowMs);
  const monday = now.getDate() - (now.getDay() + 6) % 7;
  return Array.from(
    { length: count },
    (_, back) => new Date(now.getFullYear(), now.getMonth(), monday - 7 * back).getTime(),
  ).reverse();
}
