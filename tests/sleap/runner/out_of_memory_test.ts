/** Tests which errors mean too little GPU memory, and which jobs may then use a smaller batch. */

import { deepEqual, equal } from "node:assert/strict";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { machineFaultOf } from "../../../lib/sleap/runner/machine_fault.ts";
import { isOutOfGpuMemory } from "../../../lib/sleap/runner/out_of_memory.ts";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import { takeoverCommand } from "../../../lib/sleap/runner/stage_command.ts";
import { commandOf, EXECUTABLES, PATHS, SLEAP_NN } from "./runner_scene.ts";

Deno.test("the memory errors of PyTorch are recognized, and are no fault of the machine", () => {
  for (
    const error of [
      "torch.OutOfMemoryError: CUDA out of memory. Tried to allocate 2.00 GiB",
      "torch.AcceleratorError: CUDA error: out of memory",
      "RuntimeError: CUDA driver error: out of memory",
      "RuntimeError: CUDA error: CUBLAS_STATUS_ALLOC_FAILED when calling `cublasCreate(handle)`",
      "RuntimeError: cuDNN error: CUDNN_STATUS_ALLOC_FAILED",
      "RuntimeError: cuDNN error: CUDNN_STATUS_INTERNAL_ERROR_DEVICE_ALLOCATION_FAILED",
      "RuntimeError: MPS backend out of memory (MPS allocated: 8.9 GiB, max allowed: 9.07 GiB)",
      "RuntimeError: Invalid buffer size: 14.40 GiB",
    ]
  ) {
    equal(isOutOfGpuMemory(error), true, error);
    equal(machineFaultOf(error, 1), undefined, error);
  }
  for (
    const error of [
      "RuntimeError: DefaultCPUAllocator: can't allocate memory",
      "RuntimeError: CUDA error: an illegal memory access was encountered",
      "RuntimeError: cuDNN error: CUDNN_STATUS_INTERNAL_ERROR",
    ]
  ) equal(isOutOfGpuMemory(error), false, error);
});

Deno.test("cuDNN's errors on a full GPU earn a retry, and a failed execution stays suspicious", () => {
  const engine = "was unable to find an engine to execute this computation";
  const errors = [`GET ${engine}`, `FIND ${engine}`, "cuDNN error: CUDNN_STATUS_EXECUTION_FAILED"];
  deepEqual(
    errors.map((error) => [isOutOfGpuMemory(error), machineFaultOf(error, 1)?.part]),
    [[true, undefined], [true, undefined], [true, "gpu"]],
  );
});

const TRACKING: JobSpec = {
  kind: "track",
  runner: "sleap-nn",
  package: "clip.mp4",
  run_name: "clip",
  models: ["model"],
};
const CONFIG = `model_config: { backbone_config: unet, head_configs: centroid }
trainer_config: { train_data_loader: { batch_size: 16 } }`;

const stagesFor = (spec: JobSpec) => runnerJobOf(spec).stages(PATHS, EXECUTABLES);

const jobs: [string, JobSpec, sizes: (number | undefined)[], by: "takeover" | "stages" | "none"][] =
  [
    ["a prediction", TRACKING, [4], "takeover"],
    ["a prediction of single frames", { ...TRACKING, batch_size: 1 }, [1], "none"],
    [
      "tracking alone",
      { ...TRACKING, models: [], options: { tracking: true } },
      [undefined],
      "none",
    ],
    ["a training", SLEAP_NN, [undefined], "none"],
    ["a training that predicts", { ...SLEAP_NN, predict: true }, [undefined, 4], "stages"],
    [
      "--batch-size auto",
      { ...SLEAP_NN, config_content: CONFIG, auto_batch_size: true },
      [16],
      "stages",
    ],
  ];
for (const [what, spec, sizes, by] of jobs) {
  Deno.test(`smaller batches: ${what}`, () => {
    const stages = stagesFor(spec);
    deepEqual(stages.map(({ retry }) => retry?.size), sizes);
    equal(commandOf(spec, PATHS, EXECUTABLES).args.includes("job-stages"), by === "stages");
    equal(takeoverCommand(stages, "stages.json", EXECUTABLES) !== undefined, by === "takeover");
  });
}
