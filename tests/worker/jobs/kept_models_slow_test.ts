/** Tests when a batch keeps its model, with a probe and a stand-in for the GPU's driver. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { JobId } from "../../../lib/base/id.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { readProcFile } from "../../../lib/os/platform/proc_file.ts";
import { WARNINGS_NAME } from "../../../lib/sleap/runner/result_files.ts";
import { reductionsIn } from "../../../lib/sleap/runner/warning_outcome.ts";
import type { Gpu, GpuSource } from "../../../lib/worker/gpu/gpu.ts";
import { JobGpu } from "../../../lib/worker/jobs/job_gpu.ts";
import { until } from "../../support/condition.ts";
import { eventually, HANG_MS } from "../../suites/system/harness/condition.ts";
import { type LabClient, SPEC } from "./job_service_lab.ts";
import { OTHER } from "./job_service_scene.ts";
import {
  CRASHES,
  FAILS,
  PROBE,
  type Scene,
  SINGLE,
  SUCCEEDS,
  task,
  test,
  WAITS,
} from "./warm_scene.ts";

const LEAKS_MEMORY = 5;
const LEAKS_FILES = 6;
const HAS_OTHER_WEIGHTS = 7;
/** A process takes this name when it loads the model, by which the driver finds it. */
const ON_GPU = `gpu-${Deno.pid}`;
const LOADED = "loaded the network";

const FILES = {
  "sleap_nn/__init__.py": "__version__ = '0.3.5'",
  "sleap_nn/inference/loaders.py": "",
  "sleap_nn/cli.py": `${PROBE}
import dataclasses
from types import SimpleNamespace
from sleap_rtc_worker.shortcuts.kept_model import keep_model
run_plainly, leaked = run_order, []
def load():
    print("${LOADED}")
    with open("/proc/self/comm", "w") as name:
        name.write("${ON_GPU}")
    return SimpleNamespace(predictor=SimpleNamespace(device="cuda"))
def run_order(order, options):
    assert "LEFT_BEHIND" not in os.environ and os.environ["CUDA_VISIBLE_DEVICES"] == "GPU-one"
    os.environ["LEFT_BEHIND"] = "1"
    action = action_in(options)
    for name in ("best.ckpt", "training_config.yaml"):
        with open("output/" + name, "w") as file:
            file.write(str(action == ${HAS_OTHER_WEIGHTS}))
    with_model = dataclasses.replace(order, models=[os.path.abspath("output")])
    keep_model(with_model, {"gui": "--gui" in options}, load)
    if action == ${LEAKS_MEMORY}:
        leaked.append(b"x" * 300 * 2**20)
    if action == ${LEAKS_FILES}:
        leaked.extend(open(os.devnull) for _ in range(20))
    run_plainly(order, options)
`,
  // The first import of the exports and the quality stage.
  "numpy.py": `
import os, sys, time
sys.stages = getattr(sys, "stages", 0) + 1
print("stage", sys.stages)
while "t9/" in " ".join(sys.argv) and not os.path.exists(os.path.dirname(__file__) + "/measured"):
    time.sleep(0.01)
raise SystemExit(5 if "t8/" in sys.argv[1] and '"nwb"' in sys.argv[1] else 0)
`,
};

const CARD: Gpu = {
  state: "well",
  index: 0,
  uuid: "GPU-one",
  model: "Tesla T4",
  driverVersion: "550.1",
  cudaVersion: undefined,
  memoryTotalMb: 15_360,
  memoryUsedMb: 100,
  memoryFreeMb: 6_000,
  utilizationPercent: undefined,
  processes: [],
};

async function processesOnGpu(): Promise<number[]> {
  const pids = [...Deno.readDirSync("/proc")].map(({ name }) => Number(name)).filter(Boolean);
  const stats = await Promise.all(pids.map((pid) => readProcFile(`/proc/${pid}/stat`)));
  return pids.filter((_, at) => new RegExp(`\\(${ON_GPU}\\) [^Z]`).test(stats[at] ?? ""));
}

class Driver implements GpuSource {
  readonly way = "nvidia-smi";
  /** Whether memory stays in use without its process. */
  isStuck = false;
  readings = 0;

  async read(): Promise<Gpu> {
    const processes = (await processesOnGpu()).map((pid) => ({ pid, memoryMb: undefined }));
    this.readings++;
    return { ...CARD, processes, memoryUsedMb: processes.length > 0 || this.isStuck ? 9_000 : 100 };
  }

