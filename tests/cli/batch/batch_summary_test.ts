/** Tests the summary that is printed at the end of a batch. */

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { join, resolve } from "node:path";
import { Failure } from "../../../lib/base/failure.ts";
import { UsageError } from "../../../lib/base/usage_error.ts";
import {
  batchFailure,
  batchNotice,
  batchReport,
  batchStartError,
  printBatchDetached,
  printBatchSummary,
} from "../../../lib/cli/batch/batch_summary.ts";
import { failureReportOf } from "../../../lib/cli/command/failure_report.ts";
import { StoppedVideo } from "../../../lib/client/view/partial_results.ts";
import { joinCounts } from "../../../lib/sleap/labels/prediction_summary.ts";
import { fakeIo } from "../fake_io.ts";
import { JOB } from "../view/job_story.ts";
import { showBatch, TWO_FLIES, video } from "./batch_story.ts";

const NOTHING = video("dark.mp4", { state: "succeeded", found: joinCounts([]) });

Deno.test("the summary lists each video's counts, with advice for empty and failed videos", () => {
  const io = fakeIo();
  const { videos } = showBatch();
  printBatchSummary([...videos, NOTHING], io);
  deepEqual(io.outLines, [
    "VIDEO     USUAL ANIMALS  FRAMES WITH ANY  TRACKS  PREDICTIONS",
    "fly1.mp4              2              100       2  /out/fly1.predictions.slp",
    "fly2.mp4              -                -       -  failed",
    "fly3.mp4              -                -       -  not started",
    "dark.mp4              0                0       0  /out/dark.predictions.slp",
  ]);
  match(io.errLines[0] ?? "", /^No animals were found in dark\.mp4\. Try a lower --peak-threshold/);
  equal(io.errLines[1], "fly2.mp4: No such codec");
});

Deno.test("a cancelled or stopped video is not called failed", () => {
  const videos = [
    video("a.mp4", { state: "cancelled", error: new StoppedVideo("/out/a.partial.slp") }),
    video("b.mp4", { state: "cancelled", error: new Failure("job_cancelled", "It was cancelled") }),
  ];
  const io = fakeIo();
  printBatchSummary(videos, io);
  deepEqual(io.outLines.slice(1).map((line) => line.split(/ {2,}/).at(-1)), [
    "partial: /out/a.partial.slp",
    "cancelled",
  ]);
  const { message } = batchFailure(videos, JOB);
  match(message, /^The batch was stopped before .* with --resume\.$/);
  doesNotMatch([...io.errLines, message].join(), /fail/i);
});

Deno.test("a warning names its videos once, in the terminal, in JSON and in a notification", () => {
  const untracked = { ...TWO_FLIES, tracks: 0, untrackedMax: 2 };
  const videos = [untracked, TWO_FLIES, untracked]
    .map((found, at) => video(`${at}.mp4`, { state: "succeeded", found }));
  const io = fakeIo();
  printBatchSummary(videos, io);
  match(
    io.errLines.join("|"),
    /^0\.mp4, 2\.mp4: Up to 2 animals in a frame have no identities[^|]*$/,
  );
  const { animals, animals_per_frame, tracks, warnings } = JSON.parse(batchReport(videos, true));
  deepEqual([animals, animals_per_frame, tracks, warnings], [600, 2, 2, io.errLines]);
  equal(
    batchNotice(videos),
    `Done: 3 videos, 300 frames with animals (usually 2), 2 tracks, predictions in /out. ${
      io.errLines[0]
    }`,
  );
});

