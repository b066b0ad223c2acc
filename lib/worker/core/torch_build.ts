/**
 * Chooses the PyTorch build for a computer. The driver limits the newest CUDA version, and the cards
 * limit it too, because each CUDA version drops old architectures and adds new ones.
 *
 * The tables follow PyTorch's CUDA support matrix (RELEASE.md) and NVIDIA's minor version
 * compatibility. Each CUDA build but `cu126` has a safe release whose Linux x64 wheel on PyPI is that
 * build, so that a PyPI mirror is all that such a machine needs.
 */

import { GIGABYTE } from "../../base/quantity.ts";

/** The builds, with those for CUDA newest first. `mps` is for Apple Silicon. */
export const TORCH_BUILDS = ["cu132", "cu128", "cu126", "mps", "cpu"] as const;
export type TorchBuild = typeof TORCH_BUILDS[number];

/** The systems that PyTorch and uv both publish wheels for. */
export const WHEEL_SYSTEMS = [
  "linux-x86_64",
  "linux-aarch64",
  "windows-x86_64",
  "darwin-aarch64",
] as const;
export type WheelSystem = typeof WHEEL_SYSTEMS[number];

/** The build that runs on the most cluster GPUs: Volta to Blackwell, with any CUDA 12 driver. */
export const CLUSTER_BUILD: TorchBuild = "cu128";

/** An NVIDIA GPU. */
export interface CudaCard {
  readonly model: string;
  /** Its compute capability, such as `8.6`. */
  readonly capability: string;
  /** Such as `550.54.15`. */
  readonly driverVersion: string;
}

export type BuildChoice =
  | { readonly state: "chosen"; readonly build: TorchBuild }
  | { readonly state: "unsupported"; readonly reason: string };

/** One way to get a build. */
export interface TorchSource {
  /** `machine` is the index that the machine's settings name, or PyPI. */
  readonly index: "pytorch" | "machine";
  readonly requirement: string;
  /** The approximate size of the whole installation. */
  readonly bytes: number;
}

interface BuildInfo {
  readonly torch: string;
  readonly driverMin: number;
  /** The systems that have this build, and the compute capabilities that it has kernels for. */
  readonly kernels: Partial<Record<WheelSystem, readonly string[]>>;
  /** Capabilities on which the kernels of their architecture do not run. */
  readonly excluded?: readonly string[];
  /** The systems on which PyPI's wheel is this build. */
  readonly onPypi: readonly WheelSystem[];
}

const NEWEST_TORCH = "2.16.0";
/** Before this release, a checkpoint can corrupt memory although only its weights are loaded (CVE-2026-24747). */
export const SAFE_TORCH = "2.10.0";
const TURING_TO_HOPPER = ["7.5", "8.0", "9.0"];
const BLACKWELL = ["10.0", "12.0"];
/** Before CUDA 13.2, it needs kernels of its own, which only NVIDIA's builds have. */
const JETSON_ORIN = "8.7";

function onX64(capabilities: readonly string[]): BuildInfo["kernels"] {
  return { "linux-x86_64": capabilities, "windows-x86_64": capabilities };
}

const BUILDS: Readonly<Record<TorchBuild, BuildInfo>> = {
  cu132: {
    torch: NEWEST_TORCH,
    driverMin: 580,
    kernels: {
      ...onX64([...TURING_TO_HOPPER, ...BLACKWELL]),
      "linux-aarch64": ["8.0", "9.0", "11.0", ...BLACKWELL],
    },
    onPypi: ["linux-x86_64", "linux-aarch64"],
  },
  // The last release with both Volta and Blackwell.
  cu128: {
    torch: "2.10.0",
    driverMin: 525,
    kernels: {
      ...onX64(["7.0", ...TURING_TO_HOPPER, ...BLACKWELL]),
      "linux-aarch64": ["8.0", "9.0", ...BLACKWELL],
    },
    excluded: [JETSON_ORIN],
    onPypi: ["linux-x86_64"],
  },
  cu126: {
    torch: SAFE_TORCH,
    driverMin: 525,
    kernels: onX64(["5.0", "6.0", "7.0", ...TURING_TO_HOPPER]),
    onPypi: [],
  },
  mps: {
    torch: NEWEST_TORCH,
    driverMin: 0,
    kernels: { "darwin-aarch64": [] },
    onPypi: ["darwin-aarch64"],
  },
  cpu: {
    torch: NEWEST_TORCH,
    driverMin: 0,
    kernels: { ...onX64([]), "linux-aarch64": [] },
    onPypi: ["windows-x86_64"],
  },
};

/** Numbers are ambiguous there, because CUDA and `nvidia-smi` order mixed cards differently. */
const BY_UUIDS = "by setting CUDA_VISIBLE_DEVICES to the others' UUIDs from `nvidia-smi -L`";

