/** Tests the default location of results, without `--output`. */

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import { placeOfResult } from "../../lib/results/result_layout.ts";
import { type JobSpec, jobSpecSchema } from "../../lib/protocol/job/job_spec.ts";
import { projectLayout, resultPlaceFor } from "../../lib/planning/result_place.ts";
import { needsNonRoot } from "../requirements.ts";
import { SAMPLE_CONFIG } from "../sleap/config/sample_config.ts";
import { withFolder } from "../support/condition.ts";

const now = new Date(2026, 7, 7, 17, 56, 58);
const nowMs = now.getTime();
const training = { kind: "train", runner: "sleap-nn", package: "mice.pkg.slp", run_name: "mice" };
const one = jobSpecSchema.parse({
  ...training,
  config_content: SAMPLE_CONFIG,
  model_types: ["centroid"],
});
const two = jobSpecSchema.parse({
  ...training,
  config_content: SAMPLE_CONFIG,
  next_config_contents: [SAMPLE_CONFIG],
  model_types: ["centroid", "centered_instance"],
});
const demo = jobSpecSchema.parse({ ...training, runner: "demo" });
const tracking = jobSpecSchema.parse({
  kind: "track",
  runner: "sleap-nn",
  package: "day 1.mp4",
  run_name: "day-1",
  models: ["models/1"],
});

const trained = (...types: string[]) => ({ types, labelledFrames: 181 });

/** Names as `sleap` 1.6.6 gives them (`setup_new_run_folder`, `make_predict_cli_call`). */
const named: [
  what: string,
  job: { readonly spec: JobSpec; readonly models?: ReturnType<typeof trained> },
  path: string,
  place: string,
][] = [
  [
    "a model",
    { spec: one, models: trained("centroid") },
    "mice/best.ckpt",
    "models/260807_175658.centroid.n=181/best.ckpt",
  ],
  [
    "a second one",
    { spec: two, models: trained("centroid", "centered_instance") },
    "mice.2.centered_instance/viz/1.png",
    "models/260807_175658.centered_instance.n=181/viz/1.png",
  ],
  [
    "a second one of the same type",
    {
      spec: jobSpecSchema.parse({ ...two, model_types: ["centroid", "centroid"] }),
      models: trained("centroid", "centroid"),
    },
    "mice.2.centroid/best.ckpt",
    "models/260807_175658.2.centroid.n=181/best.ckpt",
  ],
  [
    "a demo model",
    { spec: demo, models: trained("demo") },
    "model.json",
    "models/260807_175658.demo.n=181/model.json",
  ],
  [
    "what lies beside models",
    { spec: one, models: trained("centroid") },
    "arguments.json",
    "models/260807_175658.centroid.n=181/arguments.json",
  ],
  [
    "predictions after a training",
    { spec: one, models: trained("centroid") },
    "predictions.slp",
    "predictions/mice.pkg.slp.260807_175658.predictions.slp",
  ],
  [
    "the warnings of those predictions",
    { spec: one, models: trained("centroid") },
    "sleap-rtc-warnings.txt",
    "predictions/mice.pkg.slp.260807_175658.sleap-rtc-warnings.txt",
  ],
  [
    "predictions",
    { spec: tracking },
    "predictions.slp",
    "predictions/day 1.mp4.260807_175658.predictions.slp",
  ],
];
for (const [what, job, path, place] of named) {
  Deno.test(`result location: ${what} is named as in SLEAP`, () => {
    equal(placeOfResult(path, projectLayout({ ...job, runName: undefined, nowMs })), place);
  });
}

Deno.test("result location: a named run keeps its name", () => {
  const layout = projectLayout({ spec: one, models: trained("centroid"), runName: "lr-1", nowMs });
  equal(placeOfResult("mice/best.ckpt", layout), "models/lr-1.centroid.n=181/best.ckpt");
});

/** The expected project folder for the files in `lab`. "." is the current folder. */
const projects: [what: string, files: string[], given: string, folder: string][] = [
  ["a project", ["mice.slp"], "mice.slp", "lab"],
  ["a package beside its project", ["mice.slp", "mice.pkg.slp"], "mice.pkg.slp", "lab"],
  [
    "a package that SLEAP has exported into models",
    ["mice.slp", "models/a.zip"],
    "models/a.zip",
    "lab",
  ],
  ["a folder with a project", ["mice.slp"], ".", "lab"],
  ["a video beside a project", ["mice.slp", "clip.mp4"], "clip.mp4", "lab"],
  ["a package that was downloaded", ["mice.pkg.slp"], "mice.pkg.slp", "."],
  ["a video alone", ["clip.mp4", "clip.predictions.slp"], "clip.mp4", "."],
];
for (const [what, files, given, wanted] of projects) {
  Deno.test(`place of results: ${what}`, () =>
    withFolder(async (folder) => {
      const lab = join(folder, "inner", "lab");
      await Deno.mkdir(join(lab, "models"), { recursive: true });
      for (const file of files) await Deno.writeTextFile(join(lab, file), "");
      const naming = { spec: one, runName: undefined, nowMs };
      const { outputFolder } = await resultPlaceFor(join(lab, given), naming);
      equal(outputFolder, wanted === "lab" ? lab : Deno.cwd());
    }));
}

Deno.test({
  ...needsNonRoot("place of results: a project that cannot be written to is left alone"),
  fn: () =>
    withFolder(async (folder) => {
      const lab = join(folder, "inner", "lab");
      await Deno.mkdir(lab, { recursive: true });
      await Deno.writeTextFile(join(lab, "mice.slp"), "");
      await Deno.chmod(lab, 0o500);
      const naming = { spec: one, runName: undefined, nowMs };
      const place = await resultPlaceFor(join(lab, "mice.slp"), naming)
        .finally(() => Deno.chmod(lab, 0o700));
      deepEqual(place.outputFolder, Deno.cwd());
    }),
});
