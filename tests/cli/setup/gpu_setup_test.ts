/** Tests which GPUs a worker offers, and that no two workers offer the same one. */

import { deepEqual, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { type GpuSetup, gpuSetup } from "../../../lib/cli/setup/gpu_setup.ts";
import { Config } from "../../../lib/settings/config.ts";
import { withFolder } from "../../support/condition.ts";
import { smiAnswers, stubSmi } from "../../worker/gpu/stub_driver.ts";

const STATED = new Config([{
  "worker.gpu_memory_mb": { value: 9, from: "--gpu-memory" },
  "worker.gpu_model": { value: "A5000", from: "--gpu-model" },
}]);
const LOST = "0, GPU-0, 550.1, [GPU is lost], 0, 0, 0, T4";
const t4 = (index: number) => `${index}, GPU-${index}, 550.1, 15360, 100, 15260, 0, T4`;

type Take = (
  indexes: number[],
  given?: { visible?: string; job?: string; order?: string; config?: Config },
) => Promise<GpuSetup>;

/** Declares a test on a machine with `gpus`. An empty list means that there is no driver. */
function test(name: string, gpus: string[], body: (take: Take, notes: string[]) => Promise<void>) {
  Deno.test(
    `GPU setup: ${name}`,
    { ignore: Deno.build.os === "windows" },
    () =>
      withFolder(async (folder) => {
        if (gpus.length > 0) await stubSmi(folder, smiAnswers(gpus));
        const notes: string[] = [];
        await body((indexes, { visible, job, order, config = new Config([]) } = {}) =>
          gpuSetup(indexes, config, {
            libraries: [],
            smiFolders: [folder],
            macProcessor: "",
            env: (name) =>
              ({ CUDA_VISIBLE_DEVICES: visible, SLURM_JOB_ID: job, CUDA_DEVICE_ORDER: order })[
                name
              ],
            locks: join(folder, "locks"),
            log: { ...SILENT_LOG, write: (_level, message) => void notes.push(message) },
          }), notes);
      }),
  );
}

/** Returns the slots that a setup offers, and releases them. */
async function offered(taking: Promise<GpuSetup>): Promise<string[]> {
  await using setup = await taking;
  return setup.slots.map(({ device, memoryMb, model = "-" }) =>
    `${device?.gpu.uuid ?? "-"} ${memoryMb} ${model}`
  );
}

test("a machine without a driver logs that and still starts", [], async (take, notes) => {
  deepEqual(await offered(take([], { config: STATED })), ["- 9 A5000"]);
  deepEqual(await offered(take([])), ["- 0 -"]);
  match(notes.join(), /^No GPU: .*nvidia-smi was not found$/);
  await rejects(take([0]), {
    kind: "usage",
    message: /Cannot find GPU 0: .*--gpu-memory SIZE instead/,
  });
});

test(
  "a worker offers all visible GPUs, or the named ones",
  [0, 1, 2].map(t4),
  async (take, notes) => {
    deepEqual(await offered(take([], { visible: "" })), ["- 0 -"]);
    deepEqual(notes, ["No GPU: CUDA_VISIBLE_DEVICES= hides every GPU (3 installed)"]);
    deepEqual(await offered(take([], { visible: "2,1" })), ["GPU-1 15360 T4", "GPU-2 15360 T4"]);
    deepEqual(await offered(take([2, 0, 2])), ["GPU-0 15360 T4", "GPU-2 15360 T4"]);
    deepEqual(await offered(take([1], { config: STATED })), ["GPU-1 9 A5000"]);
    await rejects(take([0, 3]), { kind: "usage", message: /GPU 3 is not available.*0, 1, 2/ });
  },
);

test(
  "a broken GPU is left out, unless it is named or the only one",
  [LOST, t4(1)],
  async (take, notes) => {
    deepEqual(await offered(take([])), ["GPU-1 15360 T4"]);
    match(notes.join(), /Skipping GPU 0: .*lost/);
    const broken = { kind: "usage", message: /GPU 0 does not work: .*lost/ };
    await rejects(take([0, 1]), broken);
    await rejects(take([], { visible: "0" }), broken);
  },
);

test("no GPU is offered twice", [0, 1].map(t4), async (take, notes) => {
  const taken = { kind: "no_place", message: /Another worker on this computer already offers/ };
  await using _perCard = await take([1]);
  await rejects(take([0, 1]), taken);
  deepEqual(await offered(take([])), ["GPU-0 15360 T4"]);
  match(notes.join(), /Skipping GPU 1: another worker/);
  await using _rest = await take([]);
  await rejects(take([0]), taken);
  await rejects(take([]), taken);
});

test("Slurm jobs share a GPU that Slurm gave to each", [t4(0)], async (take) => {
  await using _first = await take([], { visible: "0", job: "71" });
  deepEqual(await offered(take([], { visible: "0", job: "72" })), ["GPU-0 15360 T4"]);
  await rejects(take([], { visible: "0", job: "71" }), { kind: "no_place" });
  await using _unassigned = await take([], { job: "73" });
  await rejects(take([], { job: "74" }), { kind: "no_place" });
});

test(
  "numbers that CUDA may read differently get a warning, and never select only the display card",
  ["0, GPU-0, 550.1, 2048, 100, 1948, 0, T400", t4(1), t4(2)],
  async (take, notes) => {
    const display = ["GPU-0 2048 T400"];
    await rejects(take([], { visible: "0" }), {
      kind: "usage",
      message: /^CUDA_VISIBLE_DEVICES=0 selects T400 .*PCI_BUS_ID.*UUIDs/,
    });
    for (const given of [{ order: "PCI_BUS_ID" }, { job: "71" }, { visible: "GPU-0" }]) {
      deepEqual(await offered(take([], { visible: "0", ...given })), display);
    }
    deepEqual(await offered(take([0], { visible: "0" })), display);
    deepEqual((await offered(take([], { visible: "2,1,0" }))).length, 3);
    const warnings = () => notes.flatMap((note) => /^\S+ selects .*(?= by the)/.exec(note) ?? []);
    deepEqual(warnings(), []);
    deepEqual(await offered(take([], { visible: "1" })), ["GPU-1 15360 T4"]);
    deepEqual(await offered(take([], { visible: "0,1" })), [...display, "GPU-1 15360 T4"]);
    deepEqual(warnings(), [
      "CUDA_VISIBLE_DEVICES=1 selects T4",
      "CUDA_VISIBLE_DEVICES=0,1 selects T400 and T4",
    ]);
  },
);

test("a MIG slice needs its memory stated", [0, 1].map(t4), async (take) => {
  const visible = "MIG-41b8-0";
  const slice = {
    kind: "usage",
    message: /CUDA_VISIBLE_DEVICES=MIG-41b8-0 names a slice.*--gpu-mem/,
  };
  for (const indexes of [[], [1]]) await rejects(take(indexes, { visible }), slice);
  deepEqual(await offered(take([], { visible, config: STATED })), ["- 9 A5000"]);
});

test(
  "more GPUs than a worker has slots are refused",
  [...Array(17).keys()].map(t4),
  async (take) => {
    await rejects(take([]), { kind: "usage", message: /at most 16 GPUs, not 17/ });
  },
);
