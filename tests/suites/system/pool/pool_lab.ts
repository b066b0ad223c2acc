/** A room with a Slurm pool, set up by the manual's own commands. */

import { equal, ok } from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { SECOND_MS } from "../../../../lib/base/time.ts";
import { type Line, Program, type ProgramOptions } from "../../../../lib/demo/lab/program.ts";
import { sectionCommands } from "../../docs/markdown.ts";
import { HANG_MS } from "../harness/condition.ts";
import { holdTrainings, slowTrainer, slowTraining } from "../harness/slow_trainer.ts";
import type { Stage } from "../harness/stage.ts";
import { BIN } from "../harness/tested_program.ts";

/** Epochs per training: two beyond the last checkpoint, so that a resumed run has work left. */
export const EPOCHS = 22;

/** What a pool connects to. */
export interface PoolLabOptions {
  /** The variables that select a Slurm. */
  readonly slurmEnv: Readonly<Record<string, string>>;
  /** The signaling server's address. Default: the stage's server. */
  readonly server?: string;
  /** Where the commands run. Default: the tested program, on this machine. */
  readonly login?: Pick<ProgramOptions, "bin" | "within">;
}

/** A pending or running Slurm job of this lab. */
export type SlurmJob = Readonly<Record<"id" | "state" | "node" | "name", string>>;

/** Returns the lines of `program` with the event `name`. */
export function eventsOf(program: Program, name: string): readonly Line[] {
  return program.lines.filter(({ event }) => event === name);
}

/** A test lab. It cancels only its own Slurm jobs. */
export class PoolLab implements AsyncDisposable {
  /** Lets the held trainings finish. */
  release: () => Promise<void> = () => Promise.resolve();
  readonly #stage: Stage;
  readonly #slurmEnv: PoolLabOptions["slurmEnv"];
  readonly #login: PoolLabOptions["login"];
  readonly #programs: Program[] = [];
  #roomId: string | undefined;

  private constructor(stage: Stage, { slurmEnv, login }: PoolLabOptions) {
    this.#stage = stage;
    this.#slurmEnv = slurmEnv;
    this.#login = login;
  }

  /** Creates a room of its own, the labels, and a stand-in for sleap-nn. */
  static async open(stage: Stage, options: PoolLabOptions): Promise<PoolLab> {
    const lab = new PoolLab(stage, options);
    await lab.#prepare(options.server ?? stage.lab.room.server);
    return lab;
  }

