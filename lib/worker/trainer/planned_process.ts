/** Starts, signals and kills a job's process group, inside its sandbox if the plan has one. */

import { constants } from "node:os";
import type { RunPlan } from "../../files/jobs/run_folder.ts";
import { setCloseOnExec } from "../../os/close_on_exec.ts";
import { withVariables } from "../../os/platform/environment.ts";
import { indirectStart } from "../../os/indirect_start.ts";
import { signalFollowers, signalGroup, startGroup } from "../../os/platform/process_group.ts";

/** Shells, bubblewrap and `job-stages` report death by a signal as this value plus the signal's number. */
export const SIGNAL_EXIT_BASE = 128;

/** A process group started from a plan. */
export class PlannedProcess {
  readonly stdout: ReadableStream<Uint8Array>;
  readonly stderr: ReadableStream<Uint8Array>;
  readonly status: Promise<{ readonly code: number; readonly signal: string | null }>;
  readonly #pid: number;
  readonly #isSandboxed: boolean;

  /**
   * @param variables Added to the plan's environment.
   * @throws {Error} If the program is missing or not executable.
   */
  constructor(
    { sandbox = [], executable, args, environment, folder }: RunPlan,
    variables: Readonly<Record<string, string>> = {},
  ) {
    const [program = executable, ...rest] = [...sandbox, executable, ...args];
    setCloseOnExec();
    const child = startGroup(program, {
      args: rest,
      cwd: folder,
      env: withVariables(environment, variables),
      stdin: "null",
      stdout: "piped",
    });
    this.#pid = child.pid;
    this.#isSandboxed = sandbox.length > 0;
    this.stdout = child.stdout;
    this.stderr = child.stderr;
    const isRelayed = this.#isSandboxed || args.includes("job-stages");
    this.status = child.status.then(({ code, signal }) => ({
      code,
      signal: signal ?? (isRelayed ? exitSignal(code) : null),
    }));
  }

  /**
   * Like the constructor, but a disk that hangs does not block this process.
   *
   * @throws {Error} If the program is missing or not executable.
   */
  static async start(plan: RunPlan): Promise<PlannedProcess> {
    const [wrapper, ...options] = plan.sandbox ?? [];
    if (wrapper === undefined) {
      const { program, args } = await indirectStart(plan.executable, plan.args);
      return new PlannedProcess({ ...plan, executable: program, args });
    }
    const { program, args } = await indirectStart(wrapper, options);
    return new PlannedProcess({ ...plan, sandbox: [program, ...args] });
  }

  /** The PID of the group's leader. */
  get pid(): number {
    return this.#pid;
  }

  /**
   * Sends a catchable signal to the group. The sandbox's own process is skipped, because it would
   * exit at once and take the others with it.
   */
  async ask(signal: "SIGINT" | "SIGTERM"): Promise<void> {
    if (this.#isSandboxed) await signalFollowers(this.#pid, signal);
    else signalGroup(this.#pid, signal);
  }

  /** Kills the whole group. */
  kill(): void {
    signalGroup(this.#pid, "SIGKILL");
  }
}

/** Decodes the signal from an exit code above {@linkcode SIGNAL_EXIT_BASE}. */
export function exitSignal(code: number): string | null {
  const [name] =
    Object.entries(constants.signals).find(([, number]) => SIGNAL_EXIT_BASE + number === code) ??
      [];
  return name ?? null;
}
