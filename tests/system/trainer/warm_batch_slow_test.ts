/** Checks that a worker that keeps sleap-nn loaded predicts exactly as sleap-nn does. */

import { doesNotMatch, match } from "node:assert/strict";
import { lacks } from "../../requirements.ts";
import { report, sized } from "../../support/test_size.ts";
import { awaitStandby, compareBatch } from "../harness/batch_comparison.ts";
import { PIPELINES, SleapNnLab } from "../harness/sleap_nn_lab.ts";

// PyTorch rounds differently with another number of threads.
Deno.env.set("OMP_NUM_THREADS", "1");

const TESTED = sized<Record<string, readonly string[]>>({
  "single-instance": PIPELINES["single-instance"],
}, PIPELINES);

for (const [pipeline, heads] of Object.entries(TESTED)) {
  Deno.test(`sleap-nn: a ${pipeline} batch equals one direct run per video`, {
    ignore: lacks("sleap-nn"),
  }, async () => {
    await using lab = await SleapNnLab.open();
    const videos = await lab.videos(sized(2, 3), 40);
    const models: string[] = [];
    for (const head of heads) models.push(await lab.model(head));
    const worker = await lab.addWorkerWithStandby();
    await awaitStandby(worker, 1);
    report(await compareBatch(lab, { videos, models, folder: lab.path("batch"), loop: "shell" }));
    doesNotMatch(worker.program.text.stderr, /standby_missed|standby_failed/);
    match(await Deno.readTextFile(lab.path("batch/job/quality.csv")), /clip2\.mp4",40,40,1,/);
  });
}