  /** Runs one of Slurm's commands, and returns its output. */
  async slurm(program: string, ...args: string[]): Promise<string> {
    const env = { ...Deno.env.toObject(), ...this.#slurmEnv };
    return (await promisify(execFile)(program, args, { env, timeout: HANG_MS })).stdout.trim();
  }

  async #prepare(server: string): Promise<void> {
    const { folder } = this.#stage;
    await Deno.rename(await this.#stage.package(), join(folder, "labels.pkg.slp"));
    await slowTrainer({ folder });
    await slowTraining({ folder }, 1);
    await Deno.rename(join(folder, "config.yaml"), join(folder, "centroid.yaml"));
    this.release = await holdTrainings({ folder });
    const created = await this.exit(this.#start(documentedCommand("create-room", { server })));
    this.#roomId = String(created.lines.find((line) => "room_id" in line)?.["room_id"]);
  }

  /** Starts the manual's pool, with a short `--idle` and these changes. */
  startPool(flags: Record<string, string> = {}, ...sbatch: string[]): Program {
    const trainer = { "sleap-nn": join(this.#stage.folder, "sleap-nn") };
    return this.#start([
      ...documentedCommand("pool", { idle: "10s", ...trainer, ...flags }),
      ...sbatch,
    ]);
  }

  /** Starts the pool and waits until it is ready. */
  async pool(flags: Record<string, string> = {}, ...sbatch: string[]): Promise<Program> {
    const pool = this.startPool(flags, ...sbatch);
    await this.event(pool, "ready");
    return pool;
  }

  /** Starts the manual's training. */
  train(flags: Record<string, string> = {}): Program {
    const output = `model-${this.#programs.length}`;
    return this.#start(documentedCommand("train", { epochs: String(EPOCHS), output, ...flags }));
  }

  /** Starts any other command in the room. */
  run(...args: string[]): Program {
    return this.#start([...args, "--invite-file", "lab.invite"]);
  }

  /** Polls `look` until it returns something other than `false` or `undefined`. */
  async until<T>(
    what: string,
    look: () => T | false | undefined | Promise<T | false | undefined>,
  ): Promise<T> {
    for (const deadline = performance.now() + HANG_MS; performance.now() < deadline;) {
      const found = await look();
      if (found !== undefined && found !== false) return found;
      await sleep(SECOND_MS);
    }
    throw new Error(`Expected ${what} within ${HANG_MS} ms`);
  }

  /** Waits for an event of `program` whose line matches `pattern`. */
  event(program: Program, name: string, pattern = /./): Promise<Line> {
    const isIt = (line: Line) => line["event"] === name && pattern.test(JSON.stringify(line));
    return program.line(isIt, `${name} ${pattern}`, HANG_MS);
  }

  /** Waits for `program` to exit with `code`. */
  async exit(program: Program, code = 0): Promise<Program> {
    equal((await program.exited(HANG_MS)).code, code, program.text.stderr.slice(-2_000));
    return program;
  }

  async jobs(): Promise<readonly SlurmJob[]> {
    const lines = (await this.slurm("squeue", "--me", "-h", "-o", "%A|%j|%T|%N")).split("\n");
    return lines.filter((line) => line.includes(`.${this.#roomId}|`)).map((line) => {
      const [id = "", name = "", state = "", node = ""] = line.split("|");
      return { id, state, node, name };
    });
  }

  /** Preempts `job` by submitting a short job of the default partition for its node. */
  async preempt({ node }: SlurmJob): Promise<void> {
    const where = ["--exclusive", "--gres=gpu:1", `--nodelist=${node}`, "--output=/dev/null"];
    await this.slurm(
      "sbatch",
      ...where,
      `--job-name=urgent.${this.#roomId}`,
      "-t1",
      "--wrap=sleep 3",
    );
  }

  /** Waits until Slurm has no job of the lab, and checks that the room has only its pool. */
  async emptied(): Promise<void> {
    await this.until("no job in Slurm", async () => (await this.jobs()).length === 0);
    const { stdout } = (await this.exit(this.run("discover", "--json"))).text;
    ok(!/"worker_name": ?"slurm-|"ticket"/.test(stdout), `Expected an empty room, got ${stdout}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#programs.map(async (program, at) => {
      await program.end();
      const { stdout, stderr } = program.text;
      await Deno.writeTextFile(join(this.#stage.folder, `${at}.log`), stdout + stderr);
    }));
    for (const { id } of await this.jobs()) await this.slurm("scancel", id);
  }

  #start(args: readonly string[]): Program {
    const { folder } = this.#stage;
    const env = { SLEAP_RTC_HOME: join(folder, "home"), SLEAP_RTC_LOG: "json", NO_COLOR: "1" };
    // Unlike `Lab.start`, this passes no invite: the manual's commands read it from a file.
    const program = new Program({
      bin: BIN,
      ...this.#login,
      args,
      env: { ...env, ...this.#slurmEnv },
      cwd: folder,
    });
    this.#programs.push(program);
    return program;
  }
}

/** The arguments of a command in the manual's first Slurm example, with `--json` and `flags` set. */
function documentedCommand(name: string, flags: Record<string, string>): readonly string[] {
  const words = sectionCommands("docs/slurm.md", "Use GPUs from Slurm")
    .find(([, command]) => command === name)?.slice(2);
  ok(words, `docs/slurm.md does not start with an example of ${name}`);
  for (const [flag, value] of Object.entries(flags)) {
    const at = words.indexOf(`--${flag}`);
    if (at < 0) words.unshift(`--${flag}`, value);
    else words[at + 1] = value;
  }
  return [name, "--json", ...words];
}
