/** Finds and runs the real `sleap` or `sleap-nn`, for commands that do not run in the room. */

import { explainStartError } from "../../os/executable.ts";
import { signalChild } from "../../os/platform/process_group.ts";
import { findPrograms } from "../../sleap/programs/trainer_search.ts";
import type { Io } from "../terminal/io.ts";
import { SignalTrap } from "../terminal/signal_trap.ts";

/**
 * Lists the programs already tried for a command, one per line. A wrapper script looks like the
 * real program but leads back here, so each is tried only once.
 */
const TRIED_VARIABLE = "SLEAP_RTC_TRIED";
/** The shell's exit code for a command that cannot be executed. */
const EXIT_CANNOT_RUN = 126;

const PLACES = {
  besides: ["sleap", "sleap-nn", "sleap-label"],
  tools: ["sleap", "sleap-nn", "sleap-connect"],
};

/** A program to delegate a command to. */
export interface RealProgram {
  readonly path: string;
  /** Added to its environment. */
  readonly env: Readonly<Record<string, string>>;
}

/** Returns the next program called `name` that has not been tried for `command`, if any. */
export async function findRealProgram(
  name: string,
  command: string,
  env: Io["env"],
): Promise<RealProgram | undefined> {
  const tried = env(TRIED_VARIABLE)?.split("\n") ?? [];
  for await (const path of findPrograms({ name, ...PLACES }, env)) {
    const attempt = JSON.stringify([path, command]);
    if (tried.includes(attempt)) continue;
    return { path, env: { [TRIED_VARIABLE]: [...tried, attempt].join("\n") } };
  }
  return undefined;
}

/** Runs the program with inherited streams, and mirrors its exit code or signal. */
export async function runRealProgram(
  { path, env }: RealProgram,
  args: readonly string[],
  io: Io,
): Promise<number> {
  let child: Deno.ChildProcess;
  try {
    child = new Deno.Command(path, { args: [...args], env }).spawn();
  } catch (error) {
    io.err(`Error: Cannot start ${path}: ${await explainStartError(path, error)}`);
    return EXIT_CANNOT_RUN;
  }
  // Ctrl-C reaches the whole process group, and a second one would cut the child's clean-up short.
  using trap = new SignalTrap((signal) => signal === "SIGTERM" && signalChild(child, signal));
  const { code, signal } = await child.status;
  return signal === "SIGINT" || signal === "SIGTERM" ? await trap.reraise(signal) : code;
}
