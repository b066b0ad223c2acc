/** Reads GPUs by parsing the output of `nvidia-smi`, for machines where NVML cannot be loaded. */

import { errorMessage } from "../../base/error_message.ts";
import { SECOND_MS } from "../../base/time.ts";
import { within, withinOr } from "../../os/deadline.ts";
import { signalGroup } from "../../os/platform/process_group.ts";
import {
  COLD_ANSWER_MS_MAX,
  type DriverDeadlines,
  type Gpu,
  type GpuProcess,
  type GpuReading,
  type GpuSource,
  NEEDS_RESET,
  UNDETECTED,
} from "./gpu.ts";
import { describeSharing, type GpuModes, modeFault } from "./gpu_mode.ts";

/** The name comes last, because it is the only field that may contain a comma. */
const GPU_FIELDS =
  "index,uuid,driver_version,memory.total,memory.used,memory.free,utilization.gpu,name";
const CAPABILITY_FIELDS = "index,driver_version,compute_cap,name";
const PROCESS_FIELDS = "gpu_uuid,pid,used_gpu_memory";
/**
 * Queried separately, because a driver rejects a whole query if it does not know one field. The
 * performance state shows whether the GPU requires a reset.
 */
const MODE_FIELDS = "uuid,compute_mode,mig.mode.current,driver_model.current,pstate";
/** The exit codes if no device was found, or one has fallen off the bus (`man nvidia-smi`, RETURN VALUE). */
const EXIT_NO_DEVICE = 6;
const EXIT_GPU_LOST = 15;
/** What `nvidia-smi` prints in place of a value. */
const RESET_VALUE = "[GPU requires reset]";
const LOST_VALUE = "[GPU is lost]";
/**
 * Maximum output length. Higher: a runaway program uses more memory; lower: large machines fail.
 */
const ANSWER_LENGTH_MAX = 256 * 1024;
/** How long to wait after SIGKILL. A process stuck in the driver cannot be killed. */
const END_MS_MAX = SECOND_MS;

/** A GPU and its compute capability, such as `8.6`. */
export interface GpuCapability extends Pick<Gpu, "index" | "driverVersion" | "model"> {
  readonly capability: string;
}

/** `nvidia-smi` ran, and exited with an error. */
class SmiExitError extends Error {
  override readonly name = "SmiExitError";
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** Queries the `nvidia-smi` at an absolute path. */
export class NvidiaSmi implements GpuSource {
  readonly way = "nvidia-smi";
  readonly #path: string;
  readonly #answerMsMax: number;

  /** Without persistence mode the driver stops after each call, so every call may find it cold. */
  constructor(path: string, { coldAnswerMsMax = COLD_ANSWER_MS_MAX }: DriverDeadlines = {}) {
    this.#path = path;
    this.#answerMsMax = coldAnswerMsMax;
  }

  async list(): Promise<GpuReading[]> {
    return await this.#readGpus([]);
  }

  async read({ index, uuid }: Pick<Gpu, "index" | "uuid">): Promise<GpuReading> {
    try {
      const readings = await this.#readGpus([`--id=${uuid}`]);
      return readings.find((one) => one.uuid === uuid) ??
        { state: "failed", index, uuid, ...UNDETECTED };
    } catch (error) {
      if (!(error instanceof SmiExitError) || error.code !== EXIT_GPU_LOST) throw error;
      return { state: "failed", index, uuid, reason: error.message, isDead: true };
    }
  }

  /**
   * Returns the compute capability of each GPU that reports one.
   *
   * @throws {Error} If the driver times out, or is older than 510, which added the field.
   */
  async capabilities(): Promise<GpuCapability[]> {
    return linesOf(await this.#query([`--query-gpu=${CAPABILITY_FIELDS}`])).flatMap((line) => {
      const [index, driverVersion = "", capability = "", ...model] = line.split(/\s*,\s*/);
      return /^\d+\.\d+$/.test(capability)
        ? [{ index: Number(index), driverVersion, capability, model: model.join(", ") }]
        : [];
    });
  }

  /** No resources are held between queries. */
  close(): Promise<void> {
    return Promise.resolve();
  }

