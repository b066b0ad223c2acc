/** Decides which sleap-nn and PyTorch to install, from the request and this computer's GPUs. */

import { errorMessage } from "../../base/error_message.ts";
import { quote } from "../../base/text.ts";
import { formatBytes } from "../../text/amount.ts";
import { UsageError } from "../../base/usage_error.ts";
import { isSupported, OLDEST_SUPPORTED } from "../../sleap/runner/sleap_nn_version.ts";
import {
  buildsFor,
  chooseTorchBuild,
  type CudaCard,
  isCudaBuild,
  type TorchBuild,
  type TorchSource,
  torchSources,
  WHEEL_SYSTEMS,
  type WheelSystem,
} from "../core/torch_build.ts";
import type { GpuReading } from "../gpu/gpu.ts";
import { findNvidiaSmi, type InventoryOptions, takeInventory } from "../gpu/inventory.ts";
import { NvidiaSmi } from "../gpu/nvidia_smi.ts";
import { namesSlice } from "../gpu/visibility.ts";

/** The newest sleap-nn that this release was tested with. */
export const TESTED_TRAINER = "0.3.5";

/** The oldest macOS that PyTorch has wheels for, and the version of its kernel. */
export const OLDEST_MACOS = { version: 14, darwin: 23 } as const;

const NAME_A_BUILD = "choose a build with `sleap-rtc trainer install --build BUILD`";

export interface TrainerRequest {
  readonly version?: string | undefined;
  /** Default: chosen for this computer. */
  readonly build?: TorchBuild | undefined;
  /** The indexes of the GPUs that will train. Default: all that are visible. `none` ignores them. */
  readonly gpus?: readonly number[] | "none";
}

export interface TrainerPlan {
  readonly version: string;
  readonly system: WheelSystem;
  readonly build: TorchBuild;
  /** The hardware that the build was chosen for. Absent if the request named the build. */
  readonly hardware: string | undefined;
  readonly sources: readonly TorchSource[];
  /** The UUID of the NVIDIA GPU for the self-test. */
  readonly testGpu: string | undefined;
}

/** @throws {UsageError} If the version is invalid, or no build suits this computer. */
export async function planTrainer(
  { version = TESTED_TRAINER, build: named, gpus: wanted = [] }: TrainerRequest,
  options: InventoryOptions,
): Promise<TrainerPlan> {
  if (!/^\d{1,4}\.\d{1,4}\.\d{1,4}$/.test(version) || !isSupported(version)) {
    throw new UsageError(
      `Cannot install sleap-nn ${quote(version)}. Give ${OLDEST_SUPPORTED} or a later release.`,
    );
  }
  const system = wheelSystem({ ...Deno.build, release: Deno.osRelease() });
  if (named !== undefined && !buildsFor(system).includes(named)) {
    throw new UsageError(
      `PyTorch has no ${named} build for ${system}. Choose from: ${buildsFor(system).join(", ")}.`,
    );
  }
  const ignoresGpus = wanted === "none" || named !== undefined && !isCudaBuild(named);
  const gpus = ignoresGpus ? [] : await usableGpus(wanted, options);
  const cards = named === undefined ? await describeCards(gpus, options) : [];
  const build = named ?? requireBuild(system, cards);
  const [freest] = gpus.filter((gpu) => gpu.state === "well")
    .toSorted((one, other) => other.memoryFreeMb - one.memoryFreeMb);
  return {
    version,
    system,
    build,
    hardware: named === undefined ? hardwareText(build, cards) : undefined,
    sources: torchSources(system, build),
    testGpu: freest?.uuid,
  };
}

/** Describes the plan for the user: `sleap-nn 0.3.5 with PyTorch's cu128 build for …, about 8 GB`. */
export function describeTrainerPlan({ version, build, hardware, sources }: TrainerPlan): string {
  const [usual = 0, other = usual] = sources.map(({ bytes }) => bytes);
  const larger = other > usual ? `, or ${formatBytes(other)} without PyTorch's own index` : "";
  return `sleap-nn ${version} with PyTorch's ${build} build${hardware ? ` for ${hardware}` : ""} ` +
    `(about ${formatBytes(usual)} on disk${larger})`;
}

/**
 * Returns the system whose wheels a computer needs. `release` is the version of its kernel.
 *
 * @throws {UsageError} If PyTorch has none for it.
 */
export function wheelSystem(
  { os, arch, release }: Readonly<Record<"os" | "arch" | "release", string>>,
): WheelSystem {
  const name = `${os}-${arch}`;
  const system = WHEEL_SYSTEMS.find((system) => system === name);
  const ownInstallation = "sleap-nn yourself, and give its path with --sleap-nn.";
  if (system === undefined) {
    throw new UsageError(`PyTorch has no current build for ${name}. Install ${ownInstallation}`);
  }
  if (os === "darwin" && parseInt(release) < OLDEST_MACOS.darwin) {
    throw new UsageError(
      `PyTorch needs macOS ${OLDEST_MACOS.version} or newer. Update macOS, or install an older PyTorch and ${ownInstallation}`,
    );
  }
  return system;
}

function requireBuild(system: WheelSystem, cards: readonly CudaCard[]): TorchBuild {
  const choice = chooseTorchBuild(system, cards);
  if (choice.state === "unsupported") throw new UsageError(choice.reason);
  return choice.build;
}

function hardwareText(build: TorchBuild, cards: readonly CudaCard[]): string {
  const [first] = cards;
  if (first === undefined) return build === "mps" ? "Apple Silicon" : "training without a GPU";
  const models = [...new Set(cards.map(({ model }) => model))].join(" and ");
  return `${models} with driver ${first.driverVersion}`;
}

async function usableGpus(
  indexes: readonly number[],
  options: InventoryOptions,
): Promise<readonly GpuReading[]> {
  const inventory = await takeInventory(options);
  if (inventory.state === "failed") {
    throw new UsageError(
      `The NVIDIA driver cannot list its GPUs: ${
        inventory.why.join("; ")
      }. Repair the driver, or use \`sleap-rtc trainer install --build cpu\`.`,
    );
  }
  let visible: readonly GpuReading[] = [];
  if (inventory.state === "found") {
    await inventory.source.close();
    // A MIG slice is not in the inventory, but its card is.
    visible = namesSlice(inventory.by) ? inventory.gpus : inventory.visible;
  }
  const missing = indexes.find((index) => !visible.some((gpu) => gpu.index === index));
  if (missing !== undefined) {
    throw new UsageError(`Cannot find GPU ${missing}. Check \`nvidia-smi\` and --gpu.`);
  }
  return visible.filter(({ index }) => indexes.length === 0 || indexes.includes(index));
}

async function describeCards(
  gpus: readonly GpuReading[],
  options: InventoryOptions,
): Promise<CudaCard[]> {
  if (gpus.length === 0) return [];
  const unknown = (reason: string) =>
    new UsageError(
      `Cannot read the GPUs' compute capability: ${reason}. Update the NVIDIA driver, or ${NAME_A_BUILD}.`,
    );
  const path = await findNvidiaSmi(options);
  if (path === undefined) throw unknown("nvidia-smi was not found");
  const listed = await new NvidiaSmi(path, options).capabilities().catch((error: unknown) => {
    throw unknown(errorMessage(error));
  });
  const cards = listed.filter(({ index }) => gpus.some((gpu) => gpu.index === index));
  if (cards.length === 0) throw unknown("nvidia-smi does not report it");
  return cards;
}
