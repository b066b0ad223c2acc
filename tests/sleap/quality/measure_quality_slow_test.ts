/** Tests the worker's measurements on videos with known faults. */

import { deepEqual, equal, ok, partialDeepStrictEqual } from "node:assert/strict";
import { join } from "node:path";
import fc from "fast-check";
import { z } from "zod";
import { readQualityRecord } from "../../../lib/sleap/quality/quality_record.ts";
import { assessQuality } from "../../../lib/sleap/quality/quality_rules.ts";
import { likeliestFirst, type VideoQuality } from "../../../lib/sleap/quality/video_quality.ts";
import { qualityStages } from "../../../lib/sleap/runner/quality_stage.ts";
import { QUALITY_NAME } from "../../../lib/sleap/runner/result_files.ts";
import type { TrackingRequest } from "../../../lib/sleap/runner/sleap_nn_job.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import { randomProject } from "../labels/random_project.ts";
import { type MadeProject, writeFormat2, writeFormat3 } from "../labels/slp_formats.ts";
import { PATHS } from "../runner/runner_scene.ts";
import LONG_TRACKS from "./long_tracks.py" with { type: "text" };
import SPOILED_VIDEOS from "./spoiled_videos.py" with { type: "text" };
import SURVEYED_VIDEOS from "./surveyed_videos.py" with { type: "text" };
import SWAPPED_TRACKS from "./swapped_tracks.py" with { type: "text" };

const JOB: TrackingRequest = {
  kind: "track",
  runner: "sleap-nn",
  run_name: "run",
  package: "video.mp4",
  models: ["model"],
};
const TRAINER_PYTHON = "python";
const NO_TORCH = "\nassert 'torch' not in sys.modules";

/** The flag of each video in the folder `scenes`. */
const SCENES = {
  night: "",
  missed_at_night: "lost_animal",
  empty_night: "lost_animal",
  empty_arena: "lost_animal",
  control: "no_animals",
  nap: "",
  sleep: "",
  gray: "blank",
  clock: "blank",
  asleep_at_dusk: "lost_animal",
  hung_until_gone: "frozen,lost_animal",
  hung_over_key_frame: "frozen",
  hung_camera: "frozen",
};

/** The job has been given only the MP4 files that `videos` names. */
async function measure(
  output: string,
  change: Partial<TrackingRequest> = {},
  videos = ["video"],
): Promise<VideoQuality[]> {
  const names = join(output, "names.json");
  const given = videos.map((name) => [join(output, `${name}.mp4`), `/laptop/${name}.mp4`]);
  await Deno.writeTextFile(names, JSON.stringify(given));
  const paths = { inputOf: (path: string) => join(output, path), output, texts: output, names };
  const [stage] = qualityStages({ ...JOB, ...change }, paths, TRAINER_PYTHON);
  const [, program = "", ...args] = stage?.command.args ?? [];
  await sleapPython(program + NO_TORCH, ...args);
  const record = await readQualityRecord({ folder: output, files: [{ path: QUALITY_NAME }] });
  return assessQuality([{ video: undefined, taskId: undefined, predictions: undefined, record }]);
}

function worstRanges(row: VideoQuality | undefined): unknown {
  return Object.fromEntries(row?.flags.map(({ kind, ranges }) => [kind, ranges[0]]) ?? []);
}

