/** Tests a training's additional training labels and its validation labels. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { type TrainingOptions } from "../../lib/planning/training_inputs.ts";
import { prepareTraining } from "../../lib/planning/training_request.ts";
import { withFolder } from "../support/condition.ts";
import { writeOutsideLabels } from "../support/outside_labels.ts";
import { configOf, isUsageError, notesOf, samplePackage, TRAINING } from "./request_scene.ts";

Deno.test("validation labels are inspected and uploaded", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    const config = join(folder, "a.yaml");
    const saying = configOf("centroid").replace(
      "data_config: {}",
      "data_config: {val_labels_path: [x]}",
    );
    await Deno.writeTextFile(config, saying);
    const validation = join(folder, "val");
    await writeOutsideLabels(validation, ["/home/ann/clip.mp4"]);
    const local = await samplePackage(join(folder, "held"), 2);
    const flags: TrainingOptions = { ...TRAINING, file, configs: [config], valLabels: [local] };
    await using job = await prepareTraining(flags);
    ok(job.spec.kind === "train" && job.spec.runner === "sleap-nn");
    deepEqual(job.spec["val_packages"], ["validation/1/fly.pkg.slp"]);
    deepEqual(job.others, [{ path: "validation/1/fly.pkg.slp", local }]);
    match(notesOf(job), /Validation .*fly\.pkg\.slp: 3 labelled frames/);
    const wrong: [Partial<TrainingOptions>, number, RegExp][] = [
      [{ valLabels: [config] }, 3, /as SLEAP labels: it is a (text|JSON) file/],
      [{ valLabels: [] }, 3, /val_labels_path is a list.*--val-labels/],
      [{ runner: "demo", configs: [] }, 2, /--runner demo takes no --val-labels/],
      [{ valLabels: [validation] }, 3, /val has the keypoints .*, but .*fly\.pkg\.slp has head/],
    ];
    for (const [change, exitCode, message] of wrong) {
      await rejects(prepareTraining({ ...flags, ...change }), isUsageError(exitCode, message));
    }
  }));

Deno.test("one model trains on several labels files, even if they have the same name", () =>
  withFolder(async (folder) => {
    const files: string[] = [];
    for (const day of ["monday", "tuesday", "friday", "a", "b", "c"]) {
      files.push(await samplePackage(join(folder, day), files.length));
    }
    const valLabels = files.splice(3);
    const [file = "", ...moreFiles] = files;
    const flags: TrainingOptions = { ...TRAINING, file, moreFiles };
    await using job = await prepareTraining(flags);
    deepEqual(job.spec["more_packages"], ["more/1/fly.pkg.slp", "more/2/fly.pkg.slp"]);
    deepEqual(job.others.map(({ local }) => local), moreFiles);
    equal(job.models?.labelledFrames, 9);
    await using judged = await prepareTraining({ ...flags, valLabels });
    const names = ["1", "2", "3"].map((index) => `validation/${index}/fly.pkg.slp`);
    deepEqual(judged.spec["val_packages"], names);
    match(notesOf(job), /monday.*\n.*tuesday.*\n.*friday/);
    const wrong: [Partial<TrainingOptions>, number, RegExp][] = [
      [{ predict: true }, 2, /--predict works with only one labels file/],
      [{ valLabels: valLabels.slice(1) }, 2, /one validation labels file, or one for each/],
      [{ runner: "demo" }, 2, /--runner demo takes no second file of labels/],
      [
        { moreFiles: [join(folder, "none.slp")] },
        3,
        /none\.slp as SLEAP labels: the file does not exist/,
      ],
    ];
    for (const [change, exitCode, message] of wrong) {
      await rejects(prepareTraining({ ...flags, ...change }), isUsageError(exitCode, message));
    }
  }));

Deno.test("validation labels that a configuration names are uploaded if they exist locally", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(join(folder, "train"), 2);
    const local = await samplePackage(folder);
    const prepared = async (...named: readonly string[]) => {
      const configs: string[] = [];
      for (const [index, labels] of named.entries()) {
        const config = join(folder, `${index}.yaml`);
        const data = `data_config: {val_labels_path: ${labels}}`;
        await Deno.writeTextFile(config, configOf("centroid").replace("data_config: {}", data));
        configs.push(config);
      }
      await using job = await prepareTraining({ ...TRAINING, file, configs });
      return job.others;
    };
    const sent = [{ path: "validation/1/fly.pkg.slp", local }];
    deepEqual(await prepared("[fly.pkg.slp]"), sent);
    deepEqual(await prepared(local, "fly.pkg.slp"), sent);
    deepEqual(await prepared("null"), []);
    for (const labels of [["[gone.slp]"], ["[fly.pkg.slp, gone.slp]"], ["fly.pkg.slp", "x"]]) {
      await rejects(prepared(...labels), isUsageError(3, /val_labels_path.*--val-labels/));
    }
  }));
