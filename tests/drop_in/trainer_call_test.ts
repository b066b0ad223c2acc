/** Tests how the command lines of SLEAP, its packages and the Python original become jobs. */

import { deepEqual, equal, match, ok, rejects, throws } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { enter, standInName } from "../../lib/cli/dispatch.ts";
import { ResultFolder } from "../../lib/results/result_folder.ts";
import { placeOfResult } from "../../lib/results/result_layout.ts";
import { predictCall } from "../../lib/drop_in/predict_call.ts";
import { PreviewFolder } from "../../lib/drop_in/preview_folder.ts";
import { trainCall } from "../../lib/drop_in/train_call.ts";
import { digestFile } from "../../lib/files/transfer/file_digest.ts";
import { newJobId } from "../../lib/os/random_ids.ts";
import { findLocalVideos } from "../../lib/sleap/labels/videos/local_videos.ts";
import { predictionOptionArgs } from "../../lib/sleap/runner/sleap_nn_command.ts";
import { trackingSchema } from "../../lib/sleap/runner/sleap_nn_job.ts";
import { findProgram } from "../../lib/sleap/programs/trainer_search.ts";
import { fakeIo } from "../cli/fake_io.ts";
import { configOf, samplePackage } from "../planning/request_scene.ts";
import { writeOutsideLabels } from "../support/outside_labels.ts";

