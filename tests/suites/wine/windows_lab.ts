/** A room with a Linux server, in which the bundle runs on Linux and, under Wine, on Windows. */

import assert from "node:assert/strict";
import { cp, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { quote } from "shell-quote";
import { Lab } from "../../../lib/demo/lab/lab.ts";
import { Program } from "../../../lib/demo/lab/program.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { LONG_HANG_MS } from "../system/harness/condition.ts";
import { buildBundle, installBundle, launchArguments, windowsCommand } from "./windows_bundle.ts";
import { WINDOWS_DENO, WinePrefix } from "./wine_prefix.ts";

const TRAINER_FOLDER = "C:\\trainer";
/** The probe that takes the place of sleap-nn on Windows. */
export const WINDOWS_TRAINER = `${TRAINER_FOLDER}\\sleap-nn.exe`;

/** Its Windows machine has the drives C: and E:, and the share `\\nas\lab`. */
export class WindowsLab {
  readonly lab: Lab;
  readonly #prefix: WinePrefix;
  readonly #command: readonly string[];
  readonly #programs: Program[] = [];

  private constructor(
    lab: Lab,
    prefix: WinePrefix,
    command: readonly string[],
  ) {
    this.lab = lab;
    this.#prefix = prefix;
    this.#command = command;
  }

  /** Builds the bundle and a Wine prefix in `folder`. `cleanup` ends all that the lab starts. */
  static async open(folder: string, cleanup: AsyncDisposableStack): Promise<WindowsLab> {
    const prefix = new WinePrefix(join(folder, "wine"));
    const bundle = join(folder, "bundle");
    cleanup.defer(() => prefix.stop());
    await Promise.all([prefix.install(), buildBundle(bundle)]);
    await Deno.mkdir(join(folder, "e"));
    await Deno.symlink(join(folder, "e"), prefix.linuxPath("E:"));
    await Deno.mkdir(prefix.linuxPath("\\\\nas\\lab"), { recursive: true });
    await Promise.all([prefix.start(), installBundle(prefix, bundle), installTrainer(prefix)]);
    const linux = join(folder, "sleap-rtc");
    await writeScript(linux, [Deno.execPath(), ...await launchArguments(bundle)]);
    const lab = cleanup.adopt(await Lab.open(folder, "auto", linux), (lab) => lab.close());
    const windows = new WindowsLab(lab, prefix, await windowsCommand(prefix));
    cleanup.defer(async () => {
      await prefix.stop();
      await Promise.all(windows.#programs.map((program) => program.end()));
    });
    return windows;
  }

  /** The probe that takes the place of sleap-nn on Linux. */
  get linuxTrainer(): string {
    return this.path(`${TRAINER_FOLDER}\\sleap-nn`);
  }

  /** The Linux path of a Windows path. */
  path(windowsPath: string): string {
    return this.#prefix.linuxPath(windowsPath);
  }

  /** Writes a file on Windows, and creates its folder. */
  async write(windowsPath: string, content: string | Uint8Array): Promise<void> {
    const path = this.path(windowsPath);
    await Deno.mkdir(dirname(path), { recursive: true });
    await writeFile(path, content);
  }

  /** Starts sleap-rtc on Windows, in the room, and in the Windows folder `cwd`. */
  start(args: readonly string[], cwd = "C:"): Program {
    return this.#start([...this.#command, ...args], cwd);
  }

  /** Starts `count` children on Windows that close their output at random moments. */
  async startBriefChildren(count: number): Promise<Program> {
    const writer = "C:\\brief_writer.exe";
    await this.#prefix.compile(source("brief_writer.c"), writer);
    const deno = [WINDOWS_DENO, "run", "-A", "--no-config"];
    return this.#start([...deno, `Z:${source("brief_children.ts")}`, writer, `${count}`], "C:");
  }

  /** Keeps trainings named `held` running until the returned function is called. */
  async hold(): Promise<() => Promise<void>> {
    const held = `${TRAINER_FOLDER}\\held`;
    await this.write(held, "");
    return () => Deno.remove(this.path(held));
  }

  #start(command: readonly string[], cwd: string): Program {
    const { SLEAP_RTC_HOME: _linuxHome, ...variables } = this.lab.environment;
    const launcher = this.#prefix.launcher({ ...variables, SLEAP_RTC_PLAIN_TRAINER: "1" });
    const [bin, ...args] = [...launcher, ...command];
    const program = new Program({ bin, args, env: {}, cwd: this.path(cwd) });
    this.#programs.push(program);
    return program;
  }
}

/** Waits for a program to exit with `code`, and returns what it printed. */
export async function exits(program: Program, code = 0): Promise<Program> {
  const status = await program.exited(LONG_HANG_MS);
  assert.equal(status.code, code, `${program.text.stdout}\n${program.text.stderr}`);
  return program;
}

async function installTrainer(prefix: WinePrefix): Promise<void> {
  const at = (name: string) => prefix.linuxPath(`${TRAINER_FOLDER}\\${name}`);
  await Deno.mkdir(at(""));
  await Deno.copyFile(source("input_probe.ts"), at("input_probe.ts"));
  await Deno.copyFile(fixture("predictions.slp"), at("predictions.slp"));
  await cp(dirname(fileURLToPath(import.meta.resolve("h5wasm/node"))), at("h5wasm"), {
    recursive: true,
  });
  const imports = { "h5wasm/node": "./h5wasm/hdf5_hl.js" };
  await Deno.writeTextFile(at("imports.json"), JSON.stringify({ imports }));
  await writeScript(at("sleap-nn"), [
    Deno.execPath(),
    ...["run", "-A", "--quiet", "--no-config", `--import-map=${at("imports.json")}`],
    at("input_probe.ts"),
  ]);
  await prefix.compile(source("launcher.c"), WINDOWS_TRAINER, "-municode");
}

function source(name: string): string {
  return fileURLToPath(new URL(name, import.meta.url));
}

function writeScript(path: string, command: readonly string[]): Promise<void> {
  return Deno.writeTextFile(path, `#!/bin/sh\nexec ${quote(command)} "$@"\n`, { mode: 0o755 });
}
