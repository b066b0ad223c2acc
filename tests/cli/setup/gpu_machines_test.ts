/**
 * Tests typical machines, from the driver's answers to the listed status and the GPU a job gets.
 */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { gpuSetup, type GpuSetupOptions } from "../../../lib/cli/setup/gpu_setup.ts";
import { gpuLines } from "../../../lib/cli/view/gpu_view.ts";
import { roomGpus } from "../../../lib/client/view/room_gpus.ts";
import { healthOf } from "../../../lib/doctor/worker_check.ts";
import { chooseWorkers } from "../../../lib/remote/run/worker_choice.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { type WorkerView, workerViewSchema } from "../../../lib/protocol/worker/worker.ts";
import { Config } from "../../../lib/settings/config.ts";
import { awaitRelease } from "../../../lib/worker/gpu/gpu_release.ts";
import { takeInventory } from "../../../lib/worker/gpu/inventory.ts";
import { type OfferedSlot, WorkerSlots } from "../../../lib/worker/worker_slots.ts";
import { view } from "../../remote/run/waiting_room.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { stubLibrary, withVariables } from "../../worker/gpu/stub_driver.ts";
import {
  nvmlVariables,
  type StubGpu,
  type StubMachine,
  writeSmi,
} from "../../worker/gpu/stub_machine.ts";

/** Process IDs: another user's, an ended trainer's, and those of a desktop. */
const OTHER = 1;
const TRAINER = 4_000_000;
const DESKTOP = [4_000_004, 4_000_008, 4_000_012];
const A100: StubGpu = { name: "A100", totalMb: 40_960 };
const RTX: StubGpu = { name: "RTX 3070", totalMb: 8_192, usedMb: 900 };
const LINUX_DESKTOP: StubGpu = { ...RTX, graphics: DESKTOP };
const WINDOWS_DESKTOP: StubGpu = { ...LINUX_DESKTOP, compute: DESKTOP, isWddm: true };
const WSL: StubGpu = { ...RTX, isWddm: true };
const LOCKED: StubGpu = { ...A100, mode: "Exclusive_Process", usedMb: 400, compute: [OTHER] };
/** An A100 on which another user's process holds `processMb`. */
function holding(processMb: number): StubGpu {
  return { ...A100, usedMb: processMb + 400, compute: [OTHER], processMb };
}
const MIXED: StubGpu[] = [
  { name: "GTX 1050", totalMb: 2_048, usedMb: 300, graphics: DESKTOP },
  { name: "RTX 2080 Ti", totalMb: 11_264 },
  { name: "RTX 4090", totalMb: 24_564 },
];
const MIXED_STATUS = ["GTX 1050: free", "RTX 2080 Ti: free", "RTX 4090: free"];

interface Case extends StubMachine {
  readonly minGpuMemoryMb?: number;
  /** The model and status of each GPU that the worker offers, and whether others use it. */
  readonly status: readonly string[];
  /** The model that a training gets, or why it gets none. */
  readonly job: string | RegExp;
  readonly log?: RegExp;
  /** Whether `nvidia-smi` reports too little for this case. */
  readonly needsNvml?: boolean;
}

