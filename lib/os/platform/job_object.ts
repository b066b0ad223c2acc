/** Windows job objects, which hold a process and all its descendants so that they can end together. */

/** `JobObjectExtendedLimitInformation` and `JobObjectBasicAccountingInformation` on 64-bit Windows. */
const LIMITS = { class: 9, bytes: 144, flagsAt: 16 };
const ACCOUNTING = { class: 1, bytes: 48, activeAt: 40 };
const KILL_ON_JOB_CLOSE = 0x2000;
/** `PROCESS_TERMINATE`, `PROCESS_SET_QUOTA` and `SYNCHRONIZE`. */
const PROCESS_ACCESS = 0x1 | 0x100 | 0x10_0000;
/** Time for a process to finish if it is already exiting, and so cannot be added. */
const EXIT_MS = 5_000;

const SYMBOLS = {
  CreateJobObjectW: { parameters: ["pointer", "pointer"], result: "pointer" },
  SetInformationJobObject: { parameters: ["pointer", "i32", "buffer", "u32"], result: "i32" },
  QueryInformationJobObject: {
    parameters: ["pointer", "i32", "buffer", "u32", "pointer"],
    result: "i32",
  },
  AssignProcessToJobObject: { parameters: ["pointer", "pointer"], result: "i32" },
  TerminateJobObject: { parameters: ["pointer", "u32"], result: "i32" },
  OpenProcess: { parameters: ["u32", "i32", "u32"], result: "pointer" },
  WaitForSingleObject: { parameters: ["pointer", "u32"], result: "u32" },
  CloseHandle: { parameters: ["pointer"], result: "i32" },
} as const;

/** A job object. Windows kills its processes when this process ends, however that happens. */
export class JobObject {
  readonly #library = Deno.dlopen("kernel32.dll", SYMBOLS);
  /** `null` once closed. */
  #handle: Deno.PointerValue;

  /** @throws {Error} If Windows refuses to create one. */
  constructor() {
    const { CreateJobObjectW, SetInformationJobObject } = this.#library.symbols;
    const limits = new DataView(new ArrayBuffer(LIMITS.bytes));
    limits.setUint32(LIMITS.flagsAt, KILL_ON_JOB_CLOSE, true);
    this.#handle = CreateJobObjectW(null, null);
    if (SetInformationJobObject(this.#handle, LIMITS.class, limits.buffer, LIMITS.bytes) === 0) {
      throw new Error("Cannot create a Windows job object");
    }
  }

  /** Adds a process, and those that it starts from now on. @throws {Error} If Windows refuses. */
  add(pid: number): void {
    const { AssignProcessToJobObject, CloseHandle, OpenProcess, WaitForSingleObject } =
      this.#library.symbols;
    const process = OpenProcess(PROCESS_ACCESS, 0, pid);
    const isAdded = AssignProcessToJobObject(this.#handle, process) !== 0;
    const isHandled = isAdded || WaitForSingleObject(process, EXIT_MS) === 0;
    CloseHandle(process);
    if (!isHandled) throw new Error(`Cannot add process ${pid} to a Windows job object`);
  }

  /** Kills all its processes. */
  kill(): void {
    if (this.#handle !== null) this.#library.symbols.TerminateJobObject(this.#handle, 1);
  }

  /** Whether no process is left. The job object is then closed. */
  closeIfEmpty(): boolean {
    if (this.#handle === null) return true;
    const { CloseHandle, QueryInformationJobObject } = this.#library.symbols;
    const info = new DataView(new ArrayBuffer(ACCOUNTING.bytes));
    const isQueried = QueryInformationJobObject(
      this.#handle,
      ACCOUNTING.class,
      info.buffer,
      ACCOUNTING.bytes,
      null,
    ) !== 0;
    if (!isQueried || info.getUint32(ACCOUNTING.activeAt, true) > 0) return false;
    CloseHandle(this.#handle);
    this.#handle = null;
    this.#library.close();
    return true;
  }
}
