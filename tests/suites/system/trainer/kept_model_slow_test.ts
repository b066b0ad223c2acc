/** Checks with the real sleap-nn that a kept model carries nothing from one video to the next. */

import { equal } from "node:assert/strict";
import { join } from "node:path";
import { lacks } from "../../../requirements.ts";
import { PYTHON_SOURCES } from "../../../support/python_sources.ts";
import { fullSizeTest } from "../../../support/test_size.ts";
import { PIPELINES, SleapNnLab } from "../harness/sleap_nn_lab.ts";

const PROGRAM = join(import.meta.dirname ?? ".", "kept_model.py");
const TESTED = [
  PIPELINES["top-down"],
  PIPELINES["bottom-up"],
  PIPELINES["single-instance"],
  ["multi_class_bottomup"],
];

Deno.env.set("OMP_NUM_THREADS", "1");

// `warm_batch_slow_test.ts` makes this comparison through a worker, for one type of model.
fullSizeTest({
  name: "sleap-nn: one load of a model gives the results of one process per video",
  ignore: Deno.build.os !== "linux" || lacks("sleap-nn"),
}, async () => {
  await using lab = await SleapNnLab.open();
  await lab.videos(2, 20);
  const pipelines: string[] = [];
  for (const heads of TESTED) {
    const models: string[] = [];
    for (const head of heads) models.push(await lab.model(head));
    pipelines.push(models.join(","));
  }
  const { code, stderr } = await new Deno.Command(lab.python, {
    args: ["-B", PROGRAM, lab.path("videos"), ...pipelines],
    cwd: lab.path(),
    env: PYTHON_SOURCES,
  }).output();
  equal(code, 0, new TextDecoder().decode(stderr));
});
