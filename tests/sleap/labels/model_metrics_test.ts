/** Tests reading model metrics from files that sleap-nn's evaluation wrote. */

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { dirname, join } from "node:path";
import { metricsLines } from "../../../lib/cli/view/metrics_text.ts";
import type { SplitRecord } from "../../../lib/sleap/labels/core/validation_overlap.ts";
import { readModelMetrics } from "../../../lib/sleap/labels/model_metrics.ts";
import { pageMetricsOf } from "../../../lib/web/model_figures.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { withFolder } from "../../support/condition.ts";

const saved = (name: string) => Deno.readTextFileSync(fixture(`sleap-nn-0.3.5/${name}`));
const MODEL = {
  "m/best.ckpt": "",
  "m/training_config.yaml": saved("single_instance-training_config.yaml"),
};

async function read(contents: Readonly<Record<string, string>>, record: SplitRecord = {}) {
  const unread: string[] = [];
  const rows: Awaited<ReturnType<typeof readModelMetrics>> = [];
  await withFolder(async (folder) => {
    for (const [path, text] of Object.entries(contents)) {
      await Deno.mkdir(dirname(join(folder, path)), { recursive: true });
      await Deno.writeTextFile(join(folder, path), text);
    }
    const files = Object.keys(contents).map((path) => ({ path }));
    rows.push(
      ...await readModelMetrics(
        { folder, files },
        {
          unread: (reason) => unread.push(reason),
          recordOf: () => Promise.resolve(record),
          countAnimals: () => Promise.resolve(4),
        },
      ),
    );
  });
  return { rows, unread, lines: metricsLines(rows) };
}

const cases = {
  close: [
    "Error: median 0.19 px, 95th percentile 0.25 px, measured on 2 frames",
    "mAP: 0.527 (1 is best; strict, so use it only to compare models)",
    "Body parts found: precision 1.000, recall 1.000",
    "Weakest body parts: tail (0.25 px), head (0.13 px)",
  ],
  tailless: [
    "Error: median 0.25 px, 95th percentile 0.25 px, measured on 2 frames",
    "mAP: 0.000 (too few poses are whole and within 6% of the animal's size; judge by the error and recall)",
    "Body parts found: precision 1.000, recall 0.500",
    "Weakest body parts: head (0.25 px)",
    "Never found, or not labelled: tail",
  ],
  unmatched: [
    "Error: unknown, because no predicted point matches a label",
    "mAP: 0.000 (1 is best; strict, so use it only to compare models)",
  ],
  centroid: [
    "Error: median 7.8 px, 95th percentile 7.8 px, measured on 2 frames",
    "Animals found: precision 1.000, recall 0.750",
  ],
};
for (const [name, figures] of Object.entries(cases)) {
  Deno.test(`model metrics: ${name} predictions`, async () => {
    const { lines, unread } = await read({
      ...MODEL,
      "m/metrics.train.0.json": saved("close-metrics.json"),
      "m/metrics.val.0.json": saved(`${name}-metrics.json`),
    });
    deepEqual([unread, lines.map((line) => line.trim())], [[], [
      "Quality of the single_instance model on the validation frames of flies.pkg.slp:",
      ...figures,
    ]]);
  });
}

Deno.test("model metrics: each validation set has a row, with exact values", async () => {
  const { rows, lines } = await read({
    ...MODEL,
    "m/metrics.val.0.json": saved("unmatched-metrics.json"),
    "m/metrics.val.1.json": saved("tailless-metrics.json"),
  });
  deepEqual(rows[1], {
    model: "m",
    type: "single_instance",
    validation_set: 1,
    error_median_px: 0.25,
    error_p95_px: 0.25,
    map: 0,
    precision: 1,
    recall: 0.5,
    counted: "body_parts",
    weakest_parts: [{ name: "head", error_median_px: 0.25 }],
    unmatched_parts: ["tail"],
    validation_frames: 2,
    validation_file: null,
    validation_overlap: "none",
    all_sets: {
      validation_frames: 2,
      error_median_px: 0.25,
      error_p95_px: 0.25,
      map: 0,
      precision: 1,
      recall: 0.5,
    },
  });
  ok(lines.includes("Quality of the single_instance model on validation set 1:"));
});

Deno.test("model metrics: a set in which the model has found nothing counts in the total", async () => {
  const totals = [];
  for (const name of ["close", "centroid"]) {
    const { rows } = await read({
      ...MODEL,
      "m/labels_gt.val.0.slp": "",
      "m/labels_gt.val.1.slp": "",
      "m/metrics.val.1.json": saved(`${name}-metrics.json`),
    });
    deepEqual(rows.map(({ validation_set }) => validation_set), [0, 1]);
    totals.push([rows[0]?.all_sets?.map?.toFixed(3), rows[0]?.all_sets?.recall]);
  }
  deepEqual(totals, [["0.263", 1], [undefined, 0.375]]);
});

