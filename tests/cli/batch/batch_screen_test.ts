/** Tests how a batch is printed: redrawn in place, line by line, and as JSON. */

import { deepEqual, equal, match } from "node:assert/strict";
import { HOUR_MS, instant } from "../../../lib/base/time.ts";
import { liveBatchLines } from "../../../lib/cli/batch/batch_display.ts";
import { advance, EMPTY_JOB_PROGRESS } from "../../../lib/cli/view/job_progress.ts";
import { StoppedVideo } from "../../../lib/client/view/partial_results.ts";
import { fakeIo } from "../fake_io.ts";
import { showBatch, video } from "./batch_story.ts";

Deno.test("a terminal shows one line for the whole batch and one for each worker", () => {
  const { io } = showBatch({ isTerminal: true, columns: 100 }, 10);
  const last = io.drawn.at(-1) ?? "";
  // deno-lint-ignore no-control-regex -- the cursor's movements are left out
  const lines = last.replace(/\u001b\[\d*[A-Z]/g, "").replace("\r", "").trimEnd().split("\n");
  deepEqual(lines, [
    "videos  █████░░░░░░░░░░░ 0 of 3 videos  1000 frames/s  1s left",
    "gpu-a   fly1.mp4  predicting  ████████░░░░░░░░ 50 %  50 of 100 frames  1s left  500 frames/s",
    "gpu-b   fly2.mp4  predicting  ████████░░░░░░░░ 50 %  50 of 100 frames  1s left  500 frames/s",
  ]);
});

Deno.test("a job that counts no frames is shown as running, beside the end of its path", () => {
  const { io, videos } = showBatch({ columns: 80 }, 3);
  const named = videos.map((video) => ({
    ...video,
    name: "/data/experiments/study/day1/cage.slp",
  }));
  const batch = { videos: named };
  equal(
    liveBatchLines(batch, io, instant(0))[1],
    "gpu-a   …nts/study/day1/cage.slp  running, for 0s",
  );
});

Deno.test("a batch's time left follows the current pace, however long it has waited", () => {
  const now = instant(7 * HOUR_MS);
  const count = { phase: "predicting", done: 20, total: 200, unit: "frames" } as const;
  const progress = { ...count, per_second: 2, left_ms: 90_000 };
  const job = advance(EMPTY_JOB_PROGRESS, { type: "progress", progress }, now);
  const videos = [
    video("done.mp4", { state: "succeeded" }),
    video("predicted.mp4", { state: "running", job }),
    video("uploaded.mp4", { state: "running" }),
    video("queued.mp4"),
  ];
  // 180 frames of one video and 200 of two more, at 2 a second.
  match(liveBatchLines({ videos }, fakeIo({ columns: 100 }), now)[0] ?? "", /4m 50s left$/);
});

Deno.test("the bar counts a stopped video apart from a cancelled one, as `stop` does", () => {
  const stopped = video("a.mp4", { state: "cancelled", error: new StoppedVideo("a.partial.slp") });
  const others = [video("b.mp4", { state: "cancelled" }), video("c.mp4", { state: "failed" })];
  const bar = (videos: typeof others) => liveBatchLines({ videos }, fakeIo(), instant(0)).join();
  match(bar([stopped, ...others]), /0 of 3 videos {2}1 failed {2}1 cancelled {2}1 stopped early$/);
  match(bar([stopped]), /0 of 1 video {2}1 stopped early$/);
});

Deno.test("a log gets one line per milestone, and tracker output only with --verbose", () => {
  deepEqual(showBatch().io.outLines, [
    "fly1.mp4: finished on gpu-a (1 of 3)",
    "Resubmitting fly2.mp4: Link to gpu-b closed",
    "No worker is available for fly2.mp4, retrying: the room has no workers",
    "fly2.mp4 has failed",
  ]);
  equal(
    showBatch({ verbose: true }).io.outLines[0],
    "fly1.mp4: Loading the model",
  );
});

Deno.test("JSON events include the video's name", () => {
  const events = showBatch({ json: true }).io.outLines.map((line) => JSON.parse(line));
  deepEqual(
    events.map(({ event, video }) => `${event} ${video}`).slice(8),
    [
      "output fly2.mp4",
      "progress fly2.mp4",
      "predicted fly1.mp4",
      "again fly2.mp4",
      "paused fly2.mp4",
      "failed fly2.mp4",
    ],
  );
  const { animals, frames, file } = events[10];
  deepEqual([animals, frames, file], [200, 100, "/out/fly1.predictions.slp"]);
  match(events[13].reason, /No such codec/);
});
