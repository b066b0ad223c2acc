/** The FFI binding of NVML: its symbols, timeouts for calls, and safe unloading. */

import { errorMessage } from "../../base/error_message.ts";
import { SECOND_MS } from "../../base/time.ts";
import { within } from "../../os/deadline.ts";

// Without `nonblocking`, a hung driver would also stop the worker's heartbeats.
const ASYNC_CALL = { result: "i32", nonblocking: true } as const;

const PROCESS_LIST = {
  ...ASYNC_CALL,
  parameters: ["u64", "buffer", "buffer"],
  optional: true,
} as const;
/** Returns the current mode and the pending one. */
const MODE_PAIR = {
  ...ASYNC_CALL,
  parameters: ["u64", "buffer", "buffer"],
  optional: true,
} as const;

const SYMBOLS = {
  nvmlInit_v2: { ...ASYNC_CALL, parameters: [] },
  nvmlShutdown: { ...ASYNC_CALL, parameters: [] },
  nvmlErrorString: { result: "pointer", parameters: ["i32"] },
  nvmlSystemGetDriverVersion: { ...ASYNC_CALL, parameters: ["buffer", "u32"] },
  nvmlSystemGetCudaDriverVersion_v2: { ...ASYNC_CALL, parameters: ["buffer"], optional: true },
  nvmlDeviceGetCount_v2: { ...ASYNC_CALL, parameters: ["buffer"] },
  nvmlDeviceGetHandleByIndex_v2: { ...ASYNC_CALL, parameters: ["u32", "buffer"] },
  nvmlDeviceGetHandleByUUID: { ...ASYNC_CALL, parameters: ["buffer", "buffer"] },
  nvmlDeviceGetIndex: { ...ASYNC_CALL, parameters: ["u64", "buffer"] },
  nvmlDeviceGetMinorNumber: { ...ASYNC_CALL, parameters: ["u64", "buffer"], optional: true },
  nvmlDeviceGetUUID: { ...ASYNC_CALL, parameters: ["u64", "buffer", "u32"] },
  nvmlDeviceGetName: { ...ASYNC_CALL, parameters: ["u64", "buffer", "u32"] },
  nvmlDeviceGetMemoryInfo: { ...ASYNC_CALL, parameters: ["u64", "buffer"] },
  // Since driver 510.
  nvmlDeviceGetMemoryInfo_v2: { ...ASYNC_CALL, parameters: ["u64", "buffer"], optional: true },
  nvmlDeviceGetUtilizationRates: { ...ASYNC_CALL, parameters: ["u64", "buffer"] },
  nvmlDeviceGetPerformanceState: { ...ASYNC_CALL, parameters: ["u64", "buffer"], optional: true },
  // Since driver 510. The structure that v2 (driver 460) fills is the same.
  nvmlDeviceGetComputeRunningProcesses_v3: PROCESS_LIST,
  nvmlDeviceGetComputeRunningProcesses_v2: PROCESS_LIST,
  nvmlDeviceGetGraphicsRunningProcesses_v3: PROCESS_LIST,
  nvmlDeviceGetGraphicsRunningProcesses_v2: PROCESS_LIST,
  nvmlDeviceGetComputeMode: { ...ASYNC_CALL, parameters: ["u64", "buffer"], optional: true },
  nvmlDeviceGetMigMode: MODE_PAIR,
  nvmlDeviceGetDriverModel: MODE_PAIR,
} as const;

/** An error code returned by NVML. */
export class NvmlError extends Error {
  override readonly name = "NvmlError";
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/**
 * Loads the library by name or path, or returns why that failed.
 *
 * @param answerMsMax The initial value of {@linkcode NvmlLibrary.answerMsMax}.
 */
export function loadNvml(
  name: string,
  answerMsMax: number,
): { readonly library?: NvmlLibrary; readonly why: string } {
  try {
    const loaded = Deno.dlopen(name, SYMBOLS);
    return { library: new NvmlLibrary(loaded, missingSymbols(name), answerMsMax), why: "" };
  } catch (error) {
    const reason = errorMessage(error);
    // Deno repeats this prefix twice before the cause.
    const cause = reason.split("Could not open library: ").at(-1)?.split("\n")[0] ?? "";
    return { why: `NVML cannot be loaded: ${cause.includes(name) ? cause : `${name}: ${cause}`}` };
  }
}

/** Deno makes a missing symbol `null` only if it is not `nonblocking`, so they are looked up again. */
function missingSymbols(name: string): Record<string, null> {
  const blocking = { parameters: [], result: "void", optional: true } as const;
  const names = Object.keys(SYMBOLS);
  const probe = Deno.dlopen(name, Object.fromEntries(names.map((symbol) => [symbol, blocking])));
  const missing = names.filter((symbol) => probe.symbols[symbol] === null);
  probe.close();
  return Object.fromEntries(missing.map((symbol) => [symbol, null]));
}

type Loaded = Deno.DynamicLibrary<typeof SYMBOLS>;

/** The loaded library. NVML is thread-safe, so calls may overlap. */
export class NvmlLibrary {
  /** An optional function is `null` if this driver lacks it. */
  readonly symbols: Loaded["symbols"];
  /** How long a call may take. */
  answerMsMax: number;
  readonly #loaded: Loaded;
  /** Calls that have not returned, with the memory that they may still write to. */
  readonly #inFlight = new Set<readonly unknown[]>();
  /** The error of a call that timed out and may still be running. */
  #hang: Error | undefined;

  constructor(loaded: Loaded, missing: Record<string, null>, answerMsMax: number) {
    this.#loaded = loaded;
    this.symbols = { ...loaded.symbols, ...missing };
    this.answerMsMax = answerMsMax;
  }

  /** Whether every call has returned. */
  get isIdle(): boolean {
    return this.#inFlight.size === 0;
  }

  /** Throws while a call hangs. Another would block behind it, and each occupies a thread. */
  refuseWhileHanging(): void {
    if (this.#hang !== undefined && !this.isIdle) throw this.#hang;
    this.#hang = undefined;
  }

  /** Unloads the library, unless a call is still running, which would crash the process. */
  unload(): void {
    if (this.isIdle) this.#loaded.close();
  }

  /**
   * Waits for a call.
   *
   * @param memory The call's output buffers, kept alive until it returns, even after a timeout.
   * @throws {NvmlError} If NVML returns an error.
   * @throws {Error} If the call times out.
   */
  async ask(what: string, memory: readonly unknown[], call: Promise<number>): Promise<void> {
    this.#inFlight.add(memory);
    const returned = call.finally(() => this.#inFlight.delete(memory));
    const wanted = `NVML did not ${what} within ${this.answerMsMax / SECOND_MS} s`;
    const code = await within(returned, this.answerMsMax, () => {
      return this.#hang = new Error(`${wanted}; the driver may be frozen, check \`dmesg\``);
    });
    if (code === 0) return;
    throw new NvmlError(code, `NVML cannot ${what}: ${this.#nameOf(code)} (code ${code})`);
  }

  #nameOf(code: number): string {
    const pointer = this.symbols.nvmlErrorString(code);
    return pointer === null ? "unknown error" : Deno.UnsafePointerView.getCString(pointer);
  }
}
