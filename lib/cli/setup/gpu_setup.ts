/** Selects and locks the GPUs that a worker offers, from its flags, its settings and the driver. */

import { join } from "node:path";
import { Failure } from "../../base/failure.ts";
import { SLOTS_MAX } from "../../base/limits.ts";
import type { Log } from "../../base/log.ts";
import { UsageError } from "../../base/usage_error.ts";
import { onTimeout } from "../../os/deadline.ts";
import type { Config } from "../../settings/config.ts";
import { findAppleGpu } from "../../worker/gpu/apple_gpu.ts";
import { ANSWER_MS_MAX, type Gpu, type GpuReading } from "../../worker/gpu/gpu.ts";
import { holdGpu } from "../../worker/gpu/gpu_lock.ts";
import {
  type GpuInventory,
  type InventoryOptions,
  takeInventory,
} from "../../worker/gpu/inventory.ts";
import { namesSlice, numberingOf } from "../../worker/gpu/visibility.ts";
import type { OfferedSlot } from "../../worker/worker_slots.ts";

/** A worker's slots. Disposing of them unlocks their GPUs and closes the driver. */
export interface GpuSetup extends AsyncDisposable {
  /** At least one. */
  readonly slots: readonly OfferedSlot[];
}

/** Options for finding and locking GPUs. */
export interface GpuSetupOptions extends InventoryOptions {
  /** The folder of the lock files. */
  readonly locks: string;
  readonly log: Log;
}

/**
 * Finds and locks the worker's GPUs. Settings override the memory and model that the driver
 * reports. With neither a driver nor settings, there is one slot of 0 MB.
 *
 * @param indexes The requested GPUs. Empty means every working GPU that no other worker offers.
 * @throws {UsageError} If a requested GPU is missing, hidden or broken, or the driver does not
 *   respond.
 * @throws {Failure} If another worker already offers it.
 */
export async function gpuSetup(
  indexes: readonly number[],
  config: Config,
  options: GpuSetupOptions,
): Promise<GpuSetup> {
  await using held = new AsyncDisposableStack();
  const slots = await findSlots([...new Set(indexes)], config, { ...options, held });
  return Object.assign(held.move(), { slots });
}

type Search = GpuSetupOptions & { readonly held: AsyncDisposableStack };

async function findSlots(
  indexes: readonly number[],
  config: Config,
  search: Search,
): Promise<readonly OfferedSlot[]> {
  const memoryMb = config.get("worker.gpu_memory_mb")?.value;
  const model = config.get("worker.gpu_model")?.value;
  const isAll = indexes.length === 0;
  if (memoryMb !== undefined && isAll) {
    const appleGpu = memoryMb > 0 ? findAppleGpu(search.env, search.macProcessor) : undefined;
    return [{ memoryMb, model: model ?? appleGpu }];
  }
  const inventory = await takeAnnouncedInventory(search);
  if (inventory.state === "apple") {
    if (!isAll) {
      throw new UsageError(
        `--gpu selects NVIDIA GPUs. Leave it out to use the ${inventory.model}.`,
      );
    }
    search.log.write("info", `GPU: ${inventory.model}, which shares the computer's memory`);
    return [{ memoryMb: 0, model: model ?? inventory.model }];
  }
  const why = inventory.why.join("; ");
  if (inventory.state === "failed") {
    throw new UsageError(
      `The NVIDIA driver cannot list its GPUs: ${why}. Repair the driver, or give --gpu-memory SIZE (0 for no GPU).`,
    );
  }
  const none = (reason: string) => {
    search.log.write("info", `No GPU: ${reason}`);
    return [{ memoryMb: 0, model }];
  };
  if (inventory.state === "none") {
    if (isAll) return none(why);
    throw new UsageError(
      `Cannot find GPU ${
        indexes[0]
      }: ${why}. Install the NVIDIA driver, or give --gpu-memory SIZE instead of --gpu.`,
    );
  }
  const { source, by, gpus, visible } = inventory;
  search.held.defer(() => source.close());
  if (namesSlice(by)) {
    throw new UsageError(
      `${by} names a slice of a GPU. To use it, give its memory with --gpu-memory SIZE and leave out --gpu.`,
    );
  }
  if (isAll) checkNumbering(inventory, search);
  const wanted = isAll ? visible : indexes.map((index) => gpuNumbered(index, inventory));
  const locked = await lockGpus(wanted, isAll, search);
  await source.limitHold?.(locked.map(({ uuid }) => uuid));
  if (locked.length === 0) {
    return none(`${by ?? "the environment"} hides every GPU (${gpus.length} installed)`);
  }
  return locked.map((gpu) => {
    search.log.write(
      "info",
      `GPU ${gpu.index} (${gpu.model}, ${gpu.uuid}), detected by ${source.way}`,
    );
    return {
      memoryMb: memoryMb ?? gpu.memoryTotalMb,
      model: model ?? gpu.model,
      device: { source, gpu },
    };
  });
}

