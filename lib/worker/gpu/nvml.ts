/**
 * Reads GPUs through NVML, the driver's library: the sequence of calls, and how their structures
 * and codes are decoded (NVML API Reference, `nvml.h`).
 */

import {
  ANSWER_MS_MAX,
  COLD_ANSWER_MS_MAX,
  type DriverDeadlines,
  type Gpu,
  type GpuProcess,
  type GpuReading,
  type GpuSource,
  NEEDS_RESET,
  UNDETECTED,
} from "./gpu.ts";
import type { GpuFault } from "./gpu_outage.ts";
import { describeSharing, type GpuModes, type GpuProcesses, modeFault } from "./gpu_mode.ts";
import { loadNvml, NvmlError, type NvmlLibrary } from "./nvml_library.ts";
import { type NvmlSession, NvmlSource } from "./nvml_source.ts";

/** The `nvmlReturn_t` codes that are handled specially. */
const NOT_FOUND = 6;
const DRIVER_NOT_LOADED = 9;
const GPU_IS_LOST = 15;
const RESET_REQUIRED = 16;
/** `nvmlComputeMode_t`, by value. The first exclusive mode is the retired one for threads. */
const COMPUTE_MODES = ["shared", "exclusive", "prohibited", "exclusive"] as const;
const MIG_ENABLED = 1;
/** A value of `nvmlDriverModel_t`. */
const WDDM = 0;
/** Buffer size for a name, version or UUID (`NVML_DEVICE_UUID_V2_BUFFER_SIZE`). */
const TEXT_BYTES = 96;
/** The first field of `nvmlMemory_v2_t`: the structure's size, and its version in the top byte. */
const MEMORY_V2 = 40n | 2n << 24n;
const MEBIBYTE = 1024n * 1024n;
/** Maximum GPUs per machine. Higher: a bogus count is trusted; lower: large machines lose GPUs. */
const GPUS_MAX = 64;

/** Without a driver, Windows would look for a bare name in the current folder. */
function usualLibraries(): readonly string[] {
  if (Deno.build.os === "linux") return ["libnvidia-ml.so.1", "/usr/lib/wsl/lib/libnvidia-ml.so.1"];
  if (Deno.build.os !== "windows") return [];
  return [
    `${Deno.env.get("SystemRoot") ?? "C:\\Windows"}\\System32\\nvml.dll`,
    "C:\\Program Files\\NVIDIA Corporation\\NVSMI\\nvml.dll",
  ];
}

/** Processes on one GPU. Higher: more memory per query; lower: a crowded GPU's are unknown. */
const PROCESSES_MAX = 1_024;
/** `nvmlProcessInfo_v2_t`: the PID (u32), padding, memory (u64) and two instance IDs (u32). */
const RECORD_BYTES = 24;
const RECORD_MEMORY_OFFSET = 8;
/** `NVML_VALUE_NOT_AVAILABLE` as a u64, which is every process's memory under WDDM. */
const NOT_AVAILABLE = 2n ** 64n - 1n;
/** Drivers 535.43 to 535.86 append a u64, without a new function name. */
const LONG_RECORD_BYTES = 32;
/** Linux's `PID_MAX_LIMIT`. */
const PID_LIMIT = 2 ** 22;

/** NVML, or why this machine has none. */
export type NvmlOpening =
  | { readonly state: "open"; readonly source: GpuSource }
  /** The library is missing, or its driver is not loaded. */
  | { readonly state: "absent"; readonly why: string };

/**
 * Loads and initialises NVML.
 *
 * @param options.libraries Names or paths to try, in order. Defaults to the system's.
 * @throws {Error} If NVML is installed, but initialization fails or times out.
 */
