/** Tests a sender's pace on a model of a line whose queue has no limit. */

import { equal, ok } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { WINDOW_BYTES } from "../../../lib/files/core/credit_window.ts";
import { SendPace } from "../../../lib/files/core/send_pace.ts";

const FRAME_BYTES = 256 * 1024;

/** A sender that always has data, and a line that delivers it in order. */
class PacedLine {
  readonly pace = new SendPace();
  readonly #reports: { readonly atMs: number; readonly bytes: number }[] = [];
  #nowMs = 0;
  #freeAtMs = 0;
  #sentBytes = 0;

  /** Returns the rate in that time, and the longest wait in the queue. */
  run(forMs: number, bytesPerSecond: number, roundTripMs: number) {
    const endMs = this.#nowMs + forMs;
    let arrivedBytes = 0;
    let queueMs = 0;
    for (;;) {
      const now = instant(this.#nowMs);
      const bytes = Math.min(FRAME_BYTES, this.pace.allowedBytes(now));
      if (bytes > 0) {
        this.pace.sent(bytes, now);
        this.#sentBytes += bytes;
        this.#freeAtMs = Math.max(this.#freeAtMs, this.#nowMs) + bytes / bytesPerSecond * 1_000;
        queueMs = Math.max(queueMs, this.#freeAtMs - this.#nowMs);
        this.#reports.push({ atMs: this.#freeAtMs + roundTripMs, bytes: this.#sentBytes });
        continue;
      }
      const [report] = this.#reports;
      ok(report, "The sender waits although nothing is on the line");
      if (report.atMs > endMs) return { rate: arrivedBytes / forMs * 1_000, queueMs };
      this.#reports.shift();
      this.#nowMs = Math.max(this.#nowMs, report.atMs);
      arrivedBytes += this.pace.arrived(report.bytes, instant(this.#nowMs));
    }
  }
}

for (
  const [bytesPerSecond, roundTripMs] of [
    [4_000, 30],
    [4_000, 700],
    [16_000, 100],
    [125_000, 50],
    [2e6, 600],
    [25e6, 40],
  ] as const
) {
  Deno.test(`pace: ${bytesPerSecond} B/s at ${roundTripMs} ms are used, with a short queue`, () => {
    const line = new PacedLine();
    const start = line.run(30_000, bytesPerSecond, roundTripMs);
    const { rate, queueMs } = line.run(120_000, bytesPerSecond, roundTripMs);
    ok(rate > 0.85 * bytesPerSecond, `${rate} B/s`);
    // After a pause, the bytes of a whole round trip enter the queue at once.
    ok(
      Math.max(start.queueMs, queueMs) < 1_500 + 2 * roundTripMs,
      `${start.queueMs} and ${queueMs} ms`,
    );
  });
}

Deno.test("pace: a fast line has the whole window after 30 ms", () => {
  const line = new PacedLine();
  line.run(30, 1e9, 1);
  equal(line.pace.windowBytes, WINDOW_BYTES);
});

Deno.test("pace: the queue is short again after the line has slowed down", () => {
  const line = new PacedLine();
  line.run(10_000, 200_000, 50);
  line.run(60_000, 4_000, 50);
  const { queueMs } = line.run(30_000, 4_000, 50);
  ok(queueMs < 1_600, `${queueMs} ms`);
});

Deno.test("pace: somebody else's queue of two seconds does not starve the transfer", () => {
  const line = new PacedLine();
  line.run(10_000, 500_000, 20);
  line.run(120_000, 500_000, 2_000);
  const { rate } = line.run(60_000, 500_000, 2_000);
  ok(rate > 350_000, `${rate} B/s`);
});

Deno.test("pace: a report of more than was sent counts only what was", () => {
  const pace = new SendPace();
  pace.sent(1_000, instant(0));
  equal(pace.arrived(999, instant(1)), 0);
  equal(pace.arrived(2 ** 50, instant(2)), 1_000);
  equal(pace.windowBytes, 4_096);
});
