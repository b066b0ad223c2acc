/** Compares tracking beside the prediction, and that of shards, with direct runs of sleap-nn. */

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { z } from "zod";
import { shardParts } from "../../../lib/planning/video_shards.ts";
import { namesIn, removeTree } from "../../../lib/os/folder_content.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { readQualityRecord } from "../../../lib/sleap/quality/quality_record.ts";
import {
  FRAMES_CHECKPOINT_NAME,
  QUALITY_NAME,
  SURVEY_NAME,
  TRACKER_INPUT_NAME,
} from "../../../lib/sleap/runner/result_files.ts";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import { GPU_UNNEEDED } from "../../../lib/sleap/runner/runner.ts";
import {
  type TrackerSettings,
  trackingOptionArgs,
} from "../../../lib/sleap/runner/tracking_option.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sized } from "../../support/test_size.ts";
import EQUAL_PREDICTIONS from "../../suites/system/harness/equal_predictions.py" with {
  type: "text",
};
import {
  generatedModel,
  installGeneratedPoses,
} from "../../suites/system/harness/generated_poses.ts";
import { pythonOutput } from "../../suites/system/harness/paced_sleap_nn.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";
import FORKED_COMMANDS from "./forked_commands.py" with { type: "text" };

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = join(import.meta.dirname ?? ".", "../../suites/system/harness/animals.py");
const DIRECT = "from sleap_nn.cli import cli; cli(standalone_mode=False)";
const TRACKED = `import h5py, sys
print((h5py.File(sys.argv[1])["instances"]["track"] >= 0).sum())`;
const GENERATED = `import json, sys, numpy as np
from generated_poses import poses_of
frames = (poses_of(frame, json.loads(sys.argv[1]))[0] for frame in range(1000))
print(sum(np.isfinite(points).any((1, 2)).sum() for points in frames))`;
const VERSION = "import sleap_nn; print(sleap_nn.__version__)";
const FAST = /^Scoring whole frames/m;
const BATCH_SIZE = 25;
const answerSchema = z.object({ code: z.int(), output: z.string() });

interface Case {
  readonly options: TrackerSettings;
  /** Whether it is tracked only once all frames are there. */
  readonly isWhole?: true;
  readonly model?: "classes";
  readonly shards?: number;
}

const SHORT: readonly Case[] = [
  { options: {}, shards: 2 },
  { options: { max_tracks: 2, no_empty_frames: true, use_flow: true } },
  { options: { tracker: "bytetrack", no_empty_frames: true }, isWhole: true },
  { options: { max_tracks: 2 }, model: "classes" },
];
const SHARDED: readonly Case[] = [
  { options: { max_tracks: 2, no_empty_frames: true } },
  { options: { features: "bboxes", scoring_method: "iou", track_matching_method: "greedy" } },
  { options: { features: "centroids", scoring_method: "euclidean_dist", min_match_points: 2 } },
  { options: { tracking_clean_instance_count: 2 }, isWhole: true },
  { options: { link_tracklets: true, gui: true }, isWhole: true },
];
const CASES = sized(SHORT, [
  ...SHORT.map((each) => each.model ? each : { ...each, shards: 3 }),
  { options: { post_connect_single_breaks: true, max_instances: 2 }, isWhole: true },
  { options: { use_kalman: true, tracking_target_instance_count: 2 }, shards: 2 },
  { options: { tracking_pre_cull_to_target: 1, tracking_target_instance_count: 2, gui: true } },
  { options: { min_new_track_points: 2, min_match_points: 2, tracking_window_size: 70 } },
  ...SHARDED.map((each): Case => ({ ...each, shards: 3 })),
]);