Deno.test(
  "the worker finds each fault and its frames",
  { ignore: lacks("sleap-io") },
  (test) =>
    withFolder(async (folder) => {
      await sleapPython(SPOILED_VIDEOS, folder);

      await test.step("blank and frozen frames between the even samples", async () => {
        const [row] = await measure(join(folder, "picture"));
        deepEqual(worstRanges(row), { blank: [103, 109], frozen: [200, 260] });
        partialDeepStrictEqual(row?.figures, { framesRead: 400, jumps: null, trackBreaks: null });
      });

      await test.step("a prediction's survey gives the same faults, and saves the decoding", async () => {
        const ranges = z.array(z.array(z.int()));
        const found = z.object({ blank: ranges, frozen: ranges, read: z.int() });
        const ways = z.record(z.enum(["plain", "whole", "shards", "one_shard"]), found);
        const videos = z.object({ good: ways, spoiled: ways, quiet: ways, quiet_frozen: ways })
          .catchall(ways)
          .parse(JSON.parse(await sleapPython(SURVEYED_VIDEOS, folder)));
        for (const [name, { plain, ...surveyed }] of Object.entries(videos)) {
          for (const one of Object.values(surveyed)) {
            deepEqual([name, one.blank, one.frozen], [name, plain.blank, plain.frozen]);
          }
        }
        deepEqual([videos.good.whole.read, videos.good.shards.read], [0, 0]);
        deepEqual(videos.spoiled.whole, { blank: [[117, 128]], frozen: [[320, 344]], read: 12 });
        deepEqual(videos.quiet.whole, { blank: [], frozen: [], read: 0 });
        deepEqual(videos.quiet_frozen.whole.frozen, [[320, 344]]);
      });

      await test.step("dark, quiet and empty scenes are told from faults of the picture", async () => {
        const rows = await measure(
          join(folder, "scenes"),
          { package: "mice.slp" },
          Object.keys(SCENES),
        );
        const kinds = rows.map(({ flags }) => flags.map(({ kind }) => kind).join());
        deepEqual(kinds, Object.values(SCENES));
        // Only the frozen frames have a missing point, so they are in the figures.
        equal(rows.at(-1)?.figures?.missingPoints, 0.125);
      });

      await test.step("a lost animal, broken tracks and swapped identities", async () => {
        const [row] = await measure(join(folder, "tracks"));
        const flags = {
          lost_animal: [40, 99],
          unusable_identities: [301, 320],
          fragmented_tracks: [100, 100],
          jumps: [301, 320],
        };
        deepEqual(worstRanges(row), flags);
        const figures = {
          missingPoints: 0.027,
          scoreMean: 0.8,
          jumps: 40,
          tracks: 5,
          trackBreaks: 3,
        };
        partialDeepStrictEqual(row?.figures, figures);
      });

      for (const extension of ["mp4", "mkv", "avi"]) {
        await test.step(`a truncated ${extension} file`, async () => {
          const job: Partial<TrackingRequest> = {
            package: `video.${extension}`,
            options: { no_empty_frames: true },
          };
          const [row] = await measure(join(folder, extension), job);
          const { framesExpected, framesRead = 0 } = row?.figures ?? {};
          equal(framesExpected, 400);
          ok(framesRead > 200 && framesRead < 340, `${framesRead} frames`);
          const reason = `the file is truncated: only ${framesRead} of 400 frames can be read`;
          deepEqual(row?.flags[0], { kind: "truncated", reason, ranges: [[framesRead, 399]] });
        });
      }

      await test.step("a cut after the requested frames is no fault", async () => {
        const [row] = await measure(join(folder, "mp4"), { frames: "0-99" });
        deepEqual([row?.figures?.framesExpected, row?.flags], [100, []]);
      });

      await test.step("of the videos that labels name, only the job's own are opened", async () => {
        const rows = await measure(join(folder, "labels"), { package: "mice.slp" });
        deepEqual(
          rows.map((row) => [row.video, row.videoIndex, row.figures?.framesRead, worstRanges(row)]),
          [["video.mp4", 1, 3, { blank: [2, 15] }], ["video.avi", 2, 3, {}]],
        );
      });
    }),
);

Deno.test("a short episode in a long recording is counted, flagged and located", {
  ignore: lacks("sleap-io"),
}, () =>
  withFolder(async (folder) => {
    await sleapPython(LONG_TRACKS, folder);
    const rows = await measure(folder, { package: "mice.slp", models: [] }, []);
    deepEqual(rows.map(({ flags }) => flags.map(({ reason }) => reason).join()), [
      "fewer than 2 animals in 148 frames",
      "animals jump by more than their own size 40 times",
      "the tracks are fragmented: 12 tracks for 2 animals",
      ...["", "", "", "", ""],
    ]);
    partialDeepStrictEqual(rows[0]?.figures, {
      completeFrames: 0.9753,
      droppedDetections: null,
      possibleSwaps: 37,
    });
    partialDeepStrictEqual(rows[6]?.figures, { framesRead: 5_800, completeFrames: 0.9965 });
    // The tracker has followed the labels in the frames that lack a predicted animal.
    partialDeepStrictEqual(rows[7]?.figures, { completeFrames: 1, scoreMean: 1, possibleSwaps: 0 });
    const places = rows.map((row) =>
      row.possibleSwaps?.map(({ kind, range }) => ({ kind, range }))
    );
    deepEqual(places.slice(3, 6), [
      [{ kind: "contact", range: [3_043, 3_052] }],
      [{ kind: "crossing", range: [2_999, 3_000] }, { kind: "crossing", range: [3_499, 3_500] }],
      [{ kind: "reappearance", range: [3_029, 3_030] }],
    ]);
  }));