const IDLE_RTX = { status: ["RTX 3070: free"], job: "RTX 3070" };
const CASES: Readonly<Record<string, Case>> = {
  "a Linux desktop": { gpus: [LINUX_DESKTOP], ...IDLE_RTX },
  "a Windows desktop": { gpus: [WINDOWS_DESKTOP], ...IDLE_RTX },
  "a Windows desktop on which somebody trains": {
    gpus: [{ ...WINDOWS_DESKTOP, usedMb: 7_900, compute: [...DESKTOP, OTHER] }],
    status: ["RTX 3070: occupied, used"],
    job: /has a GPU with 5900 MB in use by /,
  },
  "a Linux desktop that takes most of the memory": {
    gpus: [{ ...LINUX_DESKTOP, usedMb: 6_000 }],
    ...IDLE_RTX,
    needsNvml: true,
  },
  "a Windows desktop that takes most of the memory": {
    gpus: [{ ...WINDOWS_DESKTOP, usedMb: 6_000 }],
    ...IDLE_RTX,
    needsNvml: true,
  },
  "WSL2 under a desktop with a browser": {
    gpus: [{ ...WSL, usedMb: 2_880, graphics: [20] }],
    status: ["RTX 3070: free, used"],
    job: "RTX 3070",
  },
  "WSL2 while somebody trains in Windows": {
    gpus: [{ ...WSL, usedMb: 7_000, graphics: [20] }],
    status: ["RTX 3070: occupied, used"],
    job: /5000 MB in use by unidentified programs/,
  },
  "a container that lists no processes, beside a training": {
    gpus: [{ ...A100, usedMb: 30_000 }],
    status: ["A100: occupied, used"],
    job: /28000 MB in use by unidentified programs/,
  },
  "a container that lists the host's PID of a training": {
    gpus: [{ ...holding(30_000), compute: [TRAINER] }],
    status: ["A100: occupied, used"],
    job: /30000 MB in use by unidentified programs/,
  },
  "a colleague with a quarter of the memory": {
    gpus: [holding(10_240)],
    status: ["A100: free, used"],
    job: "A100",
  },
  "a colleague with more": {
    gpus: [holding(10_241)],
    status: ["A100: occupied, used"],
    job: /has a GPU with 10241 MB in use by /,
  },
  "a colleague's training, and a stated need that fits": {
    gpus: [holding(30_000)],
    minGpuMemoryMb: 10_560,
    status: ["A100: occupied, used"],
    job: "A100",
  },
  "a colleague's training, and a stated need that does not fit": {
    gpus: [holding(30_000)],
    minGpuMemoryMb: 10_561,
    status: ["A100: occupied, used"],
    job: /has 10560 MB of GPU memory free beside .*, but the job needs 10561 MB/,
  },
  "a colleague's training beside a smaller GPU": {
    gpus: [holding(30_000), RTX],
    status: ["A100: occupied, used", "RTX 3070: free"],
    job: "RTX 3070",
  },
  "WSL2": { gpus: [WSL], failsOptionalQueries: true, ...IDLE_RTX },
  "MIG on the larger GPU": {
    gpus: [{ ...A100, isMig: true }, RTX],
    ...IDLE_RTX,
    log: /Skipping GPU 0: MIG is enabled; start one worker per slice/,
  },
  "a prohibited GPU": {
    gpus: [{ ...A100, mode: "Prohibited" }, RTX],
    ...IDLE_RTX,
    log: /Skipping GPU 0: The compute mode is Prohibited/,
  },
  "an idle exclusive GPU": {
    gpus: [{ ...A100, mode: "Exclusive_Process" }],
    status: ["A100: free"],
    job: "A100",
  },
  "a shared GPU with an idle notebook": {
    gpus: [{ ...LOCKED, mode: "Default" }],
    status: ["A100: free, used"],
    job: "A100",
  },
  "an occupied exclusive GPU": {
    gpus: [LOCKED],
    status: ["A100: occupied, used"],
    job: /has a GPU in exclusive mode, in use by /,
  },
  "an occupied exclusive GPU beside a shared one": {
    gpus: [LOCKED, { ...RTX, compute: [OTHER] }],
    status: [
      "A100: occupied, used",
      "RTX 3070: free, used",
    ],
    job: "RTX 3070",
  },
  "a cold driver": {
    gpus: [RTX],
    coldMs: 100,
    ...IDLE_RTX,
    log: /Waiting for the NVIDIA driver to start/,
  },
  "mixed generations": { gpus: MIXED, status: MIXED_STATUS, job: "RTX 4090" },
  "mixed generations, for a job that states its memory": {
    gpus: MIXED,
    minGpuMemoryMb: 8_000,
    status: MIXED_STATUS,
    job: "RTX 2080 Ti",
  },
};

