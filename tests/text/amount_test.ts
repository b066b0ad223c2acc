/** Tests formatting amounts for display. */

import { equal } from "node:assert/strict";
import {
  bar,
  formatBytes,
  formatEta,
  formatFrameRate,
  formatLoss,
  formatMemory,
  formatShare,
  ordinal,
} from "../../lib/text/amount.ts";

Deno.test("ordinal numbers", () => {
  const places = [1, 2, 3, 4, 11, 12, 13, 21, 22, 100, 101, 111].map(ordinal).join(" ");
  equal(places, "1st 2nd 3rd 4th 11th 12th 13th 21st 22nd 100th 101st 111th");
});

Deno.test("bytes, memory, losses and remaining times", () => {
  const cases: [string, string][] = [
    [formatBytes(0), "0 B"],
    [formatBytes(999), "999 B"],
    [formatBytes(1_234), "1.2 kB"],
    [formatBytes(999_999), "1.0 MB"],
    [formatBytes(123_456_789), "123 MB"],
    [formatBytes(2e15), "2000 TB"],
    [formatMemory(0), "-"],
    [formatMemory(24_564), "24.5 GB"],
    [formatMemory(800), "800 MB"],
    [formatLoss(0.123456), "0.1235"],
    [formatLoss(0.00001234), "1.23e-5"],
    [formatLoss(0), "0.000"],
    [formatLoss(null), "-"],
    [formatEta(25, 100, 10_000), "30s left"],
    [formatEta(0, 100, 10_000), ""],
    [formatEta(100, 100, 10_000), ""],
    [formatFrameRate(12.345), "12.3 frames/s"],
    [formatFrameRate(1_234.5), "1235 frames/s"],
  ];
  for (const [got, wanted] of cases) equal(got, wanted);
});

Deno.test("a progress bar has a fixed width for any input", () => {
  const cases: [number, number, string][] = [
    [0, 10, "░░░░"],
    [5, 10, "██░░"],
    [10, 10, "████"],
    [99, 10, "████"],
    [-1, 10, "░░░░"],
    [0, 0, "████"],
  ];
  for (const [done, max, wanted] of cases) equal(bar(done, max, 4), wanted);
});

Deno.test("a share is never rounded to none or all", () => {
  equal([0, 0.0004, 0.9896, 0.9999, 1].map(formatShare).join(), "0%,under 0.1%,98.9%,99.9%,100%");
});
