/** Tests the contract of a task's stages: their orders and their codes. */

import { deepEqual, equal } from "node:assert/strict";
import { stageInSentence } from "../../../lib/protocol/compat/sentences.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { announcement, decodeLine } from "../../../lib/protocol/job/stage_outcome.ts";
import { WORKER_FILES } from "../../../lib/sleap/python/worker_modules.ts";
import {
  EXPORT_FORMATS,
  EXPORT_TYPES,
  exportFormatOf,
  isTableFormat,
} from "../../../lib/sleap/runner/prediction_export.ts";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import { isExportedFile } from "../../../lib/sleap/runner/result_files.ts";
import type { Stage } from "../../../lib/sleap/runner/runner.ts";
import { stageOf } from "../../../lib/sleap/runner/stage_title.ts";
import { clientStages } from "../../../lib/sleap/runner/warm_command.ts";
import {
  failedExports,
  missingExports,
  reductionsIn,
} from "../../../lib/sleap/runner/warning_outcome.ts";
import { lacks } from "../../requirements.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";
import { OTHER_PROGRAMS, SANDBOXED_STAGES } from "../../suites/system/trainer/stage_programs.ts";
import { EXECUTABLES, PATHS, SLEAP_NN } from "./runner_scene.ts";

const TRACK: JobSpec = {
  kind: "track",
  runner: "sleap-nn",
  package: "a.mp4",
  run_name: "a",
  models: ["model"],
  options: { tracking: true },
  restore_source_videos: true,
  export: ["nwb"],
};
const programs = { "sleap-nn": { path: "sleap-nn", python: "python", version: "0.3.5" } };
const stagesOf = (spec: JobSpec) => runnerJobOf(spec).stages(PATHS, { ...EXECUTABLES, programs });
const orderOf = (stage: Stage | undefined) => JSON.parse(stage?.command.args[2] ?? "");

const PRINT_FIELDS = `import json, sys
from sleap_rtc_worker.stage import stage_order
print(json.dumps([sorted(getattr(stage_order, name).__annotations__) for name in sys.argv[1:]]))`;

Deno.test("each program of a stage has a test in the real sandbox", () => {
  deepEqual(
    Object.entries(WORKER_FILES).flatMap(([name, text]) => /^def main\(/m.test(text) ? name : [])
      .sort(),
    [...SANDBOXED_STAGES, ...Object.keys(OTHER_PROGRAMS)].map((name) => `programs/${name}.py`)
      .sort(),
  );
});

Deno.test("Python declares the fields of each order", { ignore: lacks("python") }, async () => {
  const [first, RestoreOrder, ExportOrder, QualityOrder] = stagesOf(TRACK);
  const stages = {
    PredictionOrder: first,
    RestoreOrder,
    ExportOrder,
    QualityOrder,
    AccuracyOrder: stagesOf({ ...TRACK, package: "a.slp", frame_filter: "user" })[1],
    TaskOrder: first && clientStages([first], first.command, { folder: "warm" })[0],
  };
  const orders = {
    ...Object.fromEntries(Object.entries(stages).map(([name, stage]) => [name, orderOf(stage)])),
    ShardOrder: orderOf(stagesOf({ ...TRACK, shards: 2, shard: 0 })[0]).shard,
  };
  const { stdout } = await new Deno.Command("python3", {
    args: ["-B", "-c", PRINT_FIELDS, ...Object.keys(orders)],
    env: PYTHON_SOURCES,
    stderr: "inherit",
  }).output();
  deepEqual(
    JSON.parse(new TextDecoder().decode(stdout)),
    Object.values(orders).map((order) => Object.keys(order).sort()),
  );
});

Deno.test("a prediction's order has the job's share of the cores", () => {
  const [stage] = runnerJobOf(TRACK).stages(PATHS, { ...EXECUTABLES, programs, cores: 3 });
  equal(orderOf(stage).cores, 3);
});

Deno.test("Python has the ending of each export format that it writes", () => {
  const source = WORKER_FILES["programs/export_predictions.py"];
  const [, endings = ""] = /^ENDINGS = (.*)$/m.exec(source) ?? [];
  deepEqual(
    Object.entries(JSON.parse(endings)),
    EXPORT_FORMATS.filter((one) => !isTableFormat(one)).map((
      one,
    ) => [one, EXPORT_TYPES[one].ending]),
  );
});

Deno.test("an exported file is recognized by its ending", () => {
  for (const format of EXPORT_FORMATS) {
    const path = `a.predictions${EXPORT_TYPES[format].ending}`;
    deepEqual([isExportedFile(path), exportFormatOf(path)], [true, format]);
  }
});

Deno.test("earlier releases find each stage's code in its title", () => {
  const pair = { ...SLEAP_NN, next_config_contents: ["trainer_config: {}"], predict: true };
  for (const { title, code } of [TRACK, pair].flatMap(stagesOf)) {
    deepEqual(stageInSentence(title), code, title);
  }
});

Deno.test("a stage is known by its code, whatever its title", () => {
  const stage = { code: "training", model: 1 } as const;
  const line = decodeLine(`cut ${announcement("Reworded", stage)}`);
  deepEqual([line.text, stageOf(line)], ["cut Reworded", stage]);
  deepEqual(decodeLine("sleap-rtc: stage {"), { text: "sleap-rtc: stage {" });
});

Deno.test("a warning is classified by its code, whatever its words", () => {
  const outcomes = [
    { code: "export_failed", warning: "Reworded" },
    { code: "export_skipped", warning: "No csv file was written, for a new reason." },
    { code: "batch_reduced", warning: "Halved", step: "It", from: 4, to: 2 },
  ] as const;
  const warnings = outcomes.map(({ warning }) => warning);
  deepEqual(failedExports(warnings, outcomes), ["Reworded"]);
  deepEqual(missingExports(warnings, outcomes), warnings.slice(0, 2));
  deepEqual(reductionsIn(warnings, outcomes), [{ step: "It", from: 4, to: 2 }]);
});
