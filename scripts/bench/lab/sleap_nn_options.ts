/** The options of the benchmarks that use a real sleap-nn. */

import { z } from "zod";
import { type PIPELINES, SleapNnLab } from "../../../tests/suites/system/harness/sleap_nn_lab.ts";
import type { Bench, BenchRun } from "../bench.ts";

/** The options that {@linkcode openSleapNnLab} reads. */
export const SLEAP_NN_OPTIONS: Bench["options"] = {
  "sleap-nn": { value: "PATH", summary: "A real sleap-nn (default: SLEAP_NN)" },
  bin: { value: "PATH", summary: "An installed program (default: the sources)" },
  models: { value: "FOLDER", summary: "Keeps the trained models for later runs" },
};

/** Reads the option `pipelines`. */
export function pipelinesOf(options: BenchRun["options"]): (keyof typeof PIPELINES)[] {
  return z.array(z.enum(["single-instance", "top-down", "bottom-up"]))
    .parse((options.get("pipelines") ?? "top-down").split(","));
}

/** Opens the lab that `options` describe. */
export function openSleapNnLab(
  options: BenchRun["options"],
  { isPinned = false } = {},
): Promise<SleapNnLab> {
  return SleapNnLab.open({
    sleapNn: options.get("sleap-nn"),
    bin: options.get("bin"),
    models: options.get("models"),
    isPinned,
  });
}