async function inFolder(body: (folder: string) => Promise<void>) {
  const folder = await Deno.makeTempDir();
  try {
    for (const name of ["clip.mp4", "best.ckpt", "training_config.yaml", "sleap-nn"]) {
      await Deno.writeTextFile(join(folder, name), "data_config: {}", { mode: 0o755 });
    }
    await body(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

Deno.test("a symlink's name selects the program to emulate", () => {
  const names = ["/bin/sleap-nn", "sleap", "C:\\bin\\SLEAP-NN.exe", "/sleap/sleap-rtc", "deno"];
  deepEqual(names.map(standInName), [["sleap-nn"], ["sleap"], ["sleap-nn"], [], []]);
});

Deno.test(
  "the trainer search skips a symlink to this program",
  { ignore: Deno.build.os === "windows" },
  () =>
    inFolder(async (folder) => {
      await Deno.mkdir(join(folder, "links"));
      await Deno.symlink(Deno.execPath(), join(folder, "links/sleap-nn"));
      const env = (name: string) => name === "PATH" ? `${folder}/links:${folder}` : undefined;
      const program = { name: "sleap-nn", besides: [], tools: [], advice: "" };
      equal(await findProgram(program, env), join(folder, "sleap-nn"));
    }),
);

Deno.test("predictions get the caller's options, and the trainer's file names", () =>
  inFolder(async (folder) => {
    const cases = [
      ["predict --gui --frames 0,-99 --device mps", "--frames 0-99 --gui", "clip.mp4.slp"],
      [
        "track -t -n2 --crop_size=96",
        "--tracking --max_instances 2 --crop_size 96",
        "clip.predictions.slp",
      ],
      [
        "track --no-ensure_rgb -b 1 -b 8 -o /out/x.slp",
        "--batch_size 8 --no-ensure_rgb",
        "/out/x.slp",
      ],
      [
        "predict --frames 1,100 --mask_cleanup --no-mask-cleanup --mot_param a=1 --mot_param b=2 --stream-to-file /x.slp",
        "--frames 1,100 --mot_param a=1 --mot_param b=2",
        "/x.slp",
      ],
    ] as const;
    for (const [line, passed, output] of cases) {
      const [command = "", ...args] = line.split(" ");
      const call = await predictCall(command, [
        ...args,
        "-i",
        join(folder, "clip.mp4"),
        "-m",
        folder,
      ]);
      await using job = await call.prepare([]);
      equal(predictionOptionArgs(trackingSchema.parse(job.spec)).join(" "), passed);
      const { outputFolder, layout = [] } = call.place(job);
      const expected = output.startsWith("/") ? resolve(output) : resolve(folder, output);
      equal(join(outputFolder, placeOfResult("predictions.slp", layout)), expected);
      ok(!call.overwrites("clip.mp4"));
    }
  }));

Deno.test("a call's own maps accept a video on this computer, and those of the settings do not", () =>
  inFolder(async (folder) => {
    const labels = join(folder, "labels.slp");
    await writeOutsideLabels(labels, ["/rig/a.mp4"]);
    const to = join(folder, "videos", "a.mp4");
    await Deno.mkdir(join(folder, "videos"));
    await Deno.writeTextFile(to, "frames");
    const call = await predictCall("predict", ["-i", labels, "-m", folder]);
    const maps = [{ from: "/rig/a.mp4", to }];
    await rejects(call.prepare([], maps), { maps });
    await using job = await call.prepare(maps);
    deepEqual(job.sources, [to]);
  }));

Deno.test("a prediction is refused or warned about in sleap-nn's spelling", () =>
  inFolder(async (folder) => {
    const prepare = async (line: string) => {
      const args = ["-i", join(folder, "clip.mp4"), "-m", folder, ...line.split(" ")];
      await using job = await (await predictCall("predict", args)).prepare([]);
      return job.notes.map(({ text }) => text).filter((note) => note.startsWith("Warning"));
    };
    await rejects(prepare("-t --use_kalman"), /Add --tracking_target_instance_count N\.$/);
    deepEqual(await prepare("--appearance_weight 0.3 --only_suggested_frames"), [
      "Warning: --appearance_weight has no effect without --tracking.",
      "Warning: --only_suggested_frames has no effect on a video, only on labels.",
    ]);
  }));

Deno.test("path mappings on the command line locate videos", () =>
  inFolder(async (folder) => {
    const clip = join(folder, "clip.mp4");
    for (
      const [file, from, to] of [["/a/b.avi", "/a/b.avi", clip], [
        "D:\\a\\clip.mp4",
        "D:\\a",
        folder,
      ]] as const
    ) {
      const video = { files: [file], labelsPath: "/nowhere/a.slp", scope: 0, isNeeded: true };
      const [found] = await findLocalVideos([video], { moved: [{ from, to }] });
      deepEqual(found?.match?.paths, [clip]);
    }
  }));

Deno.test("an invalid command line is refused before anything is uploaded", () =>
  inFolder(async (folder) => {
    const cases = [
      ["train", /No configuration was given/],
      ["train -c training_config -d .", /names no training labels/],
      ["train -c training_config -d . labels.slp", /Invalid override/],
      ["train -c training_config -d . trainer_config.ckpt_dir=${x}", /interpolation/],
      ["train --prefix-map a", /--prefix-map takes 2 values/],
      ["predict --head_ckpt_path x", /--head_ckpt_path.*SLEAP_RTC_LOCAL=1/],
      ["predict -i a -m b -b many", /--batch_size takes a number/],
      ["predict -i a -m b --frames 0-1,000", /ambiguous/],
      ["predict -i ./clip.mp4 -m . --anchor_part --overlay_path", /simple name/],
    ] as const;
    for (const [line, complaint] of cases) {
      const io = fakeIo({ env: { SLEAP_RTC_HOME: folder } });
      const args = line.split(" ").map((word) => word.replace(/^\./, folder));
      equal(await enter(["sleap-nn", ...args], io), 2, line);
      match(io.errLines.join("\n"), complaint);
    }
  }));

Deno.test("no output replaces an input, under any of its names", () =>
  inFolder(async (folder) => {
    const at = (name: string) => join(folder, name);
    const labels = await samplePackage(folder);
    await Deno.symlink(labels, at("soft.slp"));
    await Deno.link(labels, at("hard.slp"));
    await Deno.symlink(folder, at("again"));
    await Deno.symlink(at("clip.mp4"), at("x.analysis.h5"));
    for (
      const [input, output] of [
        ["fly.pkg.slp", "fly.pkg.slp"],
        ["soft.slp", "fly.pkg.slp"],
        ["fly.pkg.slp", "soft.slp"],
        ["fly.pkg.slp", "hard.slp"],
        ["fly.pkg.slp", "again/fly.pkg.slp"],
        ["clip.mp4", "best.ckpt"],
        ["clip.mp4", "x.slp"],
      ] as const
    ) {
      const call = await predictCall("predict", [
        "-i",
        at(input),
        "-m",
        folder,
        "-o",
        at(output),
        "--output_format=analysis_h5",
      ]);
      await using job = await call.prepare([]);
      throws(() => call.place(job), /would replace the input/, output);
    }
    await Deno.mkdir(at("run"));
    await Deno.writeTextFile(at("run/training_config.yaml"), configOf("centroid"));
    const call = await trainCall([
      at("run/training_config.yaml"),
      `data_config.train_labels_path=[${labels}]`,
      `trainer_config.ckpt_dir=${folder}`,
      "trainer_config.run_name=run",
    ]);
    await using job = await call.prepare([]);
    equal(
      placeOfResult("run/training_config.yaml", call.place(job).layout ?? []),
      "./run-1/training_config.yaml",
    );
  }));

Deno.test("a model joins the run folder that its previews have created", () =>
  inFolder(async (folder) => {
    const config = join(folder, "config.yaml");
    const run = join(folder, "models", "run.n=4");
    await Deno.writeTextFile(config, configOf("centroid"));
    const call = await trainCall([
      config,
      `data_config.train_labels_path=[${await samplePackage(folder)}]`,
      `trainer_config.ckpt_dir=${dirname(run)}`,
      'trainer_config.run_name="run.n=4"',
      "trainer_config.visualize_preds_during_training=true",
      "trainer_config.zmq.publish_port=9001",
    ]);
    ok(call.hasPreviews);
    await using job = await call.prepare([]);
    const { outputFolder, layout } = call.place(job);
    const results = await ResultFolder.prepare(outputFolder, newJobId(), layout);
    {
      using previews = new PreviewFolder(run, SILENT_LOG);
      previews.write("train.0000.png", Uint8Array.of(1));
      deepEqual(readdirSync(join(run, "viz")), ["train.0000.png"]);
      await Deno.mkdir(join(results.files, "run.n=4"), { recursive: true });
      const weights = join(results.files, "run.n=4", "best.ckpt");
      await Deno.writeTextFile(weights, "w");
      const model = { ...await digestFile(weights), path: `${job.spec.run_name}/best.ckpt` };
      await results.complete({ files: [model] });
      await results.finish();
    }
    deepEqual(readdirSync(run), ["best.ckpt"]);
    deepEqual(readdirSync(outputFolder), ["run.n=4"]);
  }));
