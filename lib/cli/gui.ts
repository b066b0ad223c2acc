/** The `gui` command: starts SLEAP with its training and inference running in the room. */

import { statSync } from "node:fs";
import { resolve } from "node:path";
import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { path } from "@optique/run/valueparser";
import { UsageError } from "../base/usage_error.ts";
import { explainStartError } from "../os/executable.ts";
import { signalChild } from "../os/platform/process_group.ts";
import { cleanText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { findSleapPython, writeGuiProgram } from "../drop_in/gui_launcher.ts";
import { exitCodeOfInterruption } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { toggle } from "./terminal/toggle.ts";

const parser = object("SLEAP", {
  project: optional(argument(path({ metavar: "PROJECT", type: "file" }), {
    description: message`The .slp file to open`,
  })),
  install: toggle("--install", message`Make SLEAP use the room however it is started`),
  uninstall: toggle("--uninstall", message`Undo --install`),
  python: optional(option("--python", path({ metavar: "PATH", type: "file" }), {
    description: message`The Python of SLEAP's environment (default: found automatically)`,
  })),
});

export const guiCommand = defineCommand({
  examples: ["sleap-rtc gui mice.slp", "sleap-rtc gui --install", "sleap-rtc gui --uninstall"],
  exits: ["terminated"],
  parser,
  async run({ project, install, uninstall, python: chosen }, io) {
    if ([project !== undefined, install, uninstall].filter(Boolean).length > 1) {
      throw new UsageError("Use only one of PROJECT, --install and --uninstall.");
    }
    if (project !== undefined && !statSync(project, { throwIfNoEntry: false })?.isFile()) {
      throw new UsageError(`The project ${project} is not a file. Give the path of a .slp file.`);
    }
    const python = chosen ?? await findSleapPython(io.env);
    const action = install ? "install" : uninstall ? "uninstall" : "start";
    const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-gui-" });
    try {
      const args = await writeGuiProgram(folder, action, project && resolve(project));
      if (action === "start") io.err(cleanText(`Starting SLEAP with ${python}`));
      return await runPython(python, args, io);
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  },
});

async function runPython(python: string, args: string[], io: Io): Promise<number> {
  const interruption = io.interruption();
  let child: Deno.ChildProcess;
  try {
    child = new Deno.Command(python, { args }).spawn();
  } catch (error) {
    throw new UsageError(`Cannot start ${python}: ${await explainStartError(python, error)}`);
  }
  // Only SIGTERM is forwarded. SLEAP gets Ctrl-C directly and Qt ignores it, and killing SLEAP then
  // would lose unsaved labels.
  const forwardSignal = () => interruption.reason === "SIGTERM" && signalChild(child, "SIGTERM");
  interruption.addEventListener("abort", forwardSignal);
  const { code, success } = await child.status;
  interruption.removeEventListener("abort", forwardSignal);
  return interruption.aborted && !success ? exitCodeOfInterruption(interruption) : code;
}
