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
/** The output of a merge that has predicted nothing itself, before the notes of one run. */
const ONLY_MERGED = `${GPU_UNNEEDED}\nShards were predicted on cuda\n`;

interface Case {
  readonly name: string;
  readonly shards: number;
  /** Overrides the MP4 file. */
  readonly video?: string;
  readonly fields: Record<string, unknown>;
  /** Changes the second shard's record. */
  readonly damage?: Record<string, unknown>;
  /** Whether another version of sleap-nn predicts the second shard. */
  readonly isMixed?: true;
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
    notice:
      /from frame 100 on are not used: two workers decode frame 100 differently.*after 100 of 200/s,
  },
  {
    name: "a shard from another sleap-nn",
    shards: 2,
    fields: { frames: "0-7" },
    isMixed: true,
    notice: /4 saved frames are not used, because another version of sleap-nn.*after 4 of 8/s,
  },
];

Deno.test("e2e: merged shards equal one run", { ignore: lacks("sleap-io") }, async (test) => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const program = await installPacedSleapNn(folder, PYTHON);
  const other = await installPacedSleapNn(folder, PYTHON, "0.3.6", "other");
  await pacedModel(folder, 1e9);
  await pythonOutput(PYTHON, ANIMALS, "clips", folder, "1", "200");
  for (const name of ["dropped.mp4", "dropped.avi", "dropped.mkv"]) {
    await dropFrames(PYTHON, join(folder, "clip1.mp4"), join(folder, name));
  }

  const run = async (spec: JobSpec, name: string, path = program) => {
    const python = join(path, "..", "python");
    const output = join(folder, name);
    await removeTree(output);
    await Deno.mkdir(output, { recursive: true });
    const inputOf = (path: string) => join(folder, path);
    const paths = { inputOf, output, texts: output, names: "" };
    const job = runnerJobOf(spec);
    for (const { name, text } of job.texts) await Deno.writeTextFile(join(output, name), text);
    const [stage] = job.stages(paths, {
      programs: { "sleap-nn": { path, python, version: "0.3.5" } },
      self: { executable: "", leading: [] },
    });
    const [flag = "", code, ...args] = stage?.command.args ?? [];
    // The notes on frames go to stderr.
    return await pythonOutput(python, flag, `import os; os.dup2(1, 2)\n${code}`, ...args);
  };

  await test.step("OpenCV's own seek misses a frame of this video", async () => {
    const seek = "import sleap_io as s, sys; a, b = (s.load_video(sys.argv[1]) for _ in 'ab'); " +
      "print(([a[i] for i in range(101)][-1] == b[100]).all())";
    assert.equal(await pythonOutput(PYTHON, "-c", seek, join(folder, "dropped.mp4")), "False\n");
  });
  for (const { name, shards, video = "dropped.mp4", fields, ...expected } of CASES) {
    const { damage, isMixed, notice } = expected;
    await test.step(name, async () => {
      const job = { kind: "track", runner: "sleap-nn", run_name: "run", package: video };
      const spec = { ...job, models: ["paced-model"], ...fields };
      const parts = shardParts(spec, shards).map((part) => part.spec);
      const [said] = await Promise.all([
        run(spec, "direct"),
        ...parts.slice(0, -1).map((part, index) =>
          run(part, `shards/${index + 1}`, isMixed && index === 1 ? other : program)
        ),
      ]);
      const record = join(folder, "shards", "2", "shard.json");
      const recorded = JSON.parse(await Deno.readTextFile(record));
      await Deno.writeTextFile(record, JSON.stringify({ ...recorded, ...damage }));
      const printed = await run(parts.at(-1) ?? spec, "merged");
      const notes = said.match(/^Note on frames: .*\n/gm) ?? [];
      if (notice === undefined) assert.equal(printed, ONLY_MERGED + notes.join(""));
      else assert.match(printed, notice);
      const files = ["direct", "merged"].map((name) => join(folder, name, "predictions.slp"));
      const [direct, merged] = JSON.parse(await pythonOutput(PYTHON, ANIMALS, "dump", ...files));
      assert.ok(direct.length > 0);
      assert.deepEqual(merged, direct);
    });
  }
});
