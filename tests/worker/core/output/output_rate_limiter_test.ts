/** Tests the rate limit on a trainer's output. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { instant } from "../../../../lib/base/time.ts";
import { OutputRateLimiter } from "../../../../lib/worker/core/output/output_rate_limiter.ts";

Deno.test("output rate limiter: lines below the rate limit pass unchanged", () => {
  const limiter = new OutputRateLimiter(instant(0));
  for (let second = 0; second < 10_000; second++) {
    deepEqual(limiter.pass(`line ${second}`, instant(second * 1_000)), [`line ${second}`]);
  }
  deepEqual(limiter.end(), []);
});

Deno.test("output rate limiter: a flood is cut, and the omitted lines are counted in a notice", () => {
  const limiter = new OutputRateLimiter(instant(0));
  const line = "x".repeat(1_000);
  let passed = 0;
  for (let count = 0; count < 100_000; count++) passed += limiter.pass(line, instant(0)).length;
  ok(passed > 100 && passed < 2_000, `${passed} lines passed`);
  const [notice, ...told] = limiter.pass("calm", instant(1_000));
  // One second allows 16 KiB: 14 lines that cost 1,128 each, and the "calm" line.
  deepEqual(told, [...Array.from({ length: 14 }, () => line), "calm"]);
  const leftOut = 100_000 - passed - 14;
  equal(notice, `[${leftOut} lines omitted: too much trainer output]`);
  deepEqual(limiter.pass("calm", instant(2_000)), ["calm"]);
});

Deno.test("output rate limiter: during a long flood, lines pass in batches", () => {
  const limiter = new OutputRateLimiter(instant(0));
  const gatherings: number[] = [];
  for (let now = 0; now < 120_000; now += 5) {
    const told = limiter.pass(`line ${now}`.padEnd(100), instant(now));
    if (told[0]?.startsWith("[") === true) gatherings.push(told.length - 1);
  }
  ok(gatherings.length > 30 && gatherings.length < 120, `${gatherings.length} gatherings`);
  deepEqual(gatherings.filter((lines) => lines < 50), []);
});

Deno.test("output rate limiter: at the end, the last held lines are sent and the rest are counted", () => {
  const limiter = new OutputRateLimiter(instant(0));
  while (limiter.pass("y".repeat(4_000), instant(0)).length > 0);
  for (let line = 2; line <= 60; line++) limiter.pass(`${line}`.padEnd(4_000), instant(0));
  const told = limiter.end().map((line) => line.trimEnd());
  equal(told[0], "[10 lines omitted: too much trainer output]");
  deepEqual(told.slice(1), Array.from({ length: 50 }, (_, index) => `${index + 11}`));
  deepEqual(limiter.end(), []);
  while (limiter.pass("y".repeat(4_000), instant(0)).length > 0);
  equal(limiter.end().length, 1);
});

Deno.test("output rate limiter: a flood of two weeks fills 32 MiB and little more, and is never silent", () => {
  const limiter = new OutputRateLimiter(instant(0));
  const line = "z".repeat(384);
  const days = 14;
  let characters = 0;
  let lastAt = 0;
  let longest = 0;
  for (let now = 0; now < days * 24 * 3_600_000; now += 1_000) {
    const told = limiter.pass(line, instant(now));
    longest = Math.max(longest, now - lastAt);
    if (told.length === 0) continue;
    lastAt = now;
    characters += told.reduce((sum, { length }) => sum + length + 128, 0);
  }
  // The limiter does not count its own omission notices, which add up to a fifth.
  const total = 32 * 1024 * 1024;
  const lowest = days * 24 * 3_600 * 16;
  ok(characters > total && characters < 1.2 * (total + lowest), `${characters}`);
  ok(longest < 60_000, `silent for ${longest} ms`);
});

Deno.test("output rate limiter: a stopped or backward clock adds no allowance", () => {
  const limiter = new OutputRateLimiter(instant(1_000));
  while (limiter.pass("z".repeat(4_000), instant(1_000)).length > 0);
  equal(limiter.pass("z".repeat(4_000), instant(0)).length, 0);
});