type Driver = "NVML" | "nvidia-smi";
type OnMachine = (
  machine: StubMachine,
  body: (options: GpuSetupOptions, log: string[]) => Promise<void>,
) => Promise<void>;

/** Declares a test that runs once with each stub driver. */
function test(name: string, body: (on: OnMachine, driver: Driver) => Promise<void>): void {
  for (const driver of ["NVML", "nvidia-smi"] as const) {
    const ignore = Deno.build.os === "windows" || (driver === "NVML" && lacks("cc"));
    Deno.test(`machines by ${driver}: ${name}`, { ignore }, () =>
      withFolder(async (folder) => {
        const libraries = driver === "NVML" ? [await stubLibrary(folder)] : [];
        await body(async (machine, use) => {
          if (driver === "nvidia-smi") await writeSmi(folder, machine);
          const log: string[] = [];
          await withVariables(nvmlVariables(machine), () =>
            use({
              libraries,
              smiFolders: [folder],
              macProcessor: "",
              env: () => undefined,
              locks: join(folder, "locks"),
              log: { ...SILENT_LOG, write: (_level, message) => void log.push(message) },
              ...(machine.coldMs !== undefined && { answerMsMax: machine.coldMs / 4 }),
            }, log));
        }, driver);
      }));
  }
}

/** An idle worker with these slots, as a client parses it. */
async function listed(offered: readonly OfferedSlot[]): Promise<WorkerView> {
  const options = { clock: systemClock, log: SILENT_LOG, changed: () => {}, tested: () => ({}) };
  await using watched = new WorkerSlots(offered, options);
  await watched.watch(() => [], () => false, () => {});
  const slots = watched.properties
    .map((properties) => ({ status: "available", current_job: null, properties }));
  return workerViewSchema.parse({
    ...view("gpu"),
    ...(slots.length > 1
      ? { slots, metadata: {} }
      : { metadata: { properties: slots[0]?.properties } }),
  });
}

const modelOf = ({ metadata }: WorkerView) => String(metadata.properties["gpu_model"]);

function placement(workers: readonly WorkerView[], minGpuMemoryMb?: number): string {
  const wish = { runner: "sleap-nn", ...(minGpuMemoryMb && { minGpuMemoryMb }) };
  const { candidates: [best], refusals } = chooseWorkers(workers, wish);
  return best === undefined ? refusals.join() : modelOf(best);
}

test("status and placement", async (on, driver) => {
  for (const [name, machine] of Object.entries(CASES)) {
    if (machine.needsNvml && driver !== "NVML") continue;
    await on(machine, async (options, log) => {
      await using setup = await gpuSetup([], new Config([]), options);
      const worker = await listed(setup.slots);
      const status = roomGpus({ workers: [worker] }, 0).rows.map(({ model, status, others }) =>
        `${model}: ${status}${others === undefined ? "" : ", used"}`
      );
      deepEqual(status, machine.status, name);
      const job = placement([worker], machine.minGpuMemoryMb);
      if (typeof machine.job === "string") equal(job, machine.job, name);
      else match(job, machine.job, name);
      match(log.join("\n"), new RegExp(`detected by ${driver}`), name);
      if (machine.log !== undefined) match(log.join("\n"), machine.log, name);
    });
  }
});