const CUDA_BYTES = 8 * GIGABYTE;
const PLAIN_BYTES = 2.5 * GIGABYTE;

/** Returns the builds that exist for `system`. */
export function buildsFor(system: WheelSystem): TorchBuild[] {
  return TORCH_BUILDS.filter((build) => system in BUILDS[build].kernels);
}

/** Whether `build` uses NVIDIA GPUs. */
export function isCudaBuild(build: string): boolean {
  return build.startsWith("cu");
}

/**
 * Returns the newest build that runs on all `cards`. It never falls back to the CPU if there are any.
 *
 * @example
 * ```ts
 * import { deepEqual } from "node:assert/strict";
 * const card = { model: "GTX 1080", capability: "6.1", driverVersion: "580.95.05" };
 * deepEqual(chooseTorchBuild("linux-x86_64", [card]), { state: "chosen", build: "cu126" });
 * ```
 */
export function chooseTorchBuild(system: WheelSystem, cards: readonly CudaCard[]): BuildChoice {
  if (system === "darwin-aarch64") return { state: "chosen", build: "mps" };
  if (cards.length === 0) return { state: "chosen", build: "cpu" };
  const runsOn = (build: TorchBuild, { capability }: CudaCard) =>
    BUILDS[build].excluded?.includes(capability) !== true &&
    BUILDS[build].kernels[system]?.some((kernel) => isKernelFor(kernel, capability)) === true;
  const unsupported = (reason: string) => ({ state: "unsupported", reason }) as const;
  const label = ({ model, capability }: CudaCard) => `${model} (compute capability ${capability})`;
  const lost = cards.find((card) => !TORCH_BUILDS.some((build) => runsOn(build, card)));
  if (lost !== undefined) {
    return unsupported(
      `No PyTorch build supports the ${label(lost)}. Hide it ${BY_UUIDS}.`,
    );
  }
  const fitting = TORCH_BUILDS.filter((build) => cards.every((card) => runsOn(build, card)));
  if (fitting.length === 0) {
    const labels = [...new Set(cards.map(label))].join(" and the ");
    return unsupported(
      `No single PyTorch build supports the ${labels}. Hide the oldest ${BY_UUIDS}.`,
    );
  }
  const driver = Math.min(...cards.map(({ driverVersion }) => parseInt(driverVersion)));
  const build = fitting.find((build) => driver >= BUILDS[build].driverMin);
  if (build !== undefined) return { state: "chosen", build };
  if (cards.some(({ capability }) => capability === JETSON_ORIN)) {
    return unsupported(
      "PyTorch's builds need JetPack 7.2 or newer on a Jetson Orin. Update JetPack, or install " +
        `sleap-nn with NVIDIA's PyTorch ${SAFE_TORCH} or newer, and give its path with --sleap-nn.`,
    );
  }
  const needed = Math.min(...fitting.map((build) => BUILDS[build].driverMin));
  return unsupported(
    `NVIDIA driver ${driver} is too old for PyTorch. Update it to ${needed} or newer.`,
  );
}

/** A kernel also runs on later minor versions of its architecture, as 8.0 does on 8.9. */
function isKernelFor(kernel: string, capability: string): boolean {
  const [major, minor = 0] = kernel.split(".").map(Number);
  const [cardMajor, cardMinor = 0] = capability.split(".").map(Number);
  return major === cardMajor && minor <= cardMinor;
}

/**
 * Returns the ways to get `build`, in the order to try them. If PyTorch's own index is unreachable,
 * the machine's may mirror the build. For the CPU, any build works, and the others are only larger.
 */
export function torchSources(system: WheelSystem, build: TorchBuild): TorchSource[] {
  const { torch, onPypi } = BUILDS[build];
  const bytes = isCudaBuild(build) ? CUDA_BYTES : PLAIN_BYTES;
  const requirement = `torch==${torch}`;
  if (onPypi.includes(system)) return [{ index: "machine", requirement, bytes }];
  return [
    { index: "pytorch", requirement, bytes },
    {
      index: "machine",
      requirement: build === "cpu" ? requirement : `${requirement}+${build}`,
      bytes: CUDA_BYTES,
    },
  ];
}

/** Returns the build of an installed PyTorch, from the text of its `torch/version.py`. */
export function installedBuild(system: WheelSystem, versionFile: string): string {
  const [, major, minor] = /^cuda\b.*= *['"](\d+)\.(\d+)/m.exec(versionFile) ?? [];
  if (major !== undefined) return `cu${major}${minor}`;
  return system === "darwin-aarch64" ? "mps" : "cpu";
}