export async function openNvml(
  options: DriverDeadlines & { readonly libraries?: readonly string[] } = {},
): Promise<NvmlOpening> {
  const { libraries = usualLibraries(), answerMsMax = ANSWER_MS_MAX } = options;
  const { coldAnswerMsMax = COLD_ANSWER_MS_MAX } = options;
  let why: string | undefined;
  for (const name of libraries) {
    const { library, why: reason } = loadNvml(name, coldAnswerMsMax);
    if (library === undefined) {
      why ??= reason;
      continue;
    }
    const deadlines = { answerMsMax, coldAnswerMsMax };
    const reload = () => {
      const { library, why } = loadNvml(name, coldAnswerMsMax);
      if (library === undefined) throw new Error(why);
      return new Nvml(library, deadlines);
    };
    try {
      const session = new Nvml(library, deadlines);
      await session.begin();
      return { state: "open", source: new NvmlSource(session, reload) };
    } catch (error) {
      library.unload();
      if (!(error instanceof NvmlError) || error.code !== DRIVER_NOT_LOADED) throw error;
      return { state: "absent", why: error.message };
    }
  }
  return { state: "absent", why: why ?? `NVML is not available on ${Deno.build.os}` };
}

/** An NVML session. Queries run one at a time. */
class Nvml implements NvmlSession {
  readonly #library: NvmlLibrary;
  readonly #deadlines: Required<DriverDeadlines>;
  /** The driver starts each GPU at its first lookup, and keeps it started for this session. */
  readonly #startedUuids = new Set<string | undefined>();
  #hasBegun = false;

  constructor(library: NvmlLibrary, deadlines: Required<DriverDeadlines>) {
    this.#library = library;
    this.#deadlines = deadlines;
  }

  get isIdle(): boolean {
    return this.#library.isIdle;
  }

