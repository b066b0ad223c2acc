/** Tests the parsers of durations, sizes, times, frames and addresses. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import fc from "fast-check";
import { parseAddress } from "../../lib/base/address.ts";
import { formatFrames, frameRanges, parseFrames } from "../../lib/base/frames.ts";
import type { Parsed } from "../../lib/base/parsed.ts";
import { GIGABYTE, parseDuration, parseGpuMemory, parseSize } from "../../lib/base/quantity.ts";
import { formatBytes, formatMemory } from "../../lib/text/amount.ts";
import { DAY_MS, formatDuration, HOUR_MS, MINUTE_MS } from "../../lib/base/time.ts";
import { parseTime, parseTimeOrDuration } from "../../lib/cli/option/time_value.ts";
import { requireValue } from "../../lib/cli/option/typed_value.ts";
import { localTime } from "../../lib/cli/terminal/local_time.ts";
import { diskAmount } from "../../lib/os/disk_space.ts";

const RUNS = { numRuns: 300 };
const at = (local: string): number => new Date(local).getTime();
const NOW = at("2026-06-10T12:30");
const value = <T>(parsed: Parsed<T>): T => requireValue("value", parsed);

/** Each row is a value or the pattern of a refusal, followed by the texts that give it. */
function table<T>(
  name: string,
  parse: (text: string) => Parsed<T>,
  rows: readonly [T | RegExp, ...string[]][],
): void {
  Deno.test(`${name} are read as typed, or refused with the cause`, () => {
    for (const [wanted, ...texts] of rows) {
      for (const text of texts) {
        const parsed = parse(text);
        if (wanted instanceof RegExp) match(parsed.ok ? "accepted" : parsed.reason, wanted, text);
        else deepEqual(parsed, { ok: true, value: wanted }, text);
      }
    }
    for (const piece of ["1", " ", "1,", "/", "1:", "a.", "1h"]) {
      const parsed = parse(`1${piece.repeat(50_000)}!`);
      ok(!parsed.ok && parsed.reason.length < 300, piece);
    }
  });
}

table("durations", parseDuration, [
  [90 * MINUTE_MS, "90m", "1h30m", "1h 30m", "1.5h", "1,5 h", "90min", "1H30M", "01:30:00"],
  [90 * MINUTE_MS, "1 hour and 30 minutes", "９０ｍ", "'90\u00a0m'"],
  [7 * DAY_MS, "1w", "7 days", "7-00:00:00", "7-00:00", "168:00:00"],
  [/no unit/, "90"],
  [/1h30m or 1m30s/, "1:30"],
  [/minutes or months/, "6M"],
  [/thousands or decimals/, "1,500s"],
  [/not a duration/, "", "-1h", "1h30", "1 month", "1 000s", "1-2h", "1:75:00"],
  [/too large/, "1e99d"],
]);

table("sizes", (text) => parseSize(text, GIGABYTE), [
  [1.5e9, "1.5", "1.5GB", "1,5 gb", "1500M", "1500000000 B"],
  [2 ** 30, "1GiB", "1024 MiB"],
  [/thousands or decimals/, "16,000MB", "16.000 MB"],
  [/not a size/, "", "-1", "GB", "16 000"],
]);

table("amounts of GPU memory", parseGpuMemory, [
  [16_000, "16000", "16GB", "16 G", "16000 MB", "16000MiB"],
  [16_384, "16GiB"],
  [0, "0"],
  [1, "1"],
  [/16GB or 16MB/, "16"],
]);