Deno.test("model metrics: test figures cover all test files, and add no row", async () => {
  const config = MODEL["m/training_config.yaml"];
  const { rows, lines } = await read({
    ...MODEL,
    "m/training_config.yaml": config.replace(
      "test_file_path: null",
      "test_file_path: [a.slp, b.slp]",
    ),
    "m/metrics.val.0.json": saved("close-metrics.json"),
    "m/metrics.test.0.json": saved("close-metrics.json"),
    "m/metrics.test.1.json": saved("tailless-metrics.json"),
  });
  deepEqual(rows.map(({ test }) => [test?.frames, test?.recall]), [[4, 0.75]]);
  ok(lines.includes("Quality of the single_instance model on the test labels a.slp, b.slp:"));
  deepEqual(pageMetricsOf(rows).map(({ setName }) => setName), ["", "test labels"]);
});

Deno.test("model metrics: test figures are withheld if the model may have seen those frames", async () => {
  const config = MODEL["m/training_config.yaml"];
  const files = {
    ...MODEL,
    "m/training_config.yaml": config.replace("test_file_path: null", "test_file_path: [a.slp]"),
    "m/metrics.test.0.json": saved("close-metrics.json"),
  };
  for (const testOverlap of ["some", "unknown"] as const) {
    const { rows, lines } = await read(files, { testOverlap });
    deepEqual(rows.map(({ test, test_overlap }) => [test, test_overlap]), [[
      undefined,
      testOverlap,
    ]]);
    match(lines.join(), /No test figures for the single_instance model/);
    deepEqual(pageMetricsOf(rows).at(-1)?.figures.map(([name]) => name), ["Warning"]);
  }
});

Deno.test("model metrics: an mAP that is shown as 0 is explained, also on the dashboard", async () => {
  const explained = [];
  for (const map of [0, 0.0004, 0.001]) {
    const { rows, lines } = await read({
      ...MODEL,
      "m/metrics.val.0.json": JSON.stringify({
        distance_metrics: { p50: 2.5, p95: 4 },
        voc_metrics: { "oks_voc.mAP": map },
        visibility_metrics: { precision: 1, recall: 1 },
      }),
    });
    const views = [lines.join(), JSON.stringify(pageMetricsOf(rows))];
    explained.push(views.map((view) => view.includes("within 6% of the animal's size")));
  }
  deepEqual(explained, [[true, true], [true, true], [false, false]]);
});

/** A model with these settings, whose sets have one distance for each animal, at these frames. */
function modelWith(settings: string, ...sets: [frame: number, distance: number | null][][]) {
  const files = sets.map((set, at) => {
    const distance_metrics = {
      p50: set[0]?.[1],
      p95: 9,
      dists: set.map(([, distance]) => distance),
      frame_idxs: set.map(([frame]) => frame),
      video_paths: set.map(() => "cage.mp4"),
    };
    return [`metrics.val.${at}.json`, JSON.stringify({ distance_metrics })] as const;
  });
  const config = `model_config: { head_configs: { centroid: {} } }\n${settings}`;
  return { "best.ckpt": "", "training_config.yaml": config, ...Object.fromEntries(files) };
}

Deno.test("model metrics: each set names its file, and the total pools their points", async () => {
  const { rows, lines } = await read(modelWith(
    "data_config: { train_labels_path: [/lab/mice.slp, 'C:\\lab\\fixes.slp'] }",
    [[0, 1], [0, 2], [5, 3], [6, null]],
    [[0, 13]],
  ));
  deepEqual(lines, [
    "Quality of the centroid model on the validation frames of mice.slp:",
    "  Error: median 1.0 px, 95th percentile 9.0 px, measured on 2 frames",
    "Quality of the centroid model on the validation frames of fixes.slp:",
    "  Error: median 13.0 px, 95th percentile 9.0 px, measured on 1 frame",
    "Quality of the centroid model on all its validation frames:",
    "  Error: median 2.5 px, 95th percentile 11.5 px, measured on 3 frames",
  ]);
  deepEqual(pageMetricsOf(rows).map(({ setName, figures }) => [setName, figures.at(-1)?.[1]]), [
    ["all files", "3 frames of mice.slp, fixes.slp"],
    ["mice.slp", "2 frames of mice.slp"],
    ["fixes.slp", "1 frame of fixes.slp"],
  ]);
});

Deno.test("model metrics: a total names the validation and test files that it leaves out", async () => {
  const files = "train_labels_path: [day.slp, night.slp], test_file_path: [dusk.slp, noon.slp]";
  const { rows, lines } = await read({
    ...modelWith(`data_config: { ${files} }`, [[0, 1]]),
    "metrics.test.1.json": saved("close-metrics.json"),
  });
  for (const shown of [lines.join(), JSON.stringify(pageMetricsOf(rows))]) {
    match(shown, /leaves out night\.slp, where.*leaves out dusk\.slp, where/);
  }
});

