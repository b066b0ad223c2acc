/** Runs the commands of shards and of their merge directly, and compares the result with one run. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { removeTree } from "../../../lib/os/folder_content.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { shardParts } from "../../../lib/planning/video_shards.ts";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import { GPU_UNNEEDED } from "../../../lib/sleap/runner/runner.ts";
import { lacks } from "../../requirements.ts";
import {
  dropFrames,
  installPacedSleapNn,
  pacedModel,
  pythonOutput,
} from "./harness/paced_sleap_nn.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = join(import.meta.dirname ?? ".", "harness/animals.py");
const SET_VERSION = "import sleap_io as s, sys; labels = s.load_slp(sys.argv[1]); " +
  "labels.provenance['sleap_nn_version'] = sys.argv[2]; labels.save(sys.argv[1])";

interface Case {
  readonly name: string;
  readonly shards: number;
  /** Overrides the MP4 file. */
  readonly video?: string;
  readonly fields: Record<string, unknown>;
  /** Changes the second shard's record. */
  readonly damage?: Record<string, unknown>;
  /** The sleap-nn that the second shard's provenance names. */
  readonly version?: string;
  readonly notice?: RegExp;
}

const CASES: readonly Case[] = [
  {
    name: "a range past the end, without empty frames",
    shards: 2,
    fields: { frames: "0-999", batch_size: 7, options: { no_empty_frames: true } },
  },
  {
    name: "AVI, with more shards than batches",
    shards: 3,
    video: "dropped.avi",
    fields: { frames: "0-5" },
  },
  { name: "a range after dropped frames", shards: 2, fields: { frames: "100-139" } },
  {
    name: "MKV, whose header counts the dropped frames",
    shards: 3,
    video: "dropped.mkv",
    fields: {},
  },
  {
    name: "a shard that began at another frame",
    shards: 2,
    fields: { options: { tracking: true } },
    damage: { first: ["another frame"] },
    notice: /in one run, because two workers decode frame 100 differently/,
  },
  {
    name: "a shard from another sleap-nn",
    shards: 2,
    fields: { frames: "0-7" },
    version: "0.3.2",
    notice: /in one run, because its shards come from different versions of sleap-nn \(0\.3\.2, /,
  },
];

Deno.test("e2e: merged shards equal one run", { ignore: lacks("sleap-io") }, async (test) => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const program = await installPacedSleapNn(folder, PYTHON);
  const python = join(program, "..", "python");
  await pacedModel(folder, 1e9);
  await pythonOutput(PYTHON, ANIMALS, "clips", folder, "1", "200");
  for (const name of ["dropped.mp4", "dropped.avi", "dropped.mkv"]) {
    await dropFrames(PYTHON, join(folder, "clip1.mp4"), join(folder, name));
  }

  const run = async (spec: JobSpec, name: string) => {
    const output = join(folder, name);
    await removeTree(output);
    await Deno.mkdir(output, { recursive: true });
    const inputOf = (path: string) => join(folder, path);
    const paths = { inputOf, output, texts: output, names: "" };
    const job = runnerJobOf(spec);
    const [stage] = job.stages(paths, {
      programs: { "sleap-nn": { path: program, python, version: "0.3.5" } },
      self: { executable: "", leading: [] },
    });
    return await pythonOutput(python, ...stage?.command.args ?? []);
  };

  await test.step("OpenCV's own seek misses a frame of this video", async () => {
    const seek = "import sleap_io as s, sys; a, b = (s.load_video(sys.argv[1]) for _ in 'ab'); " +
      "print(([a[i] for i in range(101)][-1] == b[100]).all())";
    assert.equal(await pythonOutput(PYTHON, "-c", seek, join(folder, "dropped.mp4")), "False\n");
  });
  for (const { name, shards, video = "dropped.mp4", fields, ...expected } of CASES) {
    const { damage, version, notice = new RegExp(`^${GPU_UNNEEDED}\n$`) } = expected;
    await test.step(name, async () => {
      const job = { kind: "track", runner: "sleap-nn", run_name: "run", package: video };
      const spec = { ...job, models: ["paced-model"], ...fields };
      const parts = shardParts(spec, shards).map((part) => part.spec);
      await Promise.all([
        run(spec, "direct"),
        ...parts.slice(0, -1).map((part, index) => run(part, `shards/${index + 1}`)),
      ]);
      const record = join(folder, "shards", "2", "shard.json");
      const recorded = JSON.parse(await Deno.readTextFile(record));
      await Deno.writeTextFile(record, JSON.stringify({ ...recorded, ...damage }));
      if (version !== undefined) {
        await pythonOutput(PYTHON, "-c", SET_VERSION, join(record, "../predictions.slp"), version);
      }
      assert.match(await run(parts.at(-1) ?? spec, "merged"), notice);
      const files = ["direct", "merged"].map((name) => join(folder, name, "predictions.slp"));
      const [direct, merged] = JSON.parse(await pythonOutput(PYTHON, ANIMALS, "dump", ...files));
      assert.ok(direct.length > 0);
      assert.deepEqual(merged, direct);
    });
  }
});