table("frames", parseFrames, [
  [[{ from: 0, to: 99 }, { from: 150, to: 150 }], "0-99, 150", "150; 0 – 99", "0 to 99, 150,"],
  [[{ from: 1, to: 3 }], "1, 2, 3", "001,002,003", "3-1", "１，２，３"],
  [[{ from: 100, to: 102 }], "100,101,102"],
  [[17, 245, 1204].map((frame) => ({ from: frame, to: frame })), "17,245,1204"],
  [[{ from: 0, to: 9 }, { from: 100, to: 109 }], "0-9,100-109"],
  [/thousands or frames/, "0-1,000", "1,000-2,000", "0-2,500", "500-12,500", "10,000"],
  [/thousands or frames/, "0-12,500", "0-99,150", "12,500", "1,200-1,500", "1,234,567"],
  [/thousands or frames/, "0-12,500,20000-30000", "0-12,500, 20000", "12,500-13000;5"],
  [[{ from: 5, to: 5 }, { from: 100, to: 200 }], "5,100-200"],
  [/included or not/, "0:100", "0..100"],
  [/not a frame/, "", "-5", "5-", "0-1.000", "0-1 000", "1,,2"],
]);

table("addresses", parseAddress, [
  ["http://lab:8080", "lab:8080", "HTTP://lab:8080/", " <http://lab:8080> ", "ws://lab:8080"],
  ["https://lab:443", "lab:443"],
  ["http://[::1]:80", "[::1]:80"],
  [/without a scheme or port/, "lab.example.org", "10.0.0.1"],
  [/^Give an address/, "", "lab:99999", "ftp://user:password@lab"],
]);

table("times", (text) => parseTime(text, NOW, "future"), [
  [at("2026-06-10T18:00"), "18:00", "6pm", "6:00 P.M.", "18:00:00", "Jun 10 18:00"],
  [at("2026-06-11T00:00"), "12am", "midnight", "2026-06-11", "2026/6/11"],
  [at("2026-06-11T12:00"), "12pm", "noon", "tomorrow at 12:00"],
  [at("2027-01-02T09:00"), "January 2, 9am"],
  [Date.UTC(2027, 0, 1, 7), "2027-01-01T09:00+02:00", "2027-01-01 07:00 UTC"],
  [/day or the month/, "01/02/2027", "1.2.2027 9:00"],
  [/am or pm/, "6"],
  [/not in the future/, "today 9am"],
  [/not a valid time/, "", "13pm", "24:00", "2027-02-30", "9:00-17:00"],
]);

table("starting points", (text) => parseTimeOrDuration(text, NOW, "past"), [
  [NOW - 2 * HOUR_MS, "2h", "2 hours ago", "10:30", "10:30:00.000"],
  [at("2026-06-09T18:00"), "6pm"],
  [/time of day or a duration/, "08:00:00"],
]);

Deno.test("every printed duration, size and time is accepted", async () => {
  const amounts = fc.tuple(fc.integer({ min: 1, max: 99_999 }), fc.nat(7))
    .map(([digits, power]) => digits * 10 ** power);
  const near = (read: number, amount: number) => ok(Math.abs(read / amount - 1) <= 0.051);
  await fc.assert(
    fc.property(amounts, (amount) => {
      near(value(parseDuration(formatDuration(amount))), amount);
      near(value(parseSize(formatBytes(amount), 1)), amount);
      equal(
        diskAmount(value(parseSize(diskAmount(amount), 1))).replace(".0", ""),
        diskAmount(amount).replace(".0", ""),
      );
      const stated = amount % 9_999_999 + 1;
      const memory = value(parseGpuMemory(formatMemory(stated)));
      ok(memory <= stated && memory > stated - 100, "the printed memory selects its GPU");
      const atMs = NOW + DAY_MS + amount;
      equal(value(parseTime(new Date(atMs).toISOString(), NOW, "future")), atMs);
      for (const precision of ["day", "minute", "millisecond"] as const) {
        const printed = localTime(atMs, precision);
        equal(localTime(value(parseTime(printed, NOW, "future")), precision), printed);
      }
    }),
    RUNS,
  );
});

Deno.test("printed frames select the same frames again", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(1_200), { minLength: 1 }), (frames) => {
      const ranges = value(parseFrames(formatFrames(frameRanges(frames.join()), ", ")));
      const read = ranges.flatMap(({ from, to }) =>
        Array.from({ length: to - from + 1 }, (_, index) => from + index)
      );
      deepEqual(new Set(read), new Set(frames));
    }),
    RUNS,
  );
});
