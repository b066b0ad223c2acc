/** Compares predictions as one job with running sleap-nn for each video. */

import { deepEqual, ok } from "node:assert/strict";
import { basename, join } from "node:path";
import type { LabWorker } from "../../../../lib/demo/lab/lab.ts";
import { RunFolder } from "../../../../lib/files/jobs/run_folder.ts";
import { eventually } from "../../../support/condition.ts";
import { rounded } from "../../../support/statistics.ts";
import { HANG_MS } from "./condition.ts";
import type { SleapNnLab } from "./sleap_nn_lab.ts";
import { jobFolders } from "./supervised_run.ts";

/** Runs sleap-nn once for each list of arguments, without starting Python again. */
const PYTHON_LOOP = `import json, sys
from sleap_nn.cli import cli
for args in json.load(open(sys.argv[1])):
    cli(args, standalone_mode=False)`;

/** Makes that loop load its models and their configurations once. */
const LOADED_ONCE = `import functools
from sleap_nn.inference import loaders
plain, assets = loaders.load_model_assets, []
def load(*args, **options):
    if not assets:
        assets.append(plain(*args, **options))
    return assets[0]
loaders.load_model_assets = load
loaders._load_training_config = functools.cache(loaders._load_training_config)
`;

/** The videos and models of a comparison, and the folder for its results. */
export interface BatchComparison {
  readonly videos: readonly string[];
  readonly models: readonly string[];
  readonly folder: string;
  /** Whether the baseline runs a command for each video, or one Python for all. */
  readonly loop: "shell" | "python";
}

/** Waits until `worker` has had `count` standbys ready. */
export async function awaitStandby(
  { program }: Pick<LabWorker, "program">,
  count: number,
): Promise<void> {
  const ready = () => program.text.stderr.match(/"standby_ready"/g)?.[count - 1];
  await eventually(`standby ${count}`, ready, HANG_MS);
}

/**
 * Times both, and also a Python loop that loads the model once. The loops run first,
 * since the worker prepares its next standby after the job.
 *
 * @throws {AssertionError} If their predictions differ.
 */
export async function compareBatch(
  lab: SleapNnLab,
  { videos, models, folder, loop: kind }: BatchComparison,
): Promise<Record<string, number>> {
  const loop = join(folder, "loop");
  const job = join(folder, "job");
  const resultOf = (video: string, where: string) =>
    join(where, `${videos.length > 1 ? `${basename(video, ".mp4")}.` : ""}predictions.slp`);
  const modelArgs = (flag: string) => [...models.flatMap((model) => [flag, model]), "--tracking"];
  const timeLoop = async (where: string, program: string) => {
    const commands = videos.map((video) => [
      ...["predict", "--data_path", video, "-o", resultOf(video, where)],
      ...modelArgs("--model_paths"),
    ]);
    await Deno.mkdir(where, { recursive: true });
    // Those of a thousand videos do not fit in one argument.
    await Deno.writeTextFile(`${where}.json`, JSON.stringify(commands));
    const since = performance.now();
    if (kind === "python") await lab.runPython("-c", program, `${where}.json`);
    else for (const args of commands) await lab.direct(...args);
    return performance.now() - since;
  };
  const loopMs = await timeLoop(loop, PYTHON_LOOP);
  const onceMs = kind === "python" &&
    await timeLoop(join(folder, "once"), LOADED_ONCE + PYTHON_LOOP);
  const tasks = () => new Set(jobFolders(lab.path("home", "workers")));
  const earlier = tasks();
  const jobMs = await lab.remote("track", ...videos, ...modelArgs("--model"), "--output", job);
  // A worker keeps the logs of only its last 200 or so tasks.
  const reuses = [...tasks().difference(earlier)].map(hasReusedModel);
  const read = (where: string) => lab.predictions(...videos.map((video) => resultOf(video, where)));
  const expected = await read(loop);
  deepEqual(await read(job), expected, "The job's predictions differ from those of the loop");
  const instances = expected.flat().flatMap((frame) => frame.instances);
  ok(instances.some(({ track }) => track !== null), "The model tracked no animals to compare");
  return {
    equal_instances: instances.length,
    loop_ms: rounded(loopMs),
    job_ms: rounded(jobMs),
    speedup: rounded(loopMs / jobMs),
    ...onceMs &&
      { loaded_once_ms: rounded(onceMs), speedup_over_loaded_once: rounded(onceMs / jobMs) },
    model_loads: reuses.filter((isReused) => !isReused).length,
    logged_tasks: reuses.length,
  };
}

function hasReusedModel(task: string): boolean {
  return Deno.readTextFileSync(new RunFolder(join(task, "run")).output).includes(
    "Reusing the loaded",
  );
}
