/** Tests each runner's command line and environment. */

import { deepEqual, equal, match, throws } from "node:assert/strict";
import { jobVariables } from "../../../lib/worker/trainer/job_variables.ts";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import { stagesCommand, stagesOf } from "../../../lib/sleap/runner/stage_command.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { SAMPLE_CONFIG } from "../config/sample_config.ts";
import { commandOf, DEMO, EXECUTABLES, PATHS, SLEAP_NN } from "./runner_scene.ts";

const HEAD = ["train", "--config-name", "config.yaml", "--config-dir", "/jobs/1"];
const LABELS = "++data_config.train_labels_path=[/jobs/1/inputs/fly.pkg.slp]";
const DEVICES = [
  "++trainer_config.trainer_accelerator=auto",
  "++trainer_config.trainer_devices=1",
  "++trainer_config.trainer_device_indices=null",
  "++trainer_config.trainer_strategy=auto",
];
const TAIL = [
  ...DEVICES,
  "++trainer_config.save_ckpt=true",
  "++trainer_config.ckpt_dir=/jobs/1/output",
  "++data_config.cache_img_path=null",
  "++data_config.use_existing_imgs=false",
  "++data_config.delete_cache_imgs_after_training=true",
  "++trainer_config.zmq.controller_port=null",
  "++trainer_config.zmq.publish_port=null",
];

const vectors: [string, JobSpec, string[]][] = [
  ["sleap-nn, as its configuration says", SLEAP_NN, [
    ...HEAD,
    LABELS,
    "++trainer_config.run_name=fly",
    ...TAIL,
  ]],
  [
    "sleap-nn, with every override in the original's order",
    {
      ...SLEAP_NN,
      max_epochs: 30,
      batch_size: 8,
      learning_rate: 1e-10,
      resume_ckpt: "best.ckpt",
      model_types: ["centroid"],
    },
    [
      ...HEAD,
      LABELS,
      "++trainer_config.max_epochs=30",
      "++trainer_config.train_data_loader.batch_size=8",
      "++trainer_config.val_data_loader.batch_size=8",
      "++trainer_config.optimizer.lr=1e-10",
      "++trainer_config.run_name=fly",
      "++trainer_config.resume_ckpt_path=/jobs/1/inputs/best.ckpt",
      ...TAIL,
    ],
  ],
  [
    "sleap-nn, with more labels, and some to validate on",
    { ...SLEAP_NN, more_packages: ["more/1/a b.slp"], val_packages: ["validation/val.pkg.slp"] },
    [
      ...HEAD,
      "++data_config.train_labels_path=[/jobs/1/inputs/fly.pkg.slp,'/jobs/1/inputs/more/1/a b.slp']",
      // sleap-nn needs one validation file for each training file.
      "++data_config.val_labels_path=[/jobs/1/inputs/validation/val.pkg.slp,/jobs/1/inputs/validation/val.pkg.slp]",
      "++trainer_config.run_name=fly",
      ...TAIL,
    ],
  ],
  [
    "sleap-nn, with a report that nobody's key is there for",
    {
      ...SLEAP_NN,
      config_content: SAMPLE_CONFIG.replace(
        "trainer_config: {}",
        "trainer_config: {use_wandb: true}",
      ),
    },
    [
      ...HEAD,
      LABELS,
      "++trainer_config.run_name=fly",
      ...TAIL.slice(0, -2),
      "++trainer_config.wandb.wandb_mode=offline",
      ...TAIL.slice(-2),
    ],
  ],
  ["demo, by its defaults", DEMO, [
    "run",
    "-A",
    "main.ts",
    "demo-trainer",
    "--package",
    "/jobs/1/inputs/fly.pkg.slp",
    "--output",
    "/jobs/1/output",
    "--epochs",
    "20",
    "--learning-rate",
    "0.005",
    "--batch-size",
    "4",
    "--seed",
    "1",
  ]],
  [
    "demo, as specified",
    { ...DEMO, max_epochs: 3, batch_size: 1, learning_rate: 0.5, seed: 0 },
    [
      "run",
      "-A",
      "main.ts",
      "demo-trainer",
      "--package",
      "/jobs/1/inputs/fly.pkg.slp",
      "--output",
      "/jobs/1/output",
      "--epochs",
      "3",
      "--learning-rate",
      "0.5",
      "--batch-size",
      "1",
      "--seed",
      "0",
    ],
  ],
];

for (const [what, spec, args] of vectors) {
  Deno.test(`a runner's arguments: ${what}`, () => {
    const command = commandOf(spec, PATHS, EXECUTABLES);
    deepEqual(command.args, args);
    equal(
      command.executable,
      spec.runner === "demo" ? EXECUTABLES.self.executable : EXECUTABLES.programs["sleap-nn"].path,
    );
  });
}