/**
 * Warns if the numbers in `CUDA_VISIBLE_DEVICES` may mean other cards to CUDA than to us.
 *
 * @throws {UsageError} If they seem to ask for the best card, which we would leave out.
 */
function checkNumbering(
  { gpus, visible, by }: Extract<GpuInventory, { state: "found" }>,
  { env, log }: Search,
): void {
  const numbering = numberingOf(gpus, visible, env);
  if (numbering === "agreed") return;
  const cards = visible.map((gpu) => gpu.state === "well" ? gpu.model : `GPU ${gpu.index}`);
  const message = `${by} selects ${cards.join(" and ")} by the numbers of nvidia-smi, but CUDA ` +
    "counts from the fastest card. Set CUDA_DEVICE_ORDER=PCI_BUS_ID to confirm this choice, or " +
    "replace the numbers with UUIDs from `nvidia-smi -L`.";
  if (numbering === "opposed") throw new UsageError(message);
  log.write("warning", message);
}

/** Takes the inventory, and explains the wait if the driver is slow to start. */
async function takeAnnouncedInventory(search: Search): Promise<GpuInventory> {
  const notice = "Waiting for the NVIDIA driver to start; persistence mode makes this faster";
  const noticeMs = search.answerMsMax ?? ANSWER_MS_MAX;
  using _notice = onTimeout(noticeMs, () => search.log.write("info", notice));
  return await takeInventory(search);
}

/** Locks `wanted`. With `maySkip`, broken or locked GPUs are skipped as long as one remains. */
async function lockGpus(
  wanted: readonly GpuReading[],
  maySkip: boolean,
  search: Search,
): Promise<readonly Gpu[]> {
  if (wanted.length > SLOTS_MAX) {
    throw new UsageError(
      `One worker can offer at most ${SLOTS_MAX} GPUs, not ${wanted.length}. Divide them among workers with --gpu N.`,
    );
  }
  const locked: Gpu[] = [];
  const skipped: GpuReading[] = [];
  for (const gpu of wanted.toSorted((one, other) => one.index - other.index)) {
    if (gpu.state === "well" && await lockGpu(gpu, search)) locked.push(gpu);
    else skipped.push(gpu);
  }
  for (const gpu of skipped) {
    if (!maySkip || locked.length === 0) throw unusable(gpu);
    const why = gpu.state === "well" ? "another worker on this computer is using it" : gpu.reason;
    search.log.write("warning", `Skipping GPU ${gpu.index}: ${why}`);
  }
  return locked;
}

/**
 * Locks a GPU, and returns whether that was possible. If Slurm assigned it, only workers of the same
 * Slurm job are excluded, because shards give one GPU to several jobs.
 */
async function lockGpu(gpu: Gpu, { env, held, locks, log }: Search): Promise<boolean> {
  const job = env("CUDA_VISIBLE_DEVICES") === undefined ? "" : env("SLURM_JOB_ID") ?? "";
  if (!/^\d+$/.test(job)) return held.use(await holdGpu(locks, gpu)) !== undefined;
  const folder = join(locks, `slurm-${job}-${gpu.uuid}`);
  const lock = await holdGpu(folder, gpu);
  if (lock === undefined) return false;
  held.defer(() =>
    Deno.remove(folder, { recursive: true })
      .catch((error) => log.write("debug", `Cannot remove ${folder}: ${error}`))
  );
  held.use(lock);
  return true;
}

function unusable(gpu: GpuReading): Error {
  if (gpu.state === "failed") {
    return new UsageError(
      `GPU ${gpu.index} does not work: ${gpu.reason}. Choose another with --gpu N, or give --gpu-memory SIZE (0 for no GPU).`,
    );
  }
  return new Failure(
    "no_place",
    `Another worker on this computer already offers GPU ${gpu.index}. Stop it, give each worker its own --gpu N, or share the GPU with --gpu-memory SIZE.`,
  );
}

function gpuNumbered(
  index: number,
  { gpus, visible, by }: Extract<GpuInventory, { state: "found" }>,
): GpuReading {
  const reading = visible.find((gpu) => gpu.index === index);
  if (reading !== undefined) return reading;
  const has = gpus.some((gpu) => gpu.index === index)
    ? `${numbers(visible)}, since ${by} hides the others`
    : numbers(gpus);
  throw new UsageError(`GPU ${index} is not available. Choices for --gpu: ${has}.`);
}

function numbers(gpus: readonly GpuReading[]): string {
  return gpus.length === 0 ? "none" : gpus.map((gpu) => gpu.index).join(", ");
}