test("GPUs that no job can use", async (on) => {
  const start = (options: GpuSetupOptions) => gpuSetup([], new Config([]), options);
  await on(
    { gpus: [{ ...A100, isMig: true }] },
    (options) =>
      rejects(start(options), { kind: "usage", message: /MIG is enabled.*--gpu-memory SIZE/ }),
  );
  await on(
    { gpus: [{ ...A100, mode: "Prohibited" }] },
    (options) =>
      rejects(start(options), { kind: "usage", message: /Prohibited.*nvidia-smi -c DEFAULT/ }),
  );
  await on({ gpus: [LOCKED] }, async (options) => {
    await using setup = await start(options);
    const worker = await listed(setup.slots);
    deepEqual(roomGpus({ workers: [worker] }, 0).free, []);
    const { result, message } = healthOf(worker);
    deepEqual([result, message], [
      "warning",
      "Another program is using the GPU on gpu in exclusive mode",
    ]);
    // Earlier releases read only these two.
    const { gpu_in_use_by_others, gpu_memory_free_mb } = worker.metadata.properties;
    deepEqual([gpu_in_use_by_others, gpu_memory_free_mb], [true, 0]);
  });
});

test("memory that stays in use after a job", async (on, driver) => {
  const grown = { usedMb: 4_000 };
  const cases: readonly (readonly [string, StubGpu, string])[] = [
    ["a Windows desktop's", { ...WINDOWS_DESKTOP, ...grown }, "free"],
    ["that of Windows, in WSL2", { ...WSL, ...grown }, "free"],
    ["a Linux desktop's", { ...LINUX_DESKTOP, ...grown }, driver === "NVML" ? "free" : "unclear"],
    ["a hidden process's", { ...LINUX_DESKTOP, ...grown, compute: [TRAINER + 1] }, "unclear"],
    ["nobody's", { ...RTX, ...grown }, "unclear"],
    ["the trainer's", { ...LINUX_DESKTOP, ...grown, compute: [TRAINER] }, "held"],
    [
      "the trainer's, on Windows",
      { ...WINDOWS_DESKTOP, ...grown, compute: [...DESKTOP, TRAINER] },
      driver === "NVML" ? "held" : "free",
    ],
  ];
  for (const [name, gpu, expected] of cases) {
    await on({ gpus: [gpu] }, async (options) => {
      await using setup = await gpuSetup([], new Config([]), options);
      const device = setup.slots[0]?.device;
      const job = { trainerPid: TRAINER, usedBeforeMb: RTX.usedMb, waitMs: 0 };
      const lookUp = () => Promise.resolve(undefined);
      const release = device && await awaitRelease(device, { clock: systemClock, lookUp, ...job });
      equal(release?.state, expected, name);
    });
  }
});

Deno.test("machines: Apple Silicon is named, and ranks below a GPU with memory of its own", async () => {
  const mac: GpuSetupOptions = {
    macProcessor: "Apple M2 Pro",
    libraries: [],
    smiFolders: [],
    env: () => undefined,
    locks: "unused",
    log: SILENT_LOG,
  };
  const start = async (options: GpuSetupOptions, config = new Config([])) => {
    await using setup = await gpuSetup([], config, options);
    return await listed(setup.slots);
  };
  deepEqual(gpuLines(await takeInventory(mac)), ["GPUs      Apple M2 Pro (MPS)"]);
  const worker = await start(mac);
  equal(healthOf(worker).message, "gpu is available: Apple M2 Pro (MPS)");
  equal(placement([worker]), "Apple M2 Pro (MPS)");
  equal(placement([worker, await listed([{ memoryMb: 8_192, model: "RTX" }])]), "RTX");
  match(placement([worker], 8_000), /has 0 MB of GPU memory/);
  const stated = new Config([{ "worker.gpu_memory_mb": { value: 16_000, from: "--gpu-memory" } }]);
  equal(placement([await start(mac, stated)], 8_000), "Apple M2 Pro (MPS)");
  await rejects(gpuSetup([0], new Config([]), mac), /--gpu selects NVIDIA GPUs/);
  const env = (name: string) => name === "SLEAP_NN_DISABLE_MPS" ? "1" : undefined;
  for (const other of [{ env }, { macProcessor: "Intel(R) Core(TM) i7" }]) {
    equal(healthOf(await start({ ...mac, ...other })).message, "gpu is available: no GPU");
  }
});
