/**
 * Starts the supervisors of runs. One that has served a task of a batch takes further runs, because
 * its start would be the largest part of the gap between two tasks.
 *
 * Such a supervisor prints a line when it has released a run's lock, and then reads the next run's
 * folder from its standard input. It exits when that closes, so a dead worker leaves none idle.
 */

import { join } from "node:path";
import { SECOND_MS } from "../../base/time.ts";
import type { RunFolder } from "../../files/jobs/run_folder.ts";
import { indirectStart } from "../../os/indirect_start.ts";
import { selfCommand } from "../../os/self_command.ts";
import { withoutHome } from "../../os/without_home.ts";

/** The entry point of supervisors and stages. The binary uses subcommands instead. */
export const SUPERVISOR_PROGRAM = join("lib", "worker", "trainer", "supervisor_program.ts");
/** How long a supervisor waits for its next run. Higher: its 80 MB stay in use for longer. */
const IDLE_MS = 5 * SECOND_MS;

type Environment = Readonly<Record<string, string>>;

/** A supervisor's work on one run. */
export interface Supervision {
  readonly pid: number;
  /** Resolves when it has finished with the run, or has died. */
  readonly over: Promise<void>;
  /** Lets this process exit before the run ends. */
  leave(): void;
}

/** Starts a supervisor that exits with its run. */
export async function superviseOnce(
  folder: RunFolder,
  environment: Environment,
): Promise<Supervision> {
  const child = await spawn(folder, environment, { isReused: false });
  return { pid: child.pid, over: child.status.then(() => {}), leave: () => child.unref() };
}

/** The reusable supervisors of one worker. */
export class SupervisorPool {
  readonly #idle = new Map<ReusedSupervisor, ReturnType<typeof setTimeout>>();
  readonly #exits = new Set<Promise<unknown>>();
  #isClosed = false;

  /** Gives a run to an idle supervisor, or to a new one with that environment. */
  async supervise(folder: RunFolder, environment: Environment): Promise<Supervision> {
    const supervisor = await this.#handToIdle(folder) ?? await this.#start(folder, environment);
    let isOver = false;
    const over = supervisor.finished().then(async (takesMore) => {
      isOver = true;
      if (!takesMore || this.#isClosed) return await supervisor.dismiss();
      this.#idle.set(supervisor, setTimeout(() => this.#dismiss(supervisor), IDLE_MS));
    });
    return { pid: supervisor.pid, over, leave: () => void (isOver || supervisor.leave()) };
  }

  /** Ends the idle supervisors now, and the others with their runs. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const supervisor of this.#idle.keys()) this.#dismiss(supervisor);
    await Promise.all(this.#exits);
  }

  async #handToIdle(folder: RunFolder): Promise<ReusedSupervisor | undefined> {
    for (const [supervisor, timer] of this.#idle) {
      clearTimeout(timer);
      this.#idle.delete(supervisor);
      if (await supervisor.give(folder)) return supervisor;
      this.#dismiss(supervisor);
    }
    return undefined;
  }

  async #start(folder: RunFolder, environment: Environment): Promise<ReusedSupervisor> {
    return new ReusedSupervisor(await spawn(folder, environment, { isReused: true }));
  }

  #dismiss(supervisor: ReusedSupervisor): void {
    clearTimeout(this.#idle.get(supervisor));
    this.#idle.delete(supervisor);
    const exit = supervisor.dismiss().finally(() => this.#exits.delete(exit));
    this.#exits.add(exit);
  }
}

class ReusedSupervisor {
  readonly #child: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #output: ReadableStreamDefaultReader<Uint8Array>;

  constructor(child: Deno.ChildProcess) {
    this.#child = child;
    this.#input = child.stdin.getWriter();
    this.#output = child.stdout.getReader();
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** Returns false if the supervisor has died. */
  give({ path }: RunFolder): Promise<boolean> {
    const line = new TextEncoder().encode(`${JSON.stringify(path)}\n`);
    return this.#input.write(line).then(() => true, () => false);
  }

  /** Waits until it has finished with its run. Returns whether it takes another. */
  finished(): Promise<boolean> {
    return this.#output.read().then(({ done }) => !done, () => false);
  }

  /** Resolves when it has exited, which it does once it has no run. */
  async dismiss(): Promise<void> {
    await this.#hangUp();
    await this.#child.status;
  }

  leave(): void {
    this.#child.unref();
    this.#hangUp();
  }

  /** The pipes of a dead process fail to close, which changes nothing. */
  #hangUp(): Promise<unknown> {
    return Promise.allSettled([this.#input.close(), this.#output.cancel()]);
  }
}

async function spawn(
  { path }: RunFolder,
  env: Environment,
  { isReused }: { readonly isReused: boolean },
): Promise<Deno.ChildProcess> {
  const { executable, leading } = selfCommand(SUPERVISOR_PROGRAM);
  const words = ["trainer-supervisor", "--run", path, ...isReused ? ["--more"] : []];
  const { program, args } = await indirectStart(executable, [...leading, ...words]);
  return new Deno.Command(program, {
    args,
    cwd: path,
    clearEnv: true,
    env: withoutHome(env, path),
    stdin: isReused ? "piped" : "null",
    stdout: isReused ? "piped" : "null",
    stderr: "null",
    // Its own session, so that it survives our exit and a Ctrl-C in our terminal.
    detached: true,
  }).spawn();
}
