/**
 * Runs the compiled program as on a fresh machine: in its own folder, with only `HOME` and `TMPDIR`
 * set, and the variable that allows a stand-in for sleap-nn.
 */

import { join } from "node:path";
import { Program } from "../../../../lib/demo/lab/program.ts";
import { HANG_MS } from "./condition.ts";
import { processesOf } from "./process_table.ts";
import { endsWith } from "./stage.ts";

/** A compiled program and the processes started from it. */
export class InstalledProgram {
  /** The working directory, initially empty. */
  readonly folder: string;
  readonly #bin: string;
  readonly #home: string;
  readonly #temporary: string;
  readonly #started: Program[] = [];

  /**
   * @param places The working directory, the home folder, and a stand-in for the shared temporary
   *   folder.
   */
  constructor(bin: string, { folder, home, temporary }: {
    readonly folder: string;
    readonly home: string;
    readonly temporary: string;
  }) {
    this.#bin = bin;
    this.folder = folder;
    this.#home = home;
    this.#temporary = temporary;
  }

  start(...args: string[]): Program {
    const program = new Program({
      bin: this.#bin,
      within: [
        ...["/usr/bin/env", "-i", `HOME=${this.#home}`, `TMPDIR=${this.#temporary}`],
        "SLEAP_RTC_PLAIN_TRAINER=1",
      ],
      args,
      env: {},
      cwd: this.folder,
    });
    this.#started.push(program);
    return program;
  }

  /** Runs a command, asserts that it succeeds, and returns its stdout. */
  async run(...args: string[]): Promise<string> {
    return (await endsWith(this.start(...args), 0, HANG_MS)).stdout;
  }

  /** Ends all remaining processes. */
  async close(): Promise<void> {
    await Promise.all(this.#started.map((program) => program.end()));
    for (const { pid } of processesOf(this.#home)) Deno.kill(pid, "SIGKILL");
  }

  /** Returns the path of `name` in the working directory. */
  path(name: string): string {
    return join(this.folder, name);
  }
}