  async begin(): Promise<void> {
    this.#library.refuseWhileHanging();
    if (this.#hasBegun) return;
    // A call that succeeds after its timeout needs a shutdown too.
    const call = this.#library.symbols.nvmlInit_v2().then((code) => {
      this.#hasBegun = code === 0;
      return code;
    });
    await this.#library.ask("begin", [], call);
  }

  async list(): Promise<GpuReading[]> {
    const { nvmlDeviceGetCount_v2 } = this.#library.symbols;
    const counted = new Uint32Array(1);
    await this.#library.ask("count GPUs", [counted], nvmlDeviceGetCount_v2(counted));
    const count = Math.min(counted[0] ?? 0, GPUS_MAX);
    const readings: GpuReading[] = [];
    for (let index = 0; index < count; index++) {
      readings.push(await this.#readAt(index));
    }
    for (const { uuid } of readings) this.#startedUuids.add(uuid);
    this.#library.answerMsMax = this.#deadlines.answerMsMax;
    return readings;
  }

  async read(gpu: Pick<Gpu, "index" | "uuid">): Promise<GpuReading> {
    const { answerMsMax, coldAnswerMsMax } = this.#deadlines;
    this.#library.answerMsMax = this.#startedUuids.has(gpu.uuid) ? answerMsMax : coldAnswerMsMax;
    this.#startedUuids.add(gpu.uuid);
    const name = new TextEncoder().encode(`${gpu.uuid}\0`);
    const reading = await this.#reading(gpu, async () => {
      const handle = new BigUint64Array(1);
      const call = this.#library.symbols.nvmlDeviceGetHandleByUUID(name, handle);
      await this.#library.ask("find the GPU", [name, handle], call);
      return handle[0] ?? 0n;
    });
    if (reading.state === "well" || !reading.isDead) return reading;
    // The search by UUID also fails if another GPU of the machine is lost.
    const byIndex = await this.#readAt(gpu.index);
    return byIndex.uuid === gpu.uuid ? byIndex : reading;
  }

  async close(): Promise<void> {
    // Without persistence mode, this stops the GPUs again.
    this.#library.answerMsMax = this.#deadlines.coldAnswerMsMax;
    try {
      if (this.#hasBegun && this.#library.isIdle) {
        await this.#library.ask("end", [], this.#library.symbols.nvmlShutdown());
      }
    } finally {
      this.#library.unload();
    }
  }

  #readAt(index: number): Promise<GpuReading> {
    return this.#reading({ index, uuid: undefined }, async () => {
      const handle = new BigUint64Array(1);
      const call = this.#library.symbols.nvmlDeviceGetHandleByIndex_v2(index, handle);
      await this.#library.ask("find a GPU", [handle], call);
      return handle[0] ?? 0n;
    });
  }

  /** An NVML error marks only this GPU as failed, not the others. */
  async #reading(
    gpu: { readonly index: number; readonly uuid: string | undefined },
    find: () => Promise<bigint>,
  ): Promise<GpuReading> {
    try {
      return await this.#describe(await find());
    } catch (error) {
      if (!(error instanceof NvmlError)) throw error;
      return { state: "failed", ...gpu, ...faultOf(error) };
    }
  }

  async #describe(gpu: bigint): Promise<GpuReading> {
    const { symbols } = this.#library;
    const index = new Uint32Array(1);
    await this.#library.ask("read the index", [index], symbols.nvmlDeviceGetIndex(gpu, index));
    const uuid = await this.#text(
      "read the UUID",
      (text) => symbols.nvmlDeviceGetUUID(gpu, text, TEXT_BYTES),
    );
    // Before the memory, which a MIG GPU reports only to administrators.
    const modes = await this.#modes(gpu);
    const reason = modeFault(modes);
    if (reason !== undefined) return { state: "failed", index: index[0] ?? 0, uuid, reason };
    const { total, free, used } = await this.#memory(gpu);
    // A GPU that requires a reset may say so only when it is asked for a sensor's value.
    await this.#optionalNumber(
      "read the performance state",
      (state) => symbols.nvmlDeviceGetPerformanceState?.(gpu, state),
    );
    return {
      state: "well",
      index: index[0] ?? 0,
      uuid,
      ...await this.#minor(gpu),
      model: await this.#text(
        "read the name",
        (text) => symbols.nvmlDeviceGetName(gpu, text, TEXT_BYTES),
      ),
      driverVersion: await this.#text(
        "read the driver version",
        (text) => symbols.nvmlSystemGetDriverVersion(text, TEXT_BYTES),
      ),
      cudaVersion: await this.#cudaVersion(),
      memoryTotalMb: Number(total / MEBIBYTE),
      memoryUsedMb: Number(used / MEBIBYTE),
      memoryFreeMb: Number(free / MEBIBYTE),
      utilizationPercent: await this.#utilization(gpu),
      ...describeSharing(modes, await this.#processes(gpu)),
    };
  }

  /**
   * The first version of this call counts the memory that the driver reserves as used. Like
   * `nvidia-smi`, the second does not.
   */
  async #memory(gpu: bigint): Promise<Record<"total" | "free" | "used", bigint>> {
    const { nvmlDeviceGetMemoryInfo, nvmlDeviceGetMemoryInfo_v2 } = this.#library.symbols;
    const what = "read the memory usage";
    if (nvmlDeviceGetMemoryInfo_v2 === null) {
      const memory = new BigUint64Array(3);
      await this.#library.ask(what, [memory], nvmlDeviceGetMemoryInfo(gpu, memory));
      const [total = 0n, free = 0n, used = 0n] = memory;
      return { total, free, used };
    }
    const memory = BigUint64Array.of(MEMORY_V2, 0n, 0n, 0n, 0n);
    await this.#library.ask(what, [memory], nvmlDeviceGetMemoryInfo_v2(gpu, memory));
    const [_version, total = 0n, _reserved, free = 0n, used = 0n] = memory;
    return { total, free, used };
  }

  /** 12040 means 12.4. NVML gets it from libcuda, which may not be installed. */
  async #cudaVersion(): Promise<string | undefined> {
    const call = this.#library.symbols.nvmlSystemGetCudaDriverVersion_v2;
    const version = await this.#optionalNumber("read the CUDA version", (value) => call?.(value));
    if (version === undefined) return undefined;
    return `${Math.floor(version / 1_000)}.${Math.floor((version % 1_000) / 10)}`;
  }

  async #minor(gpu: bigint): Promise<Pick<Gpu, "minor">> {
    const minor = await this.#optionalNumber(
      "identify the device file",
      (value) => this.#library.symbols.nvmlDeviceGetMinorNumber?.(gpu, value),
    );
    return minor === undefined ? {} : { minor };
  }

  #utilization(gpu: bigint): Promise<number | undefined> {
    return this.#optionalNumber(
      "read the utilization",
      (rates) => this.#library.symbols.nvmlDeviceGetUtilizationRates(gpu, rates),
    );
  }

  async #modes(gpu: bigint): Promise<GpuModes> {
    const { symbols } = this.#library;
    const compute = await this.#optionalNumber(
      "read the compute mode",
      (mode) => symbols.nvmlDeviceGetComputeMode?.(gpu, mode),
    );
    const mig = await this.#optionalNumber(
      "read the MIG mode",
      (modes) => symbols.nvmlDeviceGetMigMode?.(gpu, modes, modes.subarray(1)),
    );
    const model = await this.#optionalNumber(
      "read the driver model",
      (models) => symbols.nvmlDeviceGetDriverModel?.(gpu, models, models.subarray(1)),
    );
    return {
      compute: COMPUTE_MODES[compute ?? 0] ?? "shared",
      isMig: mig === MIG_ENABLED,
      isWddm: model === WDDM,
    };
  }

  async #processes(gpu: bigint): Promise<GpuProcesses> {
    const { symbols } = this.#library;
    const list = async (call: typeof symbols.nvmlDeviceGetComputeRunningProcesses_v3) => {
      const count = Uint32Array.of(PROCESSES_MAX);
      const records = processBuffer();
      const memory = [count, records];
      const isListed = await this.#answers("list processes", memory, call?.(gpu, count, records));
      return isListed ? readProcesses(records, count[0] ?? 0) : undefined;
    };
    return {
      compute: await list(
        symbols.nvmlDeviceGetComputeRunningProcesses_v3 ??
          symbols.nvmlDeviceGetComputeRunningProcesses_v2,
      ),
      graphics: await list(
        symbols.nvmlDeviceGetGraphicsRunningProcesses_v3 ??
          symbols.nvmlDeviceGetGraphicsRunningProcesses_v2,
      ),
    };
  }

  async #text(what: string, call: (text: Uint8Array<ArrayBuffer>) => Promise<number>) {
    const text = new Uint8Array(TEXT_BYTES);
    await this.#library.ask(what, [text], call(text));
    const end = text.indexOf(0);
    return new TextDecoder().decode(end < 0 ? text : text.subarray(0, end));
  }

  /** The first of up to two numbers that an optional query returns. */
  async #optionalNumber(
    what: string,
    call: (values: Uint32Array<ArrayBuffer>) => Promise<number> | undefined,
  ): Promise<number | undefined> {
    const values = new Uint32Array(2);
    return await this.#answers(what, [values], call(values)) ? values[0] : undefined;
  }

  /**
   * Waits for an optional query, and returns whether it succeeded. Working GPUs fail these with many
   * codes, such as "unknown error" in WSL2, so only a lost GPU and one that requires a reset count
   * as faults.
   */
  async #answers(
    what: string,
    memory: readonly unknown[],
    call: Promise<number> | undefined,
  ): Promise<boolean> {
    if (call === undefined) return false;
    try {
      await this.#library.ask(what, memory, call);
      return true;
    } catch (error) {
      if (!(error instanceof NvmlError) || [GPU_IS_LOST, RESET_REQUIRED].includes(error.code)) {
        throw error;
      }
      return false;
    }
  }
}

