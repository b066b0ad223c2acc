/** Runs a job's first stage on a stand-in for PyTorch, whose hardware a test chooses. */

import { equal, match } from "node:assert/strict";
import { join } from "node:path";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import type { Executables } from "../../../lib/sleap/runner/runner_command.ts";
import { stagesOf } from "../../../lib/sleap/runner/stage_command.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";
import { EXECUTABLES, PATHS } from "./runner_scene.ts";

/** The part of PyTorch that finds GPUs. */
export const TORCH_DEVICES = `
import os
from types import SimpleNamespace as Module
machine = os.environ["MACHINE"]
def init():
    if machine in ("0", "mps"):
        raise RuntimeError("Found no NVIDIA driver\\non your system")
backends = Module(mps=Module(is_available=lambda: machine == "mps"))
cuda = Module(init=init, is_available=lambda: True, device_count=lambda: int(machine))
`;

export const ONE_GPU = { gpuUuids: ["GPU-a"] };
export const NO_DRIVER =
  /\nRuntimeError: PyTorch cannot use the job's GPU: Found no NVIDIA driver on/;

/** `machine` is `mps`, or the number of CUDA devices. A run without an `error` must succeed. */
export type DeviceRun = [
  what: string,
  JobSpec,
  Partial<Executables>,
  machine: string,
  error?: RegExp,
];

/** `folder` has the job's inputs, and gets its results. Returns what the stage has printed. */
export async function checkRun(
  folder: string,
  python: string,
  [, spec, given, machine, error]: DeviceRun,
): Promise<string> {
  const job = runnerJobOf(spec);
  for (const { name, text } of job.texts) await Deno.writeTextFile(join(folder, name), text);
  const programs = { "sleap-nn": { path: "sleap-nn", python, version: "0.3.5" } };
  const output = await Deno.makeTempDir({ dir: folder });
  const paths = { ...PATHS, inputOf: (path: string) => join(folder, path), output, texts: folder };
  const [stage] = stagesOf(job, paths, { ...EXECUTABLES, programs, ...given });
  const { success, stdout, stderr } = await new Deno.Command(python, {
    args: [...stage?.command.args ?? []],
    env: { ...stage?.command.environment.set, ...PYTHON_SOURCES, MACHINE: machine },
  }).output();
  const errors = new TextDecoder().decode(stderr);
  equal(success, error === undefined, errors);
  if (error !== undefined) match(errors, error);
  return new TextDecoder().decode(stdout);
}