Deno.test("sleap-nn: tracking beside the prediction saves the file of a direct run", {
  ignore: lacks("sleap-nn") || Deno.build.os !== "linux",
}, (test) =>
  withFolder(async (folder) => {
    const at = (...names: string[]) => join(folder, ...names);
    const path = await installGeneratedPoses(folder, PYTHON);
    const python = join(path, "..", "python");
    await using forks = startForks(python);
    await pythonOutput(PYTHON, ANIMALS, "clips", folder, "1", "1000");
    const poses = { rate: 1e9, parts: 3, is_patchy: true };
    await generatedModel(at("poses"), poses);
    await generatedModel(at("classes"), { ...poses, has_classes: true });

    const version = (await forks.run(VERSION)).trim();

    const stagesOf = (spec: JobSpec, name: string) =>
      runnerJobOf(spec).stages(
        { inputOf: at, output: at(name), texts: folder, names: at("names.json") },
        {
          programs: { "sleap-nn": { path, python, version } },
          self: { executable: "", leading: [] },
        },
      );
    const runJob = async (spec: JobSpec, name: string) => {
      await removeTree(at(name));
      await Deno.mkdir(at(name), { recursive: true });
      for (const { name, text } of runnerJobOf(spec).texts) {
        await Deno.writeTextFile(at(name), text);
      }
      const [stage] = stagesOf(spec, name);
      return await forks.run(...stage?.command.args.slice(1) ?? []);
    };

    /** Runs the last stage on the output of `runJob`, and compares it with the animals that are left. */
    const checkDropped = async (spec: JobSpec, detections: number) => {
      await Deno.writeTextFile(at("names.json"), "[]");
      await forks.run(...stagesOf(spec, "job").at(-1)?.command.args.slice(1) ?? []);
      const record = await readQualityRecord({
        folder: at("job"),
        files: [{ path: QUALITY_NAME }],
      });
      const dropped = "videos" in record ? record.videos[0]?.dropped?.detections : undefined;
      equal(dropped, detections - Number(await forks.run(TRACKED, at("job/predictions.slp"))));
      return dropped;
    };

    for (const { options: given, isWhole = false, model = "poses", shards } of CASES) {
      await test.step(`${model} ${JSON.stringify(given)}`, async () => {
        const options = { tracking: true, ...given } as const;
        const spec = {
          kind: "track",
          runner: "sleap-nn",
          run_name: "run",
          package: "clip1.mp4",
          models: [model],
          options,
          batch_size: BATCH_SIZE,
        };
        await forks.run(
          ...[DIRECT, "predict", "--data_path", at("clip1.mp4"), "--model_paths", at(model)],
          ...["-o", at("direct.slp"), "--batch_size", `${BATCH_SIZE}`],
          ...trackingOptionArgs(options),
        );
        const compare = async (output: string, ...differing: string[]) => {
          match(output, new RegExp(GPU_UNNEEDED));
          doesNotMatch(output, /has failed/);
          equal(FAST.test(output), !("tracker" in given), output);
          equal(/Tracking the frames in blocks/.test(output), !isWhole, output);
          const names = (await namesIn(at("job"))).filter((name) => name !== SURVEY_NAME);
          deepEqual(names.toSorted(), [
            TRACKER_INPUT_NAME,
            "predictions.slp",
            FRAMES_CHECKPOINT_NAME,
          ]);
          await forks.run(
            EQUAL_PREDICTIONS,
            at("job/predictions.slp"),
            at("direct.slp"),
            ...differing,
          );
        };
        const output = await runJob(spec, "job");
        await compare(output);
        const detections = Number(await forks.run(GENERATED, JSON.stringify(poses)));
        await checkDropped(spec, detections);
        if (shards === undefined) return;
        const parts = shardParts(spec, shards).map((part) => part.spec);
        for (const [index, part] of parts.slice(0, -1).entries()) {
          doesNotMatch(await runJob(part, `shards/${index + 1}`), /has failed/);
        }
        await compare(await runJob(parts.at(-1) ?? spec, "job"), "provenance_json");
        await checkDropped(parts.at(-1) ?? spec, detections);
      });
    }

    await test.step("the animal that has no track is counted in every other way of tracking", async () => {
      await generatedModel(at("trio"), { rate: 1e9, parts: 13, is_patchy: false, animals: 3 });
      const job = { kind: "track", runner: "sleap-nn", run_name: "run" };
      const predicting = { ...job, package: "clip1.mp4", models: ["trio"], frames: "0-19" };
      await runJob(predicting, "untracked");
      const existing = { ...job, package: "untracked/predictions.slp", models: [] };
      const two = { tracking: true, max_tracks: 2 };
      const ways: JobSpec[] = [
        { ...predicting, options: two },
        { ...existing, options: two },
        { ...existing, options: { tracking: true, tracking_clean_instance_count: 2 } },
        { ...existing, options: { ...two, tracker: "bytetrack" } },
      ];
      for (const spec of ways) {
        await runJob(spec, "job");
        equal(await checkDropped(spec, 60), 20, JSON.stringify(spec));
      }
    });
  }));

/** `run` returns a program's output, and throws if it fails. */
function startForks(python: string) {
  const child = spawn(python, ["-c", FORKED_COMMANDS], {
    env: { ...Deno.env.toObject(), ...PYTHON_SOURCES },
    stdio: ["pipe", "pipe", "inherit"],
  });
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const closed = once(child, "close");
  return {
    async run(...args: string[]): Promise<string> {
      child.stdin.write(`${JSON.stringify(args)}\n`);
      const { value: answer = "" } = await answers.next();
      const { code, output } = answerSchema.parse(JSON.parse(answer));
      equal(code, 0, output);
      return output;
    },
    async [Symbol.asyncDispose]() {
      child.stdin.end();
      await closed;
    },
  };
}
