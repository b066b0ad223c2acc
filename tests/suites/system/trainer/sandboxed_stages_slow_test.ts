/** Runs every kind of stage in the real sandbox, with the real sleap-nn, on extracted colour pictures. */

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { globSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { EXPORT_FORMATS } from "../../../../lib/sleap/runner/prediction_export.ts";
import { isExportedFile } from "../../../../lib/sleap/runner/result_files.ts";
import { lacks } from "../../../requirements.ts";
import { sleapPython } from "../../../support/sleap_python.ts";
import { LONG_HANG_MS } from "../harness/condition.ts";
import { endsWith, onStage } from "../harness/stage.ts";
import { SANDBOXED_STAGES } from "./stage_programs.ts";

/** A fish with a red head and a blue tail of equal shape, so only colour tells them apart. */
const PROJECT = `import os, shutil, sys
sys.dont_write_bytecode = True
sys.path.insert(0, sys.argv[1]); os.chdir(sys.argv[2])
from pathlib import Path
import cv2, numpy as np, sleap_io as sio
from sources import SKELETON, enlarge
chance, (y, x) = np.random.default_rng(1), np.mgrid[:48, :64]
for name, count in ("train", 24), ("val", 4), ("test", 6):
    os.mkdir(name)
    paths, poses, pictures = [f"{name}/{at:02}.png" for at in range(count)], [], []
    for path in paths:
        centre, angle = chance.uniform((20, 18), (44, 30)), chance.uniform(0, 6.3)
        reach = 11 * np.array([np.cos(angle), np.sin(angle)])
        poses.append(np.array([centre + reach, centre - reach]))
        red, blue = (230 * np.exp(-((x - a) ** 2 + (y - b) ** 2) / 12) for a, b in poses[-1])
        pictures.append((20 + np.stack([red, 0 * red, blue], axis=-1)).astype(np.uint8))
        cv2.imwrite(path, pictures[-1][..., ::-1])
    paths.append(shutil.copy(paths[0], f"{name}/{count:02}.png"))
    enlarge(Path(paths[-1]))
    video = sio.Video.from_filename([os.path.abspath(path) for path in paths], grayscale=False)
    frames = [sio.LabeledFrame(video, at, [sio.Instance.from_numpy(one, SKELETON)]) for at, one in enumerate(poses)]
    sio.Labels(frames).save(f"{name}.slp")
sio.save_video(np.stack(pictures * 8), "day.mp4")`;

const LEGACY_CONFIG = {
  data: {
    labels: { validation_labels: "val.slp", test_labels: "test.slp" },
    preprocessing: { input_scaling: 1 },
  },
  model: {
    backbone: { unet: { filters: 8, max_stride: 4, output_stride: 2, stem_stride: null } },
    heads: { single_instance: { sigma: 1.5, output_stride: 2 } },
  },
  optimization: { epochs: 3, batch_size: 2, batches_per_epoch: 100, initial_learning_rate: 0.005 },
};

Deno.test("e2e: every kind of stage runs in the sandbox, and a model is as accurate as it says", {
  ignore: lacks("sleap-nn", "sleap-io", "bwrap", "user namespaces"),
}, () =>
  onStage("auto", async ({ folder, lab }) => {
    const sleapNn = Deno.env.get("SLEAP_NN") ?? "";
    await sleapPython(PROJECT, fileURLToPath(new URL("../differential", import.meta.url)), folder);
    await Deno.writeTextFile(join(folder, "config.json"), JSON.stringify(LEGACY_CONFIG));
    const trainer = ["--sleap-nn", sleapNn, "--untried", "--sandbox", "on", "--gpu-memory", "0"];
    const worker = lab.start(
      ["worker", "--json", "--drain-timeout", "0", "--folder", join(folder, "gpu"), ...trainer],
      { OMP_NUM_THREADS: "1" },
    );
    await worker.line(({ event }) => event === "ready", "its ready line", LONG_HANG_MS);

    const programs = new Set<string>();
    const run = async (line: string) => {
      const PATH = dirname(sleapNn) + delimiter + Deno.env.get("PATH");
      const client = lab.start([...line.split(" "), "--json"], { PATH });
      const { stdout } = await endsWith(client, 0, LONG_HANG_MS);
      // An optional stage that fails does not fail its job.
      ok(!stdout.includes("because that step"), stdout);
      for (const plan of globSync("gpu/jobs/*/stages.json", { cwd: folder })) {
        const text = await Deno.readTextFile(join(folder, plan));
        for (const [, name] of text.matchAll(/sleap_rtc_worker\.programs\.(\w+) import main/g)) {
          if (name !== undefined && name !== "warm_client") programs.add(name);
        }
      }
      return JSON.parse(stdout.trim().split("\n").at(-1) ?? "").job;
    };

    const trained = await run("train train.slp --config config.json --output trained");
    const [{ test, validation_frames }] = trained.metrics;
    deepEqual([validation_frames, test.frames, test.files], [4, 6, [join(folder, "test.slp")]]);
    const record = JSON.parse(await Deno.readTextFile(join(folder, "trained/provenance.json")));
    equal(record.request.extracted_frames, true);
    ok(test.error_median_px < 2, JSON.stringify(test));
    ok(!trained.files.some(({ path }: { path: string }) => path.includes("converted")));

    const exports = EXPORT_FORMATS.map((format) => `--export ${format}`).join(" ");
    const measured = await run(`track test.slp --only user --model trained --output a ${exports}`);
    const { accuracy, warnings, files } = measured;
    for (const key of ["error_median_px", "error_p95_px", "map", "recall", "frames"]) {
      ok(Math.abs(accuracy[key] - test[key]) < 1e-4, `${key}: ${JSON.stringify([accuracy, test])}`);
    }
    deepEqual([accuracy.labelled_frames, accuracy.learnt_frames], [6, 0]);
    doesNotMatch(String(warnings), /accuracy/);
    equal(
      files.filter(({ path }: { path: string }) => isExportedFile(path)).length,
      EXPORT_FORMATS.length,
    );
    const learnt = await run("track train.slp --only user --model trained --output b");
    match(learnt.warnings.join(), /trained on 24 of the 24 labelled frames/);
    ok(!("accuracy" in learnt));

    // These pictures are not extracted, so the head is found only if the model has learnt their colours.
    await run("track test --model trained --output c");
    const worst = await sleapPython(
      `import sys, numpy as np, sleap_io as sio
labels, found = ([frame[0].numpy() for frame in sio.load_slp(path)][:6] for path in sys.argv[1:])
print(np.linalg.norm(np.subtract(labels, found), axis=-1).max())`,
      ...["test.slp", "c/predictions.slp"].map((name) => join(folder, name)),
    );
    ok(Number(worst) < 3, worst);

    equal(
      (await run("track day.mp4 --model trained --tracking --shards off --output d")).frames,
      48,
    );
    equal((await run("track day.mp4 --model trained --shards 2 --output e")).frames, 48);
    await run("track e/predictions.slp --tracking --filter-overlapping --output f");
    deepEqual([...programs].sort(), SANDBOXED_STAGES);
  }));
