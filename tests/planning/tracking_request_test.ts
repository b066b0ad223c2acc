/** Tests how `track` turns its arguments into a request. */

import { deepEqual, match, ok, partialDeepStrictEqual, rejects } from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "@optique/core/parser";
import { trackCommand } from "../../lib/cli/track.ts";
import { prepareTracking, type TrackingOptions } from "../../lib/planning/tracking_request.ts";
import { fixture } from "../fixtures/fixture.ts";
import { withFolder } from "../support/condition.ts";
import { Scene } from "./labels_scene.ts";
import { isUsageError, samplePackage, TRACKING } from "./request_scene.ts";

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
      unsure.notes.at(-1)?.text ?? "",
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

Deno.test("an input that sleap-nn cannot read is refused, with the way to convert it", () =>
  withFolder(async (folder) => {
    await Deno.writeTextFile(join(folder, "best.ckpt"), "weights");
    const prepare = async (name: string, change: Partial<TrackingOptions> = {}) => {
      const file = join(folder, name);
      await Deno.writeTextFile(file, "frames");
      await using _job = await prepareTracking({ ...TRACKING, file, models: [folder], ...change });
    };
    await rejects(prepare("a.wmv"), isUsageError(3, /`ffmpeg -i \S*a\.wmv .* \S*a\.mp4`\.$/));
    await rejects(prepare("a.M4V"), isUsageError(3, /rename it to .*a\.mp4\.$/));
    await rejects(
      prepare("a.mp4", { models: [], options: { tracking: true } }),
      isUsageError(3, /has no predictions to track\. Add a model/),
    );
    for (const name of ["a.MP4", "a.seq", "a.tiff", "a.hdf5"]) await prepare(name);
  }));

Deno.test("labels are refused if a video that the job reads has such a format", () =>
  withFolder(async (folder) => {
    const file = join(folder, "flies.slp");
    const video = join(folder, "flies.wmv");
    await Deno.copyFile(fixture("flies.mp4"), video);
    await Deno.writeTextFile(join(folder, "best.ckpt"), "weights");
    const labels = await readFile(fixture("flies.slp"), "latin1");
    await writeFile(file, labels.replaceAll("flies.mp4", "flies.wmv"), "latin1");
    await rejects(
      prepareTracking({ ...TRACKING, file, models: [folder] }),
      isUsageError(3, /flies\.wmv, a video of .*ffmpeg.* Then replace the video in SLEAP\.$/),
    );
    await using job = await prepareTracking({ ...TRACKING, file, options: { tracking: true } });
    deepEqual(job.notes, [{ text: `Tracking the existing predictions in ${file}` }]);
  }));

Deno.test("the demo runner names the options that it does not take", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    await Deno.writeTextFile(join(folder, "best_model.json"), "{}");
    const demo = { ...TRACKING, runner: "demo", file, models: [folder], batchSize: 2 };
    await rejects(
      prepareTracking({ ...demo, exports: ["csv"], videoIndex: 0, options: { max_tracks: 2 } }),
      isUsageError(2, /^The demo runner does not take --video-index, --max-tracks, --export\./),
    );
    await using job = await prepareTracking({ ...demo, subject: "2 files" });
    deepEqual(job.notes[0], { text: "Predicting on 2 files with 1 model", kind: "detail" });
  }));

Deno.test("several videos and the multi-animal options fit in one command", () => {
  const options = ["--tracking", "--max-tracks", "2", "--max-instances", "2"];
  const read = parse(trackCommand.parser, ["a.mp4", "b.mp4", "--model", "run", ...options]);
  ok(read.success);
  partialDeepStrictEqual(read.value, {
    files: ["a.mp4", "b.mp4"],
    options: { tracking: true, max_tracks: 2, max_instances: 2 },
  });
});

Deno.test("frames that a project does not list need the index of their video", () =>
  withFolder(async (folder) => {
    const scene = new Scene(folder);
    await scene.write("cage.mp4", "cage");
    await scene.write("model/best.ckpt", "weights");
    await scene.write("model/training_config.yaml", "{}");
    const file = await scene.labels("a.slp", { frames: [2, 3, 19] });
    const flags = { ...TRACKING, file, models: [join(folder, "model")], frames: "0-39" };
    await rejects(
      prepareTracking(flags),
      isUsageError(3, /lists only 3 of the 20 frames of cage\.mp4 .* add --video-index 0\./),
    );
    for (const given of [{ videoIndex: 0 }, { only: "user" }, { frames: "2-3,19-99" }] as const) {
      await using job = await prepareTracking({ ...flags, ...given });
      deepEqual(job.spec.package, "a.slp");
    }
  }));