  async list(): Promise<Gpu[]> {
    return [await this.read()];
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

function gpuTest(
  what: string,
  body: (scene: Scene, client: LabClient, driver: Driver) => Promise<void>,
  { files, releaseMs, ...options }: Parameters<typeof test>[2] & { releaseMs?: number } = {},
): void {
  const driver = new Driver();
  const gpu = new JobGpu({ source: driver, gpu: CARD }, {
    clock: systemClock,
    properties: () => ({}),
    ...releaseMs && { releaseMs },
  });
  test(what, async (scene) => await body(scene, await scene.lab.client(), driver), {
    ...options,
    files: { ...FILES, ...files },
    gpus: [gpu],
  });
}

/** Runs a task, and returns how many videos its process has predicted. */
async function calls(
  scene: Scene,
  client: LabClient,
  id: JobId,
  action = SUCCEEDS,
  more = {},
): Promise<number> {
  await scene.start(client, id, action, more);
  return (await scene.result(client, id)).calls;
}

function gpuFreed(): Promise<true> {
  return eventually(
    "a free GPU",
    async () => (await processesOnGpu()).length === 0 || undefined,
    HANG_MS,
  );
}

function warningsOf({ lab }: Scene, id: JobId): string {
  return Deno.readTextFileSync(join(lab.jobFolder(id), "output", WARNINGS_NAME));
}

for (const isSandboxed of [true, false]) {
  const how = isSandboxed ? "with a sandbox" : "without a sandbox";
  gpuTest(
    `one fork predicts a batch, and one exports and measures it ${how}`,
    async (scene, client) => {
      for (const number of [1, 2, 3]) {
        equal(await calls(scene, client, task(number), SUCCEEDS, { export: ["nwb"] }), number);
        const log = scene.log(task(number));
        equal(log.includes(LOADED), number === 1);
        const stages = log.filter((line) => line.startsWith("stage"));
        deepEqual(stages, [`stage ${2 * number - 1}`, `stage ${2 * number}`]);
      }
    },
    { isSandboxed },
  );
}

gpuTest("a failure, a crash and a cancellation each free the GPU", async (scene, client) => {
  for (const [at, action] of [FAILS, CRASHES, WAITS].entries()) {
    equal(await calls(scene, client, task(2 * at + 1)), 1);
    const id = task(2 * at + 2);
    await scene.start(client, id, action);
    // The repeat after a crash does load the model.
    const log = scene.log(id);
    ok(!log.slice(0, log.indexOf("begun")).includes(LOADED));
    if (action === WAITS) client.endJob("job_cancel", id);
    await client.next(action === WAITS ? "job_cancelled" : "job_failed", id);
    deepEqual(await processesOnGpu(), []);
  }
  equal(await calls(scene, client, task(7)), 1);
});

gpuTest("a fork that is killed between tasks costs none", async (scene, client) => {
  await calls(scene, client, task(1));
  for (const pid of await processesOnGpu()) Deno.kill(pid, "SIGKILL");
  await gpuFreed();
  equal(await calls(scene, client, task(2)), 1);
});

for (
  const [action, what] of [[LEAKS_MEMORY, "memory"], [LEAKS_FILES, "number of open files"]] as const
) {
  gpuTest(`a fork is replaced when its ${what} has grown`, async (scene, client) => {
    equal(await calls(scene, client, task(1)), 1);
    equal(await calls(scene, client, task(2), action), 2);
    equal(await calls(scene, client, task(3), action), 3);
    ok(scene.log(task(3)).includes(`This process is not reused, because its ${what} has grown`));
    equal(await calls(scene, client, task(4)), 1);
  });
}

gpuTest("other weights or options are loaded, and end the fork", async (scene, client) => {
  const changes = [[HAS_OTHER_WEIGHTS, {}], [SUCCEEDS, { options: { gui: true } }]] as const;
  for (const [at, [action, more]] of changes.entries()) {
    equal(await calls(scene, client, task(2 * at + 1)), 1);
    const id = task(2 * at + 2);
    equal(await calls(scene, client, id, action, more), 2);
    ok(scene.log(id).includes(LOADED));
    ok(scene.log(id).includes("This process is not reused, because the model has changed"));
    deepEqual(await processesOnGpu(), []);
  }
});

gpuTest("a task in a reused fork survives a restart, and frees the GPU", async (scene, client) => {
  await calls(scene, client, task(1));
  await scene.start(client, task(2), WAITS);
  await scene.lab.nextLife();
  const next = await scene.lab.client();
  next.follow(task(2), 0);
  await Deno.writeTextFile(join(scene.packages, "sleap_nn", "go"), "");
  equal((await scene.result(next, task(2))).calls, 2);
  deepEqual(await processesOnGpu(), []);
  equal(await calls(scene, next, task(3)), 1);
  await scene.lab.nextLife();
  await gpuFreed();
});

for (const isOnCpu of [false, true]) {
  const when = isOnCpu ? "while a task is in a CPU slot" : "between two tasks";
  gpuTest(
    `another job gets the GPU ${when}, once its memory is free`,
    async (scene, client, driver) => {
      if (isOnCpu) await scene.start(client, task(9), SUCCEEDS);
      else await calls(scene, client, task(1));
      await until("the slot", () => scene.lab.statuses.at(-1) === "available");
      equal(await calls(scene, client, task(2)), 2);
      driver.isStuck = true;
      const other = await scene.lab.client(OTHER);
      const predicted = calls(scene, other, SINGLE);
      await gpuFreed();
      const { readings } = driver;
      await until("further checks", () => driver.readings > readings + 2);
      ok(!scene.log(SINGLE).includes(LOADED));
      driver.isStuck = false;
      equal(await predicted, 1);
      deepEqual([await calls(scene, client, task(3)), await calls(scene, client, task(4))], [1, 2]);
      if (!isOnCpu) return;
      client.follow(task(9), 0);
      await Deno.writeTextFile(join(scene.packages, "measured"), "");
      await scene.result(client, task(9));
    },
    { cpuSlotCount: Number(isOnCpu) },
  );
}

const WITHOUT_DRIVER = {
  cpuSlotCount: 1,
  files: {
    ...FILES,
    "sleap_nn/cli.py": FILES["sleap_nn/cli.py"].replace(/ and os.environ.*/, ""),
  },
};

for (const user of ["another job", "the self-test"]) {
  test(`without a driver, the model's fork has exited before ${user} starts`, async (scene) => {
    const client = await scene.lab.client();
    await scene.start(client, task(9), SUCCEEDS);
    await until("the slot", () => scene.lab.statuses.at(-1) === "available");
    const [fork] = await processesOnGpu();
    ok(fork !== undefined);
    if (user === "the self-test") equal(await scene.lab.service.keptModels.unload(0), undefined);
    else await calls(scene, await scene.lab.client(OTHER), SINGLE);
    equal(existsSync(`/proc/${fork}`), false);
    await Deno.writeTextFile(join(scene.packages, "measured"), "");
    await scene.result(client, task(9));
  }, WITHOUT_DRIVER);
}

gpuTest("a model whose memory stays in use blocks the GPU", async (scene, client, driver) => {
  await calls(scene, client, task(1));
  driver.isStuck = true;
  await client.run(SINGLE, SPEC);
  match((await client.next("job_lost", SINGLE)).reason, new RegExp(task(1)));
  equal(scene.lab.statuses.at(-1), "maintenance");
  driver.isStuck = false;
  await until("the slot", () => scene.lab.statuses.at(-1) === "available");
}, { releaseMs: 300 });

gpuTest("a failed export costs neither the other stages nor the model", async (scene, client) => {
  await calls(scene, client, task(8), SUCCEEDS, { export: ["nwb", "csv"] });
  // The probe's predictions are no pose file, which the stage of the tables finds out.
  match(
    warningsOf(scene, task(8)),
    /^The nwb export .* failed with exit code 5\..*\nNo csv file .* is damaged .*\n$/,
  );
  equal(scene.log(task(8)).filter((line) => line === "stage 1").length, 2);
  equal(await calls(scene, client, task(2)), 2);
});

gpuTest(
  "a stop during an export keeps the predictions, and names each loss",
  async (scene, client) => {
    await scene.start(client, task(9), SUCCEEDS, { export: ["nwb", "h5"] });
    await until("the export", () => scene.log(task(9)).includes("stage 1"));
    client.endJob("job_stop", task(9));
    await scene.result(client, task(9));
    match(warningsOf(scene, task(9)), /^The nwb .* was stopped\.\nThe h5 .* was stopped\.\n$/);
  },
);

/** Like sleap-nn, it takes the last batch size. The third video needs more memory than the others. */
const SMALL_GPU = `${FILES["sleap_nn/cli.py"]}
run_with_room = run_order
def run_order(order, options):
    size = int(options[-options[::-1].index("--batch_size")])
    print("size", size, flush=True)
    if size > (16 if "t3/" in order.predictions else 32):
        sys.exit("torch.OutOfMemoryError: CUDA out of memory")
    run_with_room(order, options)
`;

for (const cpuSlotCount of [0, 1]) {
  const when = cpuSlotCount === 0 ? "has ended" : "is in a CPU slot";
  gpuTest(`a batch size is inherited from a task that ${when}`, async (scene, client) => {
    const sizes = (id: JobId) => scene.log(id).filter((line) => line.startsWith("size "));
    // As an earlier release's client reads them, without the codes.
    const reductions = (id: JobId) =>
      reductionsIn(warningsOf(scene, id).split("\n")).map(({ from, to }) => [from, to]);
    if (cpuSlotCount === 0) await calls(scene, client, task(1), 64);
    else await scene.start(client, task(9), 64);
    await until("the slot", () => scene.lab.statuses.at(-1) === "available");
    equal(await calls(scene, client, task(2), 64), 2);
    deepEqual([sizes(task(2)), reductions(task(2))], [["size 32"], [[64, 32]]]);
    match(warningsOf(scene, task(2)), /^The prediction used a smaller batch, because an earlier/);
    await calls(scene, client, task(3), 64);
    deepEqual(sizes(task(3)), ["size 32", "size 16"]);
    deepEqual(reductions(task(3)), [[64, 32], [32, 16]]);
  }, { cpuSlotCount, files: { "sleap_nn/cli.py": SMALL_GPU } });
}