Deno.test("model metrics: a validation file that sleap-nn does not evaluate is not missed", async () => {
  const files = "train_labels_path: [a.slp], val_labels_path: [b.slp, c.slp]";
  const { rows } = await read(modelWith(`data_config: { ${files} }`, [[0, 1]]));
  deepEqual(rows.map(({ validation_file }) => validation_file), ["b.slp"]);
});

Deno.test("model metrics: a repeated file counts once, and equal names get their paths", async () => {
  const trainedOn = "train_labels_path: [/a/labels.slp, /b/labels.slp]";
  const repeated = await read(
    modelWith(`data_config: { ${trainedOn}, val_labels_path: [v.slp, v.slp] }`, [[0, 1]], [[0, 1]]),
  );
  deepEqual(repeated.rows.map(({ all_sets }) => all_sets), [undefined, undefined]);
  deepEqual([repeated.lines.length, pageMetricsOf(repeated.rows).length], [2, 1]);
  const { lines } = await read(modelWith(`data_config: { ${trainedOn} }`, [[0, 1]], [[0, 1]]));
  match(lines.join(), /frames of \/a\/labels\.slp:.*frames of \/b\/labels\.slp:/);
});

const RESUMED = "trainer_config: { resume_ckpt_path: /lab/best.ckpt }";
const overlaps: [string, SplitRecord, string, RegExp | undefined][] = [
  ["", {}, "none", undefined],
  [RESUMED, { overlap: "none" }, "none", undefined],
  [RESUMED, { overlap: "some" }, "some", /was trained on some/],
  [RESUMED, {}, "unknown", /may have been trained/],
  ["data_config: { use_same_data_for_val: true }", {}, "some", /was trained on some/],
  ["trainer_config: { seed: null }", { hasMoved: true }, "unknown", /may have been trained/],
  ["trainer_config: { seed: 1 }", { hasMoved: true }, "none", undefined],
];
for (const [settings, record, overlap, warning] of overlaps) {
  Deno.test(`model metrics: the overlap of {${settings}} with ${JSON.stringify(record)}`, async () => {
    const { rows, lines } = await read(modelWith(settings, [[0, 1]]), record);
    equal(rows[0]?.validation_overlap, overlap);
    equal(rows[0]?.error_median_px === null, warning !== undefined);
    for (const shown of [lines.join(), JSON.stringify(pageMetricsOf(rows))]) {
      match(shown, warning ?? /\d px/);
      if (warning !== undefined) doesNotMatch(shown, /\d px/);
    }
  });
}

Deno.test("model metrics: an identity model shows the share of right names, also in the total", async () => {
  const named = (right: number, compared: number) =>
    JSON.stringify({
      ...JSON.parse(saved("close-metrics.json")),
      identity_metrics: { right, compared },
    });
  const { rows, lines } = await read({
    ...MODEL,
    "m/metrics.val.0.json": named(15, 90),
    "m/metrics.val.1.json": named(10, 10),
  });
  deepEqual(
    lines.flatMap((line) => /right name: (.*)/.exec(line)?.[1] ?? []),
    ["0.167", "1.000", "0.250"],
  );
  equal(new Map(pageMetricsOf(rows)[0]?.figures).get("Animals with the right name"), "0.250");
});

Deno.test("model metrics: a pickle is not read, and a damaged file is named", async () => {
  for (const [name, problems] of [["npz", 0], ["json", 1]] as const) {
    const { rows, lines, unread } = await read({ ...MODEL, [`m/metrics.val.0.${name}`]: "{" });
    deepEqual(rows.map((row) => [row.validation_set, row.error_median_px]), [[null, null]]);
    match(lines.join(), /^No metrics for the single_instance model/);
    equal(unread.filter((reason) => reason.includes("metrics.val.0")).length, problems);
  }
});

Deno.test("model metrics: body parts are not named by a skeleton that does not fit", async () => {
  const { rows } = await read({
    "best.ckpt": "",
    "training_config.yaml": "data_config: { skeletons: [{ nodes: [{ name: nose }] }] }",
    "metrics.val.0.json": saved("close-metrics.json"),
  });
  deepEqual(rows.map((row) => [row.model, row.error_p95_px, row.weakest_parts]), [[".", 0.25, []]]);
});

Deno.test("model metrics: missing ones are explained by the trainer's version", async () => {
  match((await read(MODEL)).lines.join(), /It found no animals in its validation frames/);
  const old = MODEL["m/training_config.yaml"].replace(/^(sleap_nn_version:).*/m, "$1 0.3.1");
  const { lines } = await read({ ...MODEL, "m/training_config.yaml": old });
  match(lines.join(), /a sleap-nn before 0\.3\.2/);
});
