/** Tests which trackers `track` refuses, and how its tracker and quality options reach a job. */

import { deepEqual, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { parse } from "@optique/core/parser";
import { openPlanner } from "../../lib/cli/job/job_planning.ts";
import { describeTracking, trackParser } from "../../lib/cli/track.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { planFolders, planJob } from "../../lib/planning/job_plan.ts";
import { checkOptions } from "../../lib/planning/option_check.ts";
import { studyOf } from "../../lib/planning/study.ts";
import { expectedModels } from "../../lib/planning/training_models.ts";
import { shardParts } from "../../lib/planning/video_shards.ts";
import { configOf, isUsageError, samplePackage } from "../planning/request_scene.ts";
import { withFolder } from "../support/condition.ts";
import { fakeIo } from "./fake_io.ts";

/** Plans `track` with a model of each type, for one input or for a watch. */
async function plan(folder: string, line: string, types = ["bottomup"], notes: string[] = []) {
  const models = types.map((type) => join(folder, type));
  for (const type of types) {
    await Deno.mkdir(join(folder, type), { recursive: true });
    await Deno.writeTextFile(join(folder, type, "best.ckpt"), "weights");
    await Deno.writeTextFile(join(folder, type, "training_config.yaml"), configOf(type));
  }
  const input = line.includes("--watch") ? folder : await samplePackage(folder);
  const args = [input, ...models.flatMap((model) => ["--model", model]), ...line.split(" ")];
  const typed = parse(trackParser, args);
  ok(typed.success);
  const io = fakeIo({ env: { SLEAP_RTC_HOME: folder } });
  const description = await describeTracking(typed.value, io);
  const { context } = await openPlanner(typed.value, io);
  return await (typed.value.watch ? planFolders : planJob)(description, {
    ...context,
    tell: (note) => notes.push(note),
  });
}

const REFUSED: readonly (readonly [line: string, message: RegExp])[] = [
  ["--tracker sort", /--tracker sort has no effect without --tracking/],
  ["--link-tracklets --watch", /--link-tracklets has no effect without --tracking/],
  ["--appearance-weight 0.3", /--appearance-weight has no effect without --tracking/],
  ["--tracking --tracker sort --use-flow", /--use-flow, an option of the classic tracker/],
  ["--tracking --tracker sort --min-match-points 0", /--min-match-points, an option of/],
  ["--tracking --tracker ocsort --features image", /combined with --features image/],
  ["--tracking --appearance-weight 0.3 --scoring-method euclidean_dist", /with --scoring-method/],
  ["--tracking --appearance-weight 0.3", /--appearance-weight .* needs an embedding model/],
  ["--tracking --tracker botsort --watch", /--tracker botsort .* needs an embedding model/],
  ["--tracking --features embeddings", /--features embeddings .* needs an embedding model/],
  [
    "--tracking --max-tracks 2 --post-connect-single-breaks",
    /needs the number of animals\. Add --tracking-target-instance-count 2\.$/,
  ],
  ["--tracking --tracking-pre-cull-to-target 1 --watch", /needs the number of animals/],
  ["--tracking --scoring-method iou", /cannot compare keypoints\. Add --features bboxes\.$/],
  ["--tracking --features image", /has no --features image/],
];
for (const [line, message] of REFUSED) {
  Deno.test(`track refuses ${line}`, () =>
    withFolder((folder) => rejects(plan(folder, line), isUsageError(2, message))));
}

for (const mode of ["", " --watch"]) {
  Deno.test(`track${mode} warns once of the options that have no effect`, () =>
    withFolder(async (folder) => {
      const notes: string[] = [];
      await using _planned = await plan(
        folder,
        `--max-tracks 2 --use-flow${mode}`,
        undefined,
        notes,
      );
      deepEqual(notes, ["Warning: --max-tracks and --use-flow have no effect without --tracking."]);
    }));
}

Deno.test("a training that is still to finish must include the embedding model", async () => {
  const check = (...model_types: string[]) => {
    const spec = { kind: "train", runner: "sleap-nn", run_name: "run", model_types };
    const training = expectedModels(jobIdSchema.parse("job-12345678"), spec, "sleap-nn");
    const options = { tracking: true, tracker: "deepsort" };
    return checkOptions({ options, excludeUserLabeled: false }, {
      files: ["a.mp4"],
      models: [],
      training,
    });
  };
  await check("bottomup", "embedding");
  await rejects(check("centroid", "centered_instance"), /needs an embedding model/);
});

Deno.test("a job has the appearance weight as text, as released workers expect", () =>
  withFolder(async (folder) => {
    const line = "--tracking --appearance-weight 0.3";
    await using planned = await plan(folder, line, ["bottomup", "embedding"]);
    ok(!planned.isBatch);
    deepEqual(planned.job.spec["options"], { tracking: true, appearance_weight: "0.3" });
  }));

Deno.test("only the merge of shards gets the tracker", () =>
  withFolder(async (folder) => {
    await using planned = await plan(folder, "--tracking --tracker sort --link-tracklets");
    ok(!planned.isBatch);
    deepEqual(shardParts(planned.job.spec, 2).map(({ spec }) => spec["options"]), [
      {},
      {},
      { tracking: true, tracker: "sort", link_tracklets: true },
    ]);
  }));

Deno.test("--ignore-flag replaces the setting, and a job remembers either", () =>
  withFolder(async (folder) => {
    await Deno.writeTextFile(join(folder, "config.toml"), 'ignore_flags = ["lost_animal"]');
    const ignored = async (line: string) => {
      await using planned = await plan(folder, line);
      return studyOf(planned.description).ignoredFlags;
    };
    deepEqual(await ignored("--watch"), ["lost_animal"]);
    deepEqual(await ignored("--ignore-flag jumps --ignore-flag blank"), ["blank", "jumps"]);
  }));
