/** Stands in for SLEAP's programs, sending each command to the room or to the real program. */

import { LOCAL_VARIABLE } from "../sleap/runner/inherited_variable.ts";
import { findRealProgram, runRealProgram } from "./drop_in/real_program.ts";
import { EXIT } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";

const REMOTE_COMMANDS = ["train", "predict", "infer", "track"];
/** The arguments of each program that has no subcommands, for its help. */
const SINGLE_PROGRAMS: ReadonlyMap<string, string> = new Map([
  ["sleap-track", "VIDEO -m MODEL [-o OUTPUT.slp] [OPTION]..."],
  ["sleap-train", "CONFIG LABELS.slp [OPTION]..."],
  ["sleap-nn-track", "-i VIDEO -m MODEL [-o OUTPUT.slp] [OPTION]..."],
  ["sleap-nn-train", "--config-name NAME --config-dir FOLDER [KEY=VALUE]..."],
]);
/** The shell's exit code for a command that is not found. */
const EXIT_NOT_FOUND = 127;

/** Runs `args` as the program `name` would, and returns the exit code. */
export async function dropIn(name: string, args: readonly string[], io: Io): Promise<number> {
  const isSingle = SINGLE_PROGRAMS.has(name);
  const [command = "", ...rest] = isSingle ? [name, ...args] : args;
  const isHelp = args.includes("--help") || args.includes("-h");
  const isLocal = !["", "0"].includes(io.env(LOCAL_VARIABLE) ?? "");
  if ((isSingle || REMOTE_COMMANDS.includes(command)) && !isHelp && !isLocal) {
    const { runInRoom } = await import("./drop_in/remote_call.ts");
    return await runInRoom({ command, args: rest, isSingle }, io);
  }
  const real = await findRealProgram(name, command, io.env);
  if (real !== undefined) return await runRealProgram(real, args, io);
  if (isHelp || args.length === 0) {
    io.out(helpOf(name));
    return EXIT.ok;
  }
  const why = isLocal
    ? `${LOCAL_VARIABLE} is set (as it is inside a job)`
    : "workers only train and predict";
  // Only SLEAP 1.5.1 to 1.6.4 and sleap-nn 0.0.1 have these.
  const release = name.startsWith("sleap-nn-") ? "==1.6.4" : "";
  io.err(
    `Error: This command needs the real ${name} because ${why}, but only the sleap-rtc ` +
      `symlink was found. Install it with \`uv tool install "sleap[nn]${release}"\`.`,
  );
  return EXIT_NOT_FOUND;
}

function helpOf(name: string): string {
  const single = SINGLE_PROGRAMS.get(name);
  const usage = single !== undefined
    ? `this on your lab's workers:

  ${name} ${single}`
    : `these on your lab's workers:

  ${name} train CONFIG.yaml [KEY=VALUE]...
  ${name} predict -i VIDEO -m MODEL [-o OUTPUT.slp] [OPTION]...
  ${name} track   -i VIDEO -m MODEL [-o OUTPUT.slp] [OPTION]...

Other commands need the real ${name}, which is not installed here.`;
  return `This is sleap-rtc standing in for ${name}. It runs ${usage}

  SLEAP_RTC_INVITE   a room other than the one saved by "sleap-rtc join"
  SLEAP_RTC_OPTIONS  options of sleap-rtc, such as "--worker gpu-box --no-wait"
  ${LOCAL_VARIABLE}=1  run everything with the real ${name}`;
}
