/** Compares the worker's `csv` and `h5` exports of a long recording with sleap-io's. */

import { join } from "node:path";
import { z } from "zod";
import { digestFile } from "../../lib/files/transfer/file_digest.ts";
import { resultStages } from "../../lib/sleap/runner/result_stages.ts";
import { rounded } from "../../tests/support/statistics.ts";
import { pythonOutput } from "../../tests/suites/system/harness/paced_sleap_nn.ts";
import type { Bench } from "./bench.ts";
import { peakMbOf } from "./lab/python_peak.ts";
import WRITE_POSES from "./write_poses.py" with { type: "text" };

const FRAMES_PER_HOUR = 108_000;
const BASELINE = `
import sys, sleap_io as sio
labels = sio.load_slp(sys.argv[1])
sio.save_csv(labels, sys.argv[2] + ".csv")
sio.save_analysis_h5(labels, sys.argv[2] + ".h5")`;
const CHECK_ANALYSIS = `
import sys, h5py, numpy
ours, theirs = map(h5py.File, sys.argv[1:])
for name in theirs:
    numpy.testing.assert_array_equal(ours[name][()], theirs[name][()], strict=True)`;

/** Each frame has two animals of 13 points. Fails unless the files are equal. Linux only. */
export const bench: Bench = {
  summary: "Time and peak memory of exporting a long recording; needs SLEAP_PYTHON",
  rounds: 1,
  options: {
    hours: { value: "N", summary: "Hours at 30 frames per second (default: 1)" },
    baseline: { value: "on|off", summary: "Whether sleap-io runs too (default: on)" },
  },
  async *run({ options }) {
    const hours = z.coerce.number().positive().parse(options.get("hours") ?? "1");
    const hasBaseline = z.enum(["on", "off"]).parse(options.get("baseline") ?? "on") === "on";
    const python = z.string({ error: "Set SLEAP_PYTHON" }).parse(Deno.env.get("SLEAP_PYTHON"));
    await using stack = new AsyncDisposableStack();
    const output = await Deno.makeTempDir({ prefix: "sleap-rtc-bench-" });
    stack.defer(() => Deno.remove(output, { recursive: true }));
    const at = (name: string) => join(output, name);
    const frames = Math.ceil(hours * FRAMES_PER_HOUR);
    await pythonOutput(python, "-c", WRITE_POSES, at("predictions.slp"), `${frames}`);
    await Deno.writeTextFile(at("names.json"), "[]");
    const measure = async (work: string, program: string, ...args: readonly string[]) => {
      const since = performance.now();
      const peakMb = await peakMbOf(python, program, args);
      return { work, frames, ms: rounded(performance.now() - since), peak_mb: rounded(peakMb) };
    };
    const paths = { inputOf: at, output, texts: "", names: at("names.json") };
    let oursMs = 0;
    for (const { title, command } of resultStages({ export: ["csv", "h5"] }, paths, python)) {
      const [, program = "", ...args] = command.args;
      const figures = await measure(title, program, ...args);
      oursMs += figures.ms;
      yield figures;
    }
    if (!hasBaseline) return;
    const baseline = await measure("sleap-io", BASELINE, at("predictions.slp"), at("baseline"));
    const [ours, theirs] = await Promise.all(
      ["predictions.csv", "baseline.csv"].map((name) => digestFile(at(name))),
    );
    if (ours?.sha256 !== theirs?.sha256) throw new Error("The tables differ");
    const analyses = [at("predictions.analysis.h5"), at("baseline.h5")];
    await pythonOutput(python, "-c", CHECK_ANALYSIS, ...analyses);
    yield { ...baseline, ratio: rounded(baseline.ms / oursMs) };
  },
};
