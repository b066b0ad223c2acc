/** Tests how `train` turns its arguments into a request. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { runNameOf } from "../../lib/protocol/given_name.ts";
import { decodeNames } from "../../lib/text/name_encoding.ts";
import { type TrainingOptions } from "../../lib/planning/training_inputs.ts";
import { prepareTraining } from "../../lib/planning/training_request.ts";
import { makeZip } from "../sleap/labels/archive/zip_maker.ts";
import { withFolder } from "../support/condition.ts";
import { writeOutsideLabels } from "../support/outside_labels.ts";
import { configOf, isUsageError, notesOf, samplePackage, TRAINING } from "./request_scene.ts";

Deno.test("a faulty bundled configuration is not skipped, and a trained model's is not used", () =>
  withFolder(async (folder) => {
    await samplePackage(folder);
    const old = join(folder, "models", "old");
    await Deno.mkdir(old, { recursive: true });
    const write = (name: string, text: string) => Deno.writeTextFile(join(folder, name), text);
    await write("centered.yaml", configOf("centered_instance"));
    for (const name of ["initial_config.yaml", "training_config.yaml", "best.ckpt"]) {
      await write(`models/old/${name}`, configOf("bottomup"));
    }
    await write("metrics.json", `{"x": "${"x".repeat(300 * 1024)}"}`);
    await write("notes.json", "{ not JSON");
    const flags: TrainingOptions = { ...TRAINING, file: folder };
    await using job = await prepareTraining(flags);
    ok(job.spec.kind === "train" && job.spec.runner === "sleap-nn");
    deepEqual(job.spec["model_types"], ["centered_instance"]);
    const faulty: [string, RegExp][] = [
      [configOf("centroid", "wing"), /^centroid\.yaml, line 7: .*"wing"/],
      [
        configOf("centroid").replace("centroid:", "centroid: ["),
        /Cannot read the configuration as YAML/,
      ],
      [
        JSON.stringify({ model_config: {} }),
        /^centroid\.yaml, line 1: model_config.backbone_config is missing/,
      ],
    ];
    for (const [text, message] of faulty) {
      await write("centroid.yaml", text);
      await rejects(prepareTraining(flags), isUsageError(3, message));
    }
  }));

Deno.test("a configuration may name local files only if they are uploaded", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    const config = join(folder, "a.yaml");
    const saying = (key: string) =>
      configOf("centroid").replace("trainer_config: {}", `trainer_config: {${key}}`);
    const flags: TrainingOptions = { ...TRAINING, file, configs: [config] };
    await Deno.writeTextFile(config, saying("resume_ckpt_path: /home/ann/best.ckpt"));
    await rejects(prepareTraining(flags), isUsageError(3, /a\.yaml, line 8: .*--resume FILE/));
    const checkpoint = join(folder, "best.ckpt");
    await Deno.writeTextFile(checkpoint, "");
    await using _job = await prepareTraining({ ...flags, resume: checkpoint });
  }));

Deno.test("run names are derived from file names", () => {
  const cases: [string, string][] = [
    ["labels.pkg.slp", "labels"],
    ["data/fly labels.PKG.SLP", "fly-labels"],
    ["data/fly labels.zip", "fly-labels"],
    ["--odd.slp", "odd"],
    ["東京.slp", "東京"],
    ["!.slp", "training"],
    [`${"x".repeat(80)}.slp`, "x".repeat(64)],
  ];
  for (const [file, name] of cases) equal(decodeNames(runNameOf(file)), name);
});

Deno.test("a training with the demo runner is checked before anything is sent", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    const flags: TrainingOptions = { ...TRAINING, file, runner: "demo", epochs: 3 };
    await using job = await prepareTraining(flags);
    deepEqual(job.spec, {
      kind: "train",
      runner: "demo",
      package: "fly.pkg.slp",
      run_name: "fly",
      max_epochs: 3,
    });
    match(notesOf(job), /3 labelled frames, 3 keypoints/);
    const text = join(folder, "text.slp");
    await Deno.writeTextFile(text, "{}");
    const outside = join(folder, "outside.slp");
    await writeOutsideLabels(outside, ["/home/ann/clip.mp4"]);
    const cases: [Partial<TrainingOptions>, number, RegExp][] = [
      [{ configs: ["c.yaml"] }, 2, /--runner demo takes no --config/],
      [{ resume: "c.ckpt" }, 2, /--runner demo takes no --resume/],
      [{ file: text }, 3, /as SLEAP labels: it is a (text|JSON) file/],
      [{ file: outside }, 3, /it does not include the images from "\/home\/ann\/clip\.mp4"/],
      [{ file: join(folder, "none.slp") }, 3, /no such file/],
      [
        { runner: "sleap-nn", configs: [join(folder, "none.yaml")] },
        3,
        /none\.yaml does not exist/,
      ],
      [{ runName: "../up" }, 2, /run_name/],
    ];
    for (const [change, exitCode, message] of cases) {
      await rejects(prepareTraining({ ...flags, ...change }), isUsageError(exitCode, message));
    }
  }));

Deno.test("several configurations are several models, and each is checked", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    const centroid = join(folder, "a.yaml");
    const centered = join(folder, "b.json");
    await Deno.writeTextFile(centroid, configOf("centroid"));
    await Deno.writeTextFile(centered, configOf("centered_instance"));
    await using job = await prepareTraining({ ...TRAINING, file, configs: [centroid, centered] });
    const { spec } = job;
    ok(spec.kind === "train" && spec.runner === "sleap-nn");
    deepEqual(spec["model_types"], ["centroid", "centered_instance"]);
    equal(spec["config_content"], configOf("centroid"));
    deepEqual(spec["next_config_contents"], [configOf("centered_instance")]);
    await Deno.writeTextFile(centered, configOf("centered_instance", "wing"));
    await rejects(
      prepareTraining({ ...TRAINING, file, configs: [centroid, centered] }),
      isUsageError(3, /b\.json, line 7: .*"wing", which is not in the skeleton/),
    );
  }));

Deno.test("results for a package from an archive name its videos, because the package is temporary", () =>
  withFolder(async (folder) => {
    const labels = await samplePackage(folder);
    const file = join(folder, "fly.zip");
    const entries = [{ name: "fly.pkg.slp", data: await Deno.readFile(labels) }];
    await Deno.writeFile(file, makeZip({ entries }));
    for (const [given, wanted] of [[file, "if_possible"], [labels, undefined]] as const) {
      await using job = await prepareTraining({ ...TRAINING, file: given });
      equal(job.spec["restore_source_videos"], wanted);
    }
  }));

Deno.test("an archive supplies its configurations and videos, and is cleaned up afterwards", () =>
  withFolder(async (folder) => {
    const labels = join(folder, "labels.slp");
    await writeOutsideLabels(labels, ["C:\\ann\\fly\\clip.mp4", "/elsewhere/other.mp4"]);
    const text = (content: string) => new TextEncoder().encode(content);
    const file = join(folder, "fly.zip");
    await Deno.writeFile(
      file,
      makeZip({
        entries: [
          { name: "job/labels.slp", data: await Deno.readFile(labels) },
          { name: "job/a_centered.yaml", data: text(configOf("centered_instance")) },
          { name: "job/centroid.yaml", data: text(configOf("centroid")) },
          { name: "job/jobs.yaml", data: text("training: []\n") },
          { name: "job/clip.mp4", data: text("frames") },
          { name: "job/train-script.sh", data: text("rm -rf /\n") },
        ],
      }),
    );
    const settings = [{ from: "/ann", to: "lab:ann" }];
    const job = await prepareTraining(
      { ...TRAINING, file, maps: [{ from: "/elsewhere", to: "lab:fly" }] },
      settings,
    );
    const { spec } = job;
    ok(spec.kind === "train" && spec.runner === "sleap-nn");
    deepEqual(spec["model_types"], ["centroid", "centered_instance"]);
    deepEqual(job.videos?.flatMap(({ files }) => files), [
      "C:\\ann\\fly\\clip.mp4",
      "/elsewhere/other.mp4",
    ]);
    deepEqual(spec.maps, [{ from: "/elsewhere", to: "lab:fly" }, ...settings]);
    deepEqual(job.sources, [join(job.packagePath, "..", "clip.mp4")]);
    match(String(job.videoNotes), /other\.mp4 in .* was not found on this computer/);
    // The output names the labels file that was chosen from the archive.
    match(notesOf(job), /^Labels .*fly\.zip \(job\/labels\.slp\): /);
    ok(existsSync(job.packagePath));
    await job[Symbol.asyncDispose]();
    equal(existsSync(job.packagePath), false);
  }));

Deno.test("a folder supplies every image of a sequence, and a large project all its videos", () =>
  withFolder(async (folder) => {
    const pictures = ["1.png", "2.png", "3.png"].map((name) => `/home/ann/fly/frames/${name}`);
    const clips = Array.from({ length: 1_200 }, (_, index) => `C:\\lab\\day ${index}\\clip.mp4`);
    await writeOutsideLabels(join(folder, "labels.slp"), [pictures, ...clips]);
    await Deno.writeTextFile(join(folder, "single.yaml"), configOf("centroid"));
    const files = ["frames/1.png", "frames/2.png", "frames/3.png", "frames/4.png"];
    for (const file of [...files, ...clips.map((_, index) => `day ${index}/clip.mp4`)]) {
      await Deno.mkdir(dirname(join(folder, file)), { recursive: true });
      await Deno.writeTextFile(join(folder, file), "");
    }
    const maps = ["/home/ann/fly", "C:\\lab"].map((from) => ({ from, to: folder }));
    await rejects(prepareTraining({ ...TRAINING, file: folder }), {
      maps: [{ from: "/home/ann/fly/frames", to: join(folder, "frames") }, maps[1]],
    });
    await using job = await prepareTraining({ ...TRAINING, file: folder, maps });
    const wanted = [...files.slice(0, 3), ...clips.map((_, day) => `day ${day}/clip.mp4`)];
    deepEqual(job.sources, wanted.map((file) => join(folder, file)));
  }));

Deno.test("a training resumes from a checkpoint of earlier results, with a note", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    const config = join(folder, "c.yaml");
    await Deno.writeTextFile(config, configOf("centroid"));
    const run = join(folder, "results", "fly");
    await Deno.mkdir(run, { recursive: true });
    const flags = { ...TRAINING, file, configs: [config], resume: join(folder, "results") };
    await rejects(
      prepareTraining(flags),
      isUsageError(3, /contains no trained model \(best\.ckpt/),
    );
    await Deno.writeTextFile(join(run, "best.ckpt"), "weights");
    await using job = await prepareTraining(flags);
    ok(job.spec.kind === "train" && job.spec.runner === "sleap-nn");
    equal(job.spec["resume_ckpt"], "resume/checkpoint.ckpt");
    deepEqual(job.others, [{ path: "resume/checkpoint.ckpt", local: join(run, "best.ckpt") }]);
    match(notesOf(job), /Resuming from .*best\.ckpt/);
    await Deno.mkdir(join(folder, "results", "other"));
    await Deno.writeTextFile(join(folder, "results", "other", "best.ckpt"), "weights");
    await rejects(prepareTraining(flags), isUsageError(3, /contains several models.*fly.*other/));
    const astray = { ...flags, resume: join(folder, "none") };
    await rejects(prepareTraining(astray), isUsageError(3, /none does not exist/));
  }));

Deno.test("a model with no epochs left is refused before the upload", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    const run = join(folder, "run");
    await Deno.mkdir(run);
    await Deno.writeTextFile(join(run, "best.ckpt"), "weights");
    await Deno.writeTextFile(join(run, "training_config.yaml"), configOf("centroid"));
    await Deno.writeTextFile(join(run, "training_log.csv"), "epoch,val/loss\n0,0.5\n1,0.4\n");
    const flags: TrainingOptions = { ...TRAINING, file, resume: run, epochs: 2 };
    await rejects(prepareTraining(flags), isUsageError(3, /already trained for 2 epochs/));
  }));

Deno.test("a job package of SLEAP 1.4 is trained by its own configuration", () =>
  withFolder(async (folder) => {
    await samplePackage(folder);
    const heads = { centroid: { sigma: 2.5 }, single_instance: null };
    const config = {
      data: {},
      model: { backbone: { unet: {} }, heads },
      optimization: { epochs: 7 },
    };
    await Deno.writeTextFile(join(folder, "centroid.json"), JSON.stringify(config));
    await Deno.writeTextFile(join(folder, "jobs.yaml"), "training: []\n");
    await using job = await prepareTraining({ ...TRAINING, file: folder });
    deepEqual(job.spec["model_types"], ["centroid"]);
    equal(job.spec["config_content"], JSON.stringify(config));
  }));

Deno.test("a video beside the labels is uploaded if no worker has it", () =>
  withFolder(async (folder) => {
    const file = join(folder, "labels.slp");
    await writeOutsideLabels(file, ["C:\\ann\\clip.mp4"]);
    await using alone = await prepareTraining({ ...TRAINING, file });
    equal(alone.sources?.length, 0);
    await Deno.writeTextFile(join(folder, "clip.mp4"), "frames");
    await using job = await prepareTraining({ ...TRAINING, file });
    deepEqual(job.sources, [join(folder, "clip.mp4")]);
  }));