Deno.test("a runner's errors say what was expected and what to do next", () => {
  throws(
    () => commandOf(SLEAP_NN, PATHS, { programs: {}, self: EXECUTABLES.self }),
    /sleap-nn is not installed on this worker; install it with/,
  );
  throws(
    () => runnerJobOf({ ...DEMO, runner: "bash" }),
    /Unknown runner bash \(available: sleap-nn, demo, /,
  );
  for (const path of ["/jobs/${oc.env:HOME}/a.slp", "/jobs/a\nb.slp"]) {
    throws(
      () => commandOf(SLEAP_NN, { ...PATHS, inputOf: () => path }, EXECUTABLES),
      /contains a control character or `\$\{`/,
    );
  }
});

Deno.test("a trainer sees no variable that could be a secret", () => {
  for (const spec of [SLEAP_NN, DEMO]) {
    const { environment } = commandOf(spec, PATHS, EXECUTABLES);
    const names = [
      "PATH",
      "SLEAP_RTC_INVITE",
      "HF_TOKEN",
      "WANDB_API_KEY",
      "AWS_SECRET_ACCESS_KEY",
    ];
    const seen = jobVariables(environment, Object.fromEntries(names.map((name) => [name, "1"])));
    deepEqual(names.filter((name) => name in seen), ["PATH"]);
  }
});

Deno.test("a secret that the settings name reaches a job of one stage or of several", () => {
  const executables = { ...EXECUTABLES, passedVariables: ["HF_TOKEN"] };
  for (const spec of [SLEAP_NN, { ...SLEAP_NN, predict: true }]) {
    const { environment } = commandOf(spec, PATHS, executables);
    equal(jobVariables(environment, { HF_TOKEN: "t" })["HF_TOKEN"], "t");
  }
});

Deno.test("a job sees the worker's GPU and no other, by its name", () => {
  const gpuUuid = "GPU-8f2e1c34-0000-0000-0000-000000000000";
  for (const spec of [SLEAP_NN, DEMO]) {
    const alone = commandOf(spec, PATHS, EXECUTABLES);
    const given = commandOf(spec, PATHS, { ...EXECUTABLES, gpuUuids: [gpuUuid] });
    equal("CUDA_VISIBLE_DEVICES" in alone.environment.set, false);
    deepEqual(given, {
      ...alone,
      environment: {
        inherit: alone.environment.inherit,
        set: { ...alone.environment.set, CUDA_VISIBLE_DEVICES: gpuUuid, SLEAP_RTC_GPUS: "1" },
      },
    });
  }
});

Deno.test("several models and their predictions are stages of one process", () => {
  const spec: JobSpec = {
    ...SLEAP_NN,
    next_config_contents: ["b: 2"],
    model_types: ["centroid", "centered_instance"],
    resume_ckpt: "best.ckpt",
    predict: true,
  };
  const gpuUuid = "GPU-1";
  const stages = stagesOf(runnerJobOf(spec), PATHS, { ...EXECUTABLES, gpuUuids: [gpuUuid] });
  deepEqual(stages.map(({ title }) => title), [
    "Training model 1/2: centroid",
    "Training model 2/2: centered_instance",
    "Predicting on the labels",
  ]);
  deepEqual(runnerJobOf(spec).logs, [
    ["output/fly.1.centroid/training_log.csv"],
    ["output/fly.2.centered_instance/training_log.csv"],
  ]);
  const resumed = stages.map(({ command }) =>
    command.args.find((word) => word.startsWith("++trainer_config.resume_ckpt_path="))
  );
  deepEqual(resumed, [
    "++trainer_config.resume_ckpt_path=/jobs/1/inputs/best.ckpt",
    "++trainer_config.resume_ckpt_path=null",
    undefined,
  ]);
  const command = stagesCommand(stages, "/jobs/1/stages.json", EXECUTABLES);
  deepEqual([command.executable, ...command.args], [
    "/usr/bin/deno",
    "run",
    "-A",
    "main.ts",
    "job-stages",
    "--plan",
    "/jobs/1/stages.json",
  ]);
  equal(command.environment.set["CUDA_VISIBLE_DEVICES"], gpuUuid);
  equal(command.environment.set["PYTHONUNBUFFERED"], "1");
  equal(command.environment.set["TORCH_FORCE_WEIGHTS_ONLY_LOAD"], "1");
  equal(command.environment.set["TORCH_FORCE_NO_WEIGHTS_ONLY_LOAD"], "0");
});

Deno.test("a training on two GPUs starts from a module that the second process can import", () => {
  const spec = { ...SLEAP_NN, gpus: 2 };
  const having = (version: string) => ({
    ...EXECUTABLES,
    programs: { "sleap-nn": { path: "/env/sleap-nn", python: "/env/python", version } },
  });
  const { args } = commandOf(spec, PATHS, having("0.3.5"));
  equal(args[1]?.includes(".sleap_rtc_rank import main"), true);
  equal(args.includes("++trainer_config.trainer_devices=2"), true);
});

Deno.test("a worker without a GPU hides those of its machine, and others leave them alone", () => {
  const variables = (hidesGpus: boolean) => {
    const { set } = commandOf(SLEAP_NN, PATHS, { ...EXECUTABLES, hidesGpus }).environment;
    return [set["CUDA_VISIBLE_DEVICES"], set["SLEAP_NN_DISABLE_MPS"]];
  };
  deepEqual(variables(true), ["-1", undefined]);
  deepEqual(variables(false), [undefined, undefined]);
});

Deno.test("a worker without NCCL refuses a training on two GPUs, but not on one", () => {
  const refusal = (gpus: number, lacksNccl: boolean) =>
    runnerJobOf({ ...SLEAP_NN, config_content: SAMPLE_CONFIG, gpus })
      .refusal({ ...EXECUTABLES, lacksNccl });
  match(refusal(2, true) ?? "", /several GPUs needs a Linux worker.*Leave out --gpus/);
  deepEqual([refusal(1, true), refusal(2, false)], [undefined, undefined]);
});