function faultOf({ code, message }: NvmlError): GpuFault {
  if (code === NOT_FOUND) return UNDETECTED;
  if (code === RESET_REQUIRED) return NEEDS_RESET;
  return { reason: message, ...(code === GPU_IS_LOST && { isDead: true }) };
}

/** Space for {@linkcode PROCESSES_MAX} records of either size. */
function processBuffer(): Uint8Array<ArrayBuffer> {
  return new Uint8Array(PROCESSES_MAX * LONG_RECORD_BYTES);
}

/** Decodes `count` records. Read at the wrong size, their PIDs include padding or instance IDs. */
function readProcesses(records: Uint8Array, count: number): GpuProcess[] {
  const view = new DataView(records.buffer);
  const read = (bytes: number) =>
    Array.from({ length: Math.min(count, PROCESSES_MAX) }, (_, position): GpuProcess => {
      const memory = view.getBigUint64(position * bytes + RECORD_MEMORY_OFFSET, true);
      return {
        pid: view.getUint32(position * bytes, true),
        memoryMb: memory === NOT_AVAILABLE ? undefined : Number(memory / MEBIBYTE),
      };
    });
  const isValid = (all: GpuProcess[]) => all.every(({ pid }) => pid > 0 && pid < PID_LIMIT);
  const usual = read(RECORD_BYTES);
  const long = read(LONG_RECORD_BYTES);
  return !isValid(usual) && isValid(long) ? long : usual;
}
