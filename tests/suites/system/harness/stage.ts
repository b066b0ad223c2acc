/**
 * The harness of the system tests: a server, a room and workers in a temporary folder. It removes
 * all its processes afterwards, and its files unless the test has failed.
 */

import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import {
  Lab,
  type LabOverrides,
  type LabWorker,
  type LabWorkerOptions,
} from "../../../../lib/demo/lab/lab.ts";
import type { Program } from "../../../../lib/demo/lab/program.ts";
import type { Site } from "../../../../lib/demo/lab/site.ts";
import type { RtcChoice } from "../../../../lib/settings/config.ts";
import { writeSamplePackage } from "../../../../lib/sleap/labels/sample/label_writer.ts";
import { eventually, HANG_MS } from "./condition.ts";
import { processesOf } from "./process_table.ts";
import { allowOtherComputers } from "./sandbox_consent.ts";
import { BIN } from "./tested_program.ts";
import { metricsTokenArgs } from "../../../support/server_metrics.ts";

/** Options of a stage. By default it runs the tested program on loopback. */
export interface StageOptions extends LabOverrides {
  readonly rtc?: RtcChoice;
  /** Default: the program that `SLEAP_RTC_E2E_BIN` names, or else the sources. */
  readonly bin?: string | undefined;
}

/** A running server with one room. */
export class Stage implements AsyncDisposable {
  readonly folder: string;
  readonly lab: Lab;
  /** Runs after the lab's programs have ended, and before the folder is removed. */
  readonly cleanup: AsyncDisposableStack = new AsyncDisposableStack();
  #isKept = false;

  constructor(folder: string, lab: Lab) {
    this.folder = folder;
    this.lab = lab;
  }

  /** Starts the server in a new folder. Tests use {@linkcode onStage}, which also checks for leaks. */
  static async open(
    { rtc = "auto", bin = BIN, ...surroundings }: StageOptions = {},
  ): Promise<Stage> {
    // Benchmarks and trials use shell stand-ins too, without the isolation of a test.
    Deno.env.set("SLEAP_RTC_PLAIN_TRAINER", "1");
    const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-e2e-" });
    try {
      await allowOtherComputers(join(folder, "home"));
      const overrides = { ...surroundings, serverArgs: metricsTokenArgs(folder) };
      return new Stage(folder, await Lab.open(folder, rtc, bin && resolve(bin), overrides));
    } catch (error) {
      await Deno.remove(folder, { recursive: true });
      throw error;
    }
  }

  /**
   * Starts workers with descending GPU memory, so that the first becomes admin, and waits for the
   * mesh. A real sleap-nn needs a `gpuMemoryMb` of 0, or it must find that GPU.
   */
  async workers(
    options: readonly (Omit<LabWorkerOptions, "gpuMemoryMb"> & { gpuMemoryMb?: 0 })[],
  ): Promise<
    readonly LabWorker[]
  > {
    const workers = await this.lab.addWorkers(
      options.map((worker, index) => ({ gpuMemoryMb: 24_000 - 1_000 * index, ...worker })),
    );
    await this.lab.meshed(workers, HANG_MS);
    await this.lab.listed(workers, HANG_MS, new AbortController().signal);
    return workers;
  }

  /** Starts one worker. */
  async worker(name: string, trainer?: readonly string[]): Promise<LabWorker> {
    const [worker] = await this.workers([trainer === undefined ? { name } : { name, trainer }]);
    if (worker === undefined) throw new Error("Expected the worker that was started");
    return worker;
  }

  /** Writes a package of `frames` small images, and returns its path. */
  async package(frames = 4): Promise<string> {
    const path = join(this.folder, "animal.pkg.slp");
    await writeSamplePackage(path, { frames, seed: 1, width: 32, height: 32 });
    return path;
  }

  /** Starts `train` with `--json` and the results in the folder `results`. */
  train(
    file: string,
    args: readonly string[] = ["--runner", "demo"],
    env: Readonly<Record<string, string>> = {},
  ): Program {
    return this.lab.start(["train", file, "--json", "--output", this.results, ...args], env);
  }

  /** Where {@linkcode Stage.train} puts results. */
  get results(): string {
    return join(this.folder, "results");
  }

  /** Keeps the folder, with the journals and job logs, to diagnose a failure. */
  keep(): void {
    this.#isKept = true;
  }

  /** Ends the lab's programs, including paused workers. */
  async stop(): Promise<void> {
    if (Deno.build.os !== "windows") {
      for (const { program } of this.lab.workers) program.signal("SIGCONT");
    }
    await this.lab.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    for (const { pid } of processesOf(this.folder)) Deno.kill(pid, "SIGKILL");
    await this.cleanup.disposeAsync();
    if (!this.#isKept) await Deno.remove(this.folder, { recursive: true });
  }
}

/** Runs `body` on a new stage, and fails if a process outlives it. */
export function onStage(
  rtc: RtcChoice,
  body: (stage: Stage) => Promise<void>,
  serverEnvironment: Readonly<Record<string, string>> = {},
): Promise<void> {
  return play({ rtc, serverEnvironment }, body);
}

/** Does the same in the network namespaces of `site`. */
export function onStageAt(site: Site, body: (stage: Stage) => Promise<void>): Promise<void> {
  return play({ site }, body);
}

async function play(options: StageOptions, body: (stage: Stage) => Promise<void>): Promise<void> {
  await using stage = await Stage.open(options);
  try {
    await body(stage);
  } catch (error) {
    stage.keep();
    if (error instanceof Error) error.message += `\nThe lab's files are in ${stage.folder}`;
    throw error;
  }
  await stage.stop();
  const isEmpty = () => processesOf(stage.folder).length === 0 || undefined;
  await eventually("no process of the lab", isEmpty, HANG_MS);
}

/** Asserts that `program` exits with `code` within `limitMs`, and returns its output. */
export async function endsWith(
  program: Program,
  code: number,
  limitMs = HANG_MS,
): Promise<{ readonly stdout: string; readonly stderr: string }> {
  const status = await program.exited(limitMs);
  assert.equal(status.code, code, `${program.text.stdout}\n${program.text.stderr}`);
  return program.text;
}
