/** Measures the time and the memory in which the shards of a long video are merged. */

import { join } from "node:path";
import { z } from "zod";
import { shardParts } from "../../lib/planning/video_shards.ts";
import { runnerJobOf } from "../../lib/sleap/runner/registry.ts";
import { rounded } from "../../tests/support/statistics.ts";
import {
  generatedModel,
  installGeneratedPoses,
} from "../../tests/suites/system/harness/generated_poses.ts";
import { pythonOutput } from "../../tests/suites/system/harness/paced_sleap_nn.ts";
import type { Bench } from "./bench.ts";
import { peakMbOf } from "./lab/python_peak.ts";
import WRITE_SHARDS from "./write_shards.py" with { type: "text" };

const SHARDS = 8;

/** Each frame has two animals of 13 points. Linux only. */
export const bench: Bench = {
  summary: "Time and peak memory of merging shards; needs SLEAP_PYTHON",
  rounds: 1,
  options: { frames: { value: "N", summary: "Frames in all (default: 1000000)" } },
  async *run({ options }) {
    const frames = z.coerce.number().int().min(SHARDS).parse(options.get("frames") ?? "1000000");
    const base = z.string({ error: "Set SLEAP_PYTHON" }).parse(Deno.env.get("SLEAP_PYTHON"));
    await using stack = new AsyncDisposableStack();
    const output = await Deno.makeTempDir({ prefix: "sleap-rtc-bench-" });
    stack.defer(() => Deno.remove(output, { recursive: true }));
    const each = Math.floor(frames / SHARDS);
    const python = join(await installGeneratedPoses(output, base), "..", "python");
    await generatedModel(join(output, "model"), { rate: 1e9, parts: 13, is_patchy: false });
    await pythonOutput(python, "-c", WRITE_SHARDS, output, `${SHARDS}`, `${each}`);
    const job = { kind: "track", runner: "sleap-nn", run_name: "run", package: "video.mp4" };
    const spec = { ...job, models: ["model"] };
    const [stage] = runnerJobOf(shardParts(spec, SHARDS).at(-1)?.spec ?? spec).stages(
      { inputOf: (path) => join(output, path), output, texts: output, names: "" },
      {
        programs: { "sleap-nn": { path: "", python, version: "0.3.5" } },
        self: { executable: "", leading: [] },
      },
    );
    const [, program = "", ...args] = stage?.command.args ?? [];
    const since = performance.now();
    const mergeMb = await peakMbOf(python, program, args);
    const mergeMs = performance.now() - since;
    yield {
      frames: each * SHARDS,
      merge_ms: rounded(mergeMs),
      merge_peak_mb: rounded(mergeMb),
    };
  },
};
