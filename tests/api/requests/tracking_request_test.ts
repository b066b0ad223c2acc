/** Tests how `track` turns its arguments into a request. */

import { deepEqual, match, ok, partialDeepStrictEqual, rejects } from "node:assert/strict";
import { join } from "node:path";
import { parse } from "@optique/core/parser";
import {
  prepareTracking,
  type TrackingOptions,
} from "../../../lib/api/requests/tracking_request.ts";
import { trackCommand } from "../../../lib/cli/track.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { withFolder } from "../../support/condition.ts";
import { isUsageError, samplePackage } from "./request_scene.ts";

const TRACKING: TrackingOptions = {
  file: "",
  runner: "sleap-nn",
  models: [],
  batchSize: undefined,
  peakThreshold: undefined,
  only: undefined,
  excludeUserLabeled: false,
  frames: undefined,
  videoIndex: undefined,
  exports: [],
  options: {},
  runName: undefined,
  maps: [],
};

Deno.test("a prediction uses all models in a results folder", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    for (const name of ["1.centroid", "2.centered"]) {
      await Deno.mkdir(join(folder, "run", name), { recursive: true });
      for (const kept of ["best.ckpt", "training_config.yaml", "training_log.csv"]) {
        await Deno.writeTextFile(join(folder, "run", name, kept), kept);
      }
    }
    const flags: TrackingOptions = {
      ...TRACKING,
      file,
      models: [join(folder, "run")],
      frames: "0-9,20",
      only: "suggested",
      peakThreshold: 0.5,
    };
    await using job = await prepareTracking(flags);
    deepEqual(job.spec, {
      kind: "track",
      runner: "sleap-nn",
      package: "fly.pkg.slp",
      run_name: "fly",
      models: ["models/1-1.centroid", "models/2-2.centered"],
      peak_threshold: 0.5,
      frame_filter: "suggested",
      frames: "0-9,20",
    });
    deepEqual(job.others.map(({ path }) => path), [
      "models/1-1.centroid/best.ckpt",
      "models/1-1.centroid/training_config.yaml",
      "models/2-2.centered/best.ckpt",
      "models/2-2.centered/training_config.yaml",
    ]);
    const cases: [Partial<TrackingOptions>, number, RegExp][] = [
      [{ models: [] }, 2, /No model was given\. Add --model FOLDER/],
      [
        { models: [join(folder, "none")] },
        3,
        /none does not exist/,
      ],
      [
        { models: [join(folder, "run", "1.centroid", "best.ckpt")] },
        3,
        /is a file. Name the model's folder/,
      ],
      [{ runner: "demo" }, 3, /contains no trained model \(best_model\.json\)/],
      [{ frames: "0;rm -rf /" }, 2, /Write frames like/],
      [{ frames: "0-999999999" }, 2, /selects 1000000000 frames/],
      [{ frames: "--help" }, 2, /frames/],
    ];
    for (const [change, exitCode, message] of cases) {
      await rejects(prepareTracking({ ...flags, ...change }), isUsageError(exitCode, message));
    }
    const video = join(folder, "clip.mp4");
    await Deno.writeTextFile(video, "frames");
    await using onVideo = await prepareTracking({ ...flags, file: video });
    deepEqual([onVideo.spec.package, onVideo.spec.videos], ["clip.mp4", undefined]);
    // A range may reach past the last frame, but not start there.
    const short = { ...flags, file: fixture("flies.mp4") };
    await using atEnd = await prepareTracking({ ...short, frames: "7-99" });
    deepEqual(atEnd.spec["frames"], "7-99");
    await rejects(
      prepareTracking({ ...short, frames: "50-60,8" }),
      isUsageError(3, /--frames starts at 8, but the last frame of .*flies\.mp4 is 7\./),
    );
    // Without an index, the header may count too few frames.
    const mkv = { ...flags, file: fixture("videos/sound.mkv"), frames: "5000-6000" };
    await using unsure = await prepareTracking(mkv);
    match(
      unsure.notes.at(-1) ?? "",
      /^Warning: --frames starts at 5000, .* if its header is right/,
    );
  }));

const models: [string, readonly string[], readonly string[]][] = [
  ["of SLEAP 1.4", ["best_model.h5", "initial_config.json", "labels_gt.val.slp"], [
    "best_model.h5",
    "initial_config.json",
  ]],
  ["that was exported", ["model.onnx", "export_metadata.json", "notes.txt"], [
    "export_metadata.json",
    "model.onnx",
  ]],
];
for (const [what, kept, sent] of models) {
  Deno.test(`a model ${what} is recognized`, () =>
    withFolder(async (folder) => {
      const file = await samplePackage(folder);
      const model = join(folder, "fly");
      await Deno.mkdir(model);
      for (const name of kept) await Deno.writeTextFile(join(model, name), name);
      await using job = await prepareTracking({ ...TRACKING, file, models: [model] });
      deepEqual(job.others.map(({ path }) => path), sent.map((name) => `models/1-fly/${name}`));
    }));
}

Deno.test("several videos and the multi-animal options fit in one command", () => {
  const options = ["--tracking", "--max-tracks", "2", "--max-instances", "2"];
  const read = parse(trackCommand.parser, ["a.mp4", "b.mp4", "--model", "run", ...options]);
  ok(read.success);
  partialDeepStrictEqual(read.value, {
    files: ["a.mp4", "b.mp4"],
    options: { tracking: true, max_tracks: 2, max_instances: 2 },
  });
});
