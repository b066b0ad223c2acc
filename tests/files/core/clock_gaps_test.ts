/** Tests which days count towards the age of stored data. */

import { equal } from "node:assert/strict";
import { DAY_MS } from "../../../lib/base/time.ts";
import { advanced, type ClockRecord, hasExpired } from "../../../lib/files/core/clock_gaps.ts";

const days = (first: number, last: number, step = 1) =>
  Array.from({ length: (last - first) / step + 1 }, (_, index) => first + index * step);

/** Each row: the days that a worker's clock shows, and the first on which an item from day 0 is gone. */
const histories: [string, readings: number[], expiresOn: number | undefined][] = [
  ["a steady clock", days(0, 200), 91],
  ["a holiday of 30 days", [...days(0, 10), ...days(40, 200)], 121],
  ["a clock that stays a year ahead", [...days(0, 10), ...days(375, 500)], 456],
  ["one start a year ahead", [...days(0, 10), 375, ...days(11, 200)], 92],
  ["a gap before the item", [-100, ...days(0, 200)], 91],
  ["a worker that runs once a week", days(0, 210, 7), 182],
  ["two starts a year ahead", [0, 365, 730], 730],
  ["a worker that is gone for good", [0, 9_000], undefined],
];
for (const [what, readings, expiresOn] of histories) {
  Deno.test(`an item that is kept for 90 days, with ${what}`, () => {
    let record: ClockRecord | undefined;
    const isGone = (day: number) =>
      hasExpired(record = advanced(record, day * DAY_MS), 0, 90 * DAY_MS);
    equal(readings.find(isGone), expiresOn);
  });
}
