/** Checks that a worker that keeps sleap-nn loaded predicts exactly as sleap-nn does. */

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { RunFolder } from "../../../../lib/files/jobs/run_folder.ts";
import { GPU_UNNEEDED } from "../../../../lib/sleap/runner/runner.ts";
import { lacks } from "../../../requirements.ts";
import { report, sized } from "../../../support/test_size.ts";
import { awaitStandby, compareBatch } from "../harness/batch_comparison.ts";
import { PIPELINES, SleapNnLab } from "../harness/sleap_nn_lab.ts";
import { jobFolders } from "../harness/supervised_run.ts";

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
    // The last video stays long, so it is tracked while it is predicted.
    const videos = await lab.videos(sized(2, 3), 1_000);
    await lab.videos(videos.length - 1, 40);
    const models: string[] = [];
    for (const head of heads) models.push(await lab.model(head));
    const worker = await lab.addWorkerWithStandby();
    await awaitStandby(worker, 1);
    const folder = lab.path("batch");
    const measured = await compareBatch(lab, { videos, models, folder, loop: "shell" });
    report(measured);
    equal(measured["model_loads"], 1);
    equal(measured["logged_tasks"], videos.length);
    doesNotMatch(worker.program.text.stderr, /standby_missed|standby_failed/);
    match(await Deno.readTextFile(lab.path("batch/job/quality.csv")), /clip1\.mp4",40,40,1,/);
    const printed = jobFolders(lab.path("home", "workers"))
      .map((job) => Deno.readTextFileSync(new RunFolder(join(job, "run")).output));
    // A short task says so before it tracks, a long one after its prediction, and both at their end.
    const steps = new RegExp(`${GPU_UNNEEDED}|Started tracking|in blocks`, "g");
    const short = [GPU_UNNEEDED, "Started tracking", GPU_UNNEEDED];
    const long = ["in blocks", GPU_UNNEEDED, GPU_UNNEEDED];
    const isLong = (text: string) => text.includes("Tracking the frames in blocks");
    for (const text of printed) deepEqual(text.match(steps), isLong(text) ? long : short, text);
    equal(printed.filter(isLong).length, 1, printed.join(""));
  });
}