Deno.test("a successful batch ends with one line, and a failed one with an exit code", async () => {
  equal(
    batchReport([NOTHING], false),
    "Done: 1 video, no animals found, predictions in /out",
  );
  const failed = (name: string, error: Error) => video(name, { state: "failed", error });
  const unread = failed("a.slp", new UsageError("Expected labels", { kind: "bad_input" }));
  const lost = failed("b.mp4", new Failure("worker_lost", "Gone"));
  const refused = failed("c.mp4", new Failure("job_refused", "No GPU"));
  const cases = [[[unread, NOTHING], 3], [[lost, NOTHING], 7], [[lost, refused], 1], [[
    unread,
    lost,
  ], 1]] as const;
  for (const [videos, exitCode] of cases) {
    equal((await failureReportOf(batchFailure(videos, JOB))).exitCode, exitCode);
  }
  match(
    batchFailure([lost, NOTHING, video("d.mp4")], JOB).message,
    /failed for b\.mp4, and 1 video did not start/,
  );
  match(
    batchFailure([{ ...refused, isTracked: true }], JOB).message,
    /^Tracking succeeded, but the download failed for c\.mp4\. .* with --resume\.$/,
  );
});

Deno.test("if one error kept every video from starting, only that error is reported", () => {
  const error = new Failure("no_worker", "The room has no workers");
  const refused = video("a.mp4", { state: "failed", error });
  equal(batchStartError([refused, video("b.mp4")]), error);
  equal(batchStartError([refused, NOTHING]), undefined);
  equal(batchStartError([{ ...refused, jobId: JOB }, video("b.mp4")]), undefined);
});

Deno.test("detaching from a batch prints what still runs and how to resume", () => {
  const io = fakeIo();
  printBatchDetached(showBatch({}, 11).videos, JOB, true, io);
  deepEqual(io.outLines, [
    `{"event":"detached","video":"fly2.mp4","job_id":"${JOB}","standing":"running"}`,
  ]);
  deepEqual(io.errLines, [
    "1 of 3 videos tracked; 1 still running on workers, and 1 not yet started",
    `The submitted videos stay in the queue. To cancel them: sleap-rtc cancel ${JOB}`,
    "To track the rest, run the same command with --resume",
  ]);
});

Deno.test("a warning or failure of many videos is one line, and JSON still lists each video's", () => {
  const smaller = "The batch size was halved.";
  const videos = Array.from({ length: 20 }, (_, at) =>
    video(
      `${at}.mp4`,
      at < 12
        ? {
          state: "succeeded",
          warnings: [smaller],
          found: { ...TWO_FLIES, missingParts: at < 2 ? ["tail", "wing"] : ["tail"] },
        }
        : { state: "failed", error: new Failure("job_failed", "No such codec") },
    ));
  const io = fakeIo();
  printBatchSummary(videos, io);
  const names = "0.mp4, 1.mp4, 2.mp4, 3.mp4, 4.mp4 and 7 more";
  deepEqual(io.errLines, [
    `${names}: ${smaller}`,
    `${names}: Body parts never found: tail, wing (in 2 of them). Label them in more frames, or lower --peak-threshold.`,
    "12.mp4, 13.mp4, 14.mp4, 15.mp4, 16.mp4 and 3 more: No such codec",
  ]);
  const { warnings } = JSON.parse(batchReport(videos, true));
  deepEqual([warnings.length, warnings[11]], [14, `11.mp4: ${smaller}`]);
});

Deno.test("a conflict is not ascribed to the videos whose tables are only stale", () => {
  const videos = ["has two versions", "a.csv is stale"].map((studyWarning, at) =>
    video(`${at}.mp4`, {
      state: "succeeded",
      found: TWO_FLIES,
      studyWarning,
      warnings: [studyWarning],
    })
  );
  const io = fakeIo();
  printBatchSummary(videos, io);
  deepEqual(io.errLines, ["0.mp4 (one of 2 videos to export again): has two versions"]);
});

Deno.test("a person sees relative paths, and a log and a notification absolute ones", () => {
  const predictions = resolve("out", "a.slp");
  const videos = [video("a.mp4", { state: "succeeded", found: TWO_FLIES, predictions })];
  const person = fakeIo();
  const log = fakeIo();
  printBatchSummary(videos, person);
  printBatchSummary(videos, { ...log, isLog: true });
  const paths = [person, log].map(({ outLines }) => outLines[1]?.split("  ").at(-1));
  deepEqual(paths, [join("out", "a.slp"), predictions]);
  equal(batchNotice(videos).split(" in ").at(-1), resolve("out"));
});