  async #readGpus(which: readonly string[]): Promise<GpuReading[]> {
    // Together, so that a cold driver starts once.
    const answers = [
      this.#query([...which, `--query-gpu=${GPU_FIELDS}`]),
      this.#queryOptional([...which, `--query-gpu=${MODE_FIELDS}`]),
      this.#queryOptional([...which, `--query-compute-apps=${PROCESS_FIELDS}`]),
    ] as const;
    await Promise.allSettled(answers);
    const [gpuText, modeText = "", processText] = await Promise.all(answers);
    const processes = processText === undefined ? undefined : parseProcesses(processText);
    return parseGpus(gpuText).map((gpu) => {
      const { index, uuid } = gpu;
      const fields = linesOf(modeText).map((line) => line.split(/\s*,\s*/))
        .find(([first]) => first === uuid) ?? [];
      if (fields.includes(RESET_VALUE)) return { state: "failed", index, uuid, ...NEEDS_RESET };
      const modes = parseModes(fields);
      const reason = modeFault(modes);
      if (reason !== undefined) return { state: "failed", index, uuid, reason };
      if (gpu.state === "failed") return gpu;
      const compute = processes && (processes.get(gpu.uuid) ?? []);
      return { ...gpu, ...describeSharing(modes, { compute, graphics: undefined }) };
    });
  }

  /** Returns `undefined` if the driver rejects the query, which a working GPU can do. */
  async #queryOptional(query: readonly string[]): Promise<string | undefined> {
    try {
      return await this.#query(query);
    } catch (error) {
      if (error instanceof SmiExitError) return undefined;
      throw error;
    }
  }

  async #query(query: readonly string[]): Promise<string> {
    const child = this.#start([...query, "--format=csv,noheader,nounits"]);
    const reader = child.stdout.getReader();
    const wanted = `${this.#path} did not respond within ${this.#answerMsMax / SECOND_MS} s`;
    try {
      const [text, { code }] = await within(
        Promise.all([readText(reader), child.status]),
        this.#answerMsMax,
        `${wanted}; the driver may be frozen, check \`dmesg\``,
      );
      if (code === 0) return text;
      if (code === EXIT_NO_DEVICE) return "";
      const firstLine = text.trim().split("\n")[0] ?? "";
      throw new SmiExitError(
        code,
        `${this.#path} exited with code ${code}: ${firstLine.slice(0, 200)}`,
      );
    } finally {
      await endProcess(child, reader);
    }
  }

  #start(args: string[]): Deno.ChildProcess {
    try {
      return new Deno.Command(this.#path, {
        args,
        stdin: "null",
        stdout: "piped",
        stderr: "null",
        // Its own process group, so that its children are killed with it.
        detached: true,
      }).spawn();
    } catch (error) {
      throw new Error(`Cannot run ${this.#path}: ${errorMessage(error)}`, { cause: error });
    }
  }
}

/**
 * Parses lines such as `0, GPU-8f2e…, 550.54.15, 24564, 1200, 23364, 35, NVIDIA RTX A5000`.
 * Unsupported values are `[N/A]`. A failed GPU has an error in place of its memory.
 *
 * @throws {Error} If a line has another format.
 */
export function parseGpus(text: string): GpuReading[] {
  return linesOf(text).map((line) => {
    const [index = "", uuid = "", driverVersion = "", ...more] = line.split(/\s*,\s*/);
    const [total, used, free, utilization, ...model] = more;
    if (!/^\d+$/.test(index) || model.length === 0) {
      throw new Error(
        `Cannot read ${GPU_FIELDS} from the nvidia-smi output ` +
          `${JSON.stringify(line.slice(0, 200))}; update the driver`,
      );
    }
    const failed = {
      state: "failed",
      index: Number(index),
      uuid: uuid.startsWith("GPU-") ? uuid : undefined,
    } as const;
    if (more.includes(RESET_VALUE)) return { ...failed, ...NEEDS_RESET };
    const memoryTotalMb = amount(total);
    const memoryUsedMb = amount(used);
    const memoryFreeMb = amount(free);
    if (
      !uuid.startsWith("GPU-") || memoryTotalMb === undefined || memoryUsedMb === undefined ||
      memoryFreeMb === undefined
    ) {
      const reason = `nvidia-smi reports the memory as ${total} and the UUID as ${uuid}`;
      return { ...failed, reason, ...(more.includes(LOST_VALUE) && { isDead: true }) };
    }
    return {
      state: "well",
      index: Number(index),
      uuid,
      model: model.join(", "),
      driverVersion,
      cudaVersion: undefined,
      memoryTotalMb,
      memoryUsedMb,
      memoryFreeMb,
      utilizationPercent: amount(utilization),
      processes: undefined,
    };
  });
}

/**
 * Parses lines such as `GPU-8f2e…, 4339, 480`, and groups the processes by GPU. Returns `undefined`
 * if the driver does not list them.
 */
export function parseProcesses(text: string): Map<string, GpuProcess[]> | undefined {
  const processes = new Map<string, GpuProcess[]>();
  for (const line of linesOf(text)) {
    const [uuid = "", pidText, memory] = line.split(/\s*,\s*/);
    const pid = amount(pidText);
    if (!uuid.startsWith("GPU-") || pid === undefined) return undefined;
    processes.set(uuid, [...processes.get(uuid) ?? [], { pid, memoryMb: amount(memory) }]);
  }
  return processes;
}

/** Reads one GPU's fields, such as `GPU-8f2e…, Exclusive_Process, Disabled, [N/A], P8`. */
function parseModes([, compute = "", mig, model]: readonly string[]): GpuModes {
  const permitted = compute.startsWith("Exclusive") ? "exclusive" : "shared";
  return {
    compute: compute === "Prohibited" ? "prohibited" : permitted,
    isMig: mig === "Enabled",
    isWddm: model === "WDDM",
  };
}

function linesOf(text: string): string[] {
  return text.split("\n").map((line) => line.trim()).filter((line) => line !== "");
}

function amount(field: string | undefined): number | undefined {
  return field !== undefined && /^\d+$/.test(field) ? Number(field) : undefined;
}

type Reader = ReadableStreamDefaultReader<Uint8Array>;

async function readText(reader: Reader): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    text += decoder.decode(piece.value, { stream: true });
    if (text.length > ANSWER_LENGTH_MAX) {
      throw new Error(
        `nvidia-smi printed more than ${ANSWER_LENGTH_MAX} characters`,
      );
    }
  }
  return text + decoder.decode();
}

/** Kills the process group, closes its output, and waits a limited time for the exit. */
async function endProcess(child: Deno.ChildProcess, reader: Reader): Promise<void> {
  signalGroup(child.pid, "SIGKILL");
  await reader.cancel();
  await withinOr(child.status, END_MS_MAX, undefined);
  // A process stuck in the driver must not delay our own exit either.
  child.unref();
}