Deno.test(
  "places are ranked, and name their animals",
  { ignore: lacks("sleap-io") },
  (test) =>
    withFolder(async (folder) => {
      await sleapPython(SWAPPED_TRACKS, folder);
      const job = { package: "predictions.slp", models: [] };
      const [swapped, corrected, flicker, labelled, single] = await measure(folder, job, []);
      const ranked = (row?: VideoQuality) => likeliestFirst(row?.possibleSwaps ?? []);
      const names = (row?: VideoQuality) =>
        ranked(row).map(({ tracks }) => tracks?.map(({ name }) => name).toSorted().join());

      await test.step("a brief swap comes before a long contact, until it is corrected", () => {
        deepEqual(names(swapped), ["ann,bob", "cat,dan"]);
        partialDeepStrictEqual(ranked(swapped)[0], { rank: 1, frame: 151 });
        deepEqual(names(corrected), ["cat,dan", "ann,bob"]);
        ok(swapped?.flags.every(({ kind }) => kind !== "unusable_identities"));
      });

      await test.step("swaps that merge into one place are flagged", () => {
        partialDeepStrictEqual(flicker?.figures, { possibleSwaps: 1, swapFrames: 0.97 });
        deepEqual(flicker?.flags.map(({ reason }) => reason), [
          "the identities are unusable: they seem to swap 49 times",
        ]);
      });

      await test.step("a long place lists each of its swaps, and a harmless one none", () => {
        const swaps = Array.from({ length: 49 }, (_, index) => 4 * (index + 1));
        deepEqual(ranked(flicker)[0]?.likely?.toSorted((one, other) => one - other), swaps);
        deepEqual(ranked(swapped).map(({ likely }) => likely), [[151], undefined]);
      });

      await test.step("a label replaces only the prediction of its track", () => {
        const figures = { animalsPerFrame: 2, completeFrames: 1, possibleSwaps: 0 };
        partialDeepStrictEqual(labelled?.figures, figures);
        deepEqual(labelled?.flags, []);
      });

      await test.step("a single frame has no places", () => {
        partialDeepStrictEqual(single?.figures, { possibleSwaps: 0, swapFrames: 0 });
      });

      await test.step("a large group counts in the few frames that have all of it", async () => {
        const rows = await measure(folder, {
          ...job,
          options: { max_tracks: 25, tracking_target_instance_count: 20 },
        }, []);
        equal(rows.at(-1)?.figures?.completeFrames, 0.05);
      });
    }),
);

Deno.test(
  "formats 2 and 3 give the same measurements",
  { ignore: lacks("sleap-io") },
  () =>
    withFolder(async (folder) => {
      const isRich = ({ tracks, frames }: MadeProject) =>
        tracks.length > 1 && frames.flatMap(({ poses }) => poses).length > 15 &&
        frames.some(({ poses }) => poses.some(({ source }) => source !== undefined));
      const [project] = await fc.sample(randomProject.filter(isRich), { numRuns: 1 });
      ok(project);
      const path = join(folder, "predictions.slp");
      const recordOf = async () => {
        await measure(folder, { package: "predictions.slp", models: [] }, []);
        return await Deno.readTextFile(join(folder, QUALITY_NAME));
      };
      await writeFormat2(path, project);
      const earlier = await recordOf();
      await Deno.remove(join(folder, QUALITY_NAME));
      await writeFormat3(path, project, { flag: ["<b", -1], isSparing: true, hasExtras: true });
      equal(await recordOf(), earlier);
    }),
);

Deno.test("shards, a training's prediction and a plain trainer are not measured", () => {
  const count = (change: Partial<TrackingRequest>) =>
    qualityStages({ ...JOB, ...change }, PATHS, TRAINER_PYTHON).length;
  const jobs = [{}, { shards: 2 }, { shards: 2, shard: 0 }, { models: ["trained/1"] }];
  deepEqual(jobs.map(count), [1, 1, 0, 0]);
  deepEqual(qualityStages(JOB, PATHS, undefined), []);
});
