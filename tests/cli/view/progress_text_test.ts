/** Tests the progress text while a trainer is still working after its last epoch or frame. */

import { deepEqual, equal, match } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { liveLines } from "../../../lib/cli/view/job_display.ts";
import { advance, EMPTY_JOB_PROGRESS } from "../../../lib/cli/view/job_progress.ts";
import { JobScreen } from "../../../lib/cli/view/job_screen.ts";
import type { SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { fakeIo } from "../fake_io.ts";
import { JOB } from "./job_story.ts";

const SCREEN = { columns: 120, rows: 24, isColored: false };
const MINUTE = 60_000;
const predicted = (done: number): SubmissionEvent => ({
  type: "output",
  stream: "stdout",
  text: `{"n_processed": ${done}, "n_total": 12}`,
});
const epoch = (index: number): SubmissionEvent => ({
  type: "epoch",
  epoch: { epoch: index, train_loss: 0.5, val_loss: 0.5 },
});
const started = (epochsMax?: number): SubmissionEvent => ({
  type: "started",
  jobId: JOB,
  epochsMax,
});
const viewOf = (events: readonly SubmissionEvent[]) =>
  events.reduce((view, event) => advance(view, event, instant(0)), EMPTY_JOB_PROGRESS);

/** A timer that fires only when the test calls `ring`. */
function handTimers() {
  let next: (() => void) | undefined;
  return {
    set: (_delayMs: number, callback: () => void) => {
      next = callback;
      return () => void (next = undefined);
    },
    ring: () => next?.(),
    isSet: () => next !== undefined,
  };
}

Deno.test("live, the tracker's final phase and its duration follow the last frame", () => {
  const lines = liveLines(
    viewOf([started(), predicted(4), predicted(12)]),
    SCREEN,
    instant(3 * MINUTE),
  );
  match(
    lines.at(-1) ?? "",
    /100 % {2}12 of 12 frames {2}finishing the tracks and writing the file, for 3m$/,
  );
});

Deno.test("live, evaluation is shown after the last epoch", () => {
  const lines = liveLines(viewOf([started(1), epoch(0)]), SCREEN, instant(MINUTE));
  match(lines[1] ?? "", /1 of 1 epochs {2}evaluating the model, for 1m$/);
});

Deno.test("plain output reports a silent tracker periodically until it ends", () => {
  const io = fakeIo();
  const timers = handTimers();
  let now = 0;
  const screen = new JobScreen(io, {
    json: false,
    showsSteps: true,
    clock: { now: () => instant(now) },
    timers,
  });
  for (const event of [started(), predicted(12)]) screen.watch(event);
  for (now of [10 * MINUTE, 20 * MINUTE]) timers.ring();
  screen.watch({ type: "output", stream: "stdout", text: "Writing csv" });
  // A second stage of the same title gets no line.
  screen.watch({ type: "output", stream: "stdout", text: "Writing csv" });
  now = 21 * MINUTE;
  timers.ring();
  screen.watch({ type: "trained", durationMs: 21 * MINUTE });
  equal(timers.isSet(), false);
  deepEqual(io.outLines, [
    "Started: job-12345678",
    "Predicted on 12 of 12 frames (100 %)",
    "Now finishing the tracks and writing the file; this can be slow for long videos",
    "Still finishing the tracks and writing the file, for 10m",
    "Still finishing the tracks and writing the file, for 20m",
    "Now writing csv",
    "Still writing csv, for 1m",
    "Predicted in 21m",
  ]);
  screen.close();
});

Deno.test("a custom command is not described as training or predicting", () => {
  const io = fakeIo();
  const screen = new JobScreen(io, {
    json: false,
    showsSteps: true,
    clock: { now: () => instant(0) },
    timers: handTimers(),
  });
  const said: SubmissionEvent = { type: "output", stream: "stdout", text: "42 tables written" };
  for (const event of [started(), said]) screen.watch(event);
  screen.watch({ type: "trained", durationMs: 2 * MINUTE });
  equal(io.outLines.at(-1), "Ran for 2m");
  screen.close();
});

Deno.test("evaluation frames do not count as prediction progress", () => {
  const trained = [started(2), epoch(0), predicted(12)];
  equal(viewOf(trained).tracking, undefined);
  const title: SubmissionEvent = {
    type: "output",
    stream: "stdout",
    text: "Predicting on the labels",
  };
  equal(viewOf([...trained, title, predicted(12)]).tracking?.done, 12);
});
