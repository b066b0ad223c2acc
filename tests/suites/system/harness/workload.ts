/**
 * Trainings and a batch of videos for a stand-in sleap-nn whose results name their inputs. The stand-in
 * holds each run until the test allows more results.
 */

import { deepEqual, equal, ok } from "node:assert/strict";
import { join } from "node:path";
import { File } from "h5wasm/node";
import type { Line, Program } from "../../../../lib/demo/lab/program.ts";
import { inspectPackage } from "../../../../lib/sleap/labels/training_package.ts";
import { writePredictions } from "../../../../lib/sleap/labels/sample/label_writer.ts";
import { sized } from "../../../support/test_size.ts";
import { eventually, HANG_MS } from "./condition.ts";
import { processesOf } from "./process_table.ts";
import { slowTraining } from "./slow_trainer.ts";
import { endsWith, type Stage } from "./stage.ts";
import {
  installStandIn,
  limitFinishedRuns,
  loggedRuns,
  type StandInSettings,
} from "./stand_in_sleap_nn.ts";

/** A dataset of the predictions, which the stand-in replaces with the start of its video. */
const PLACEHOLDER = "@".repeat(32);

const STAND_IN: StandInSettings = {
  stepSeconds: 0,
  isBare: true,
  logsRuns: true,
  results: { "best.ckpt": 'echo "weights of $name"' },
  predictions:
    `LC_ALL=C sed "s/${PLACEHOLDER}/$(head -c ${PLACEHOLDER.length} "$input")/" "$here/found.slp"`,
};

/** How much work there is. */
export interface WorkloadSize {
  readonly trainings: number;
  readonly videos: number;
}

/** Returns the size of the handover tests' workload. */
export function workloadSize(): WorkloadSize {
  return sized({ trainings: 2, videos: 8 }, { trainings: 6, videos: 200 });
}

/** Starts a command with `--json` on one computer. */
export type Computer = (...args: string[]) => Program;

/** The jobs of a workload. */
export interface SubmittedWorkload {
  readonly trainings: readonly string[];
  readonly batch: string;
  /** The worker that took the batch first, and so starts its runs. */
  readonly batchKeeper: string;
}

/** The files of a workload, and the state of its stand-in. */
export class Workload {
  readonly videos: readonly string[];
  readonly runNames: readonly string[];
  readonly #stage: Stage;

  private constructor(stage: Stage, { trainings, videos }: WorkloadSize) {
    this.#stage = stage;
    this.videos = Array.from({ length: videos }, (_, index) => `video${index + 1}.mp4`);
    this.runNames = Array.from({ length: trainings }, (_, index) => `model${index + 1}`);
  }

  /** Writes the stand-in, a model and the videos. No run may finish yet. */
  static async create(stage: Stage, size: WorkloadSize): Promise<Workload> {
    const workload = new Workload(stage, size);
    const at = (...parts: string[]) => join(stage.folder, ...parts);
    const labels = await stage.package(3);
    const points = (await inspectPackage(labels)).nodes.map(() => [9, 9] as const);
    await writePredictions(labels, at("found.slp"), [{ frame: 0, points }]);
    const found = new File(at("found.slp"), "a");
    found.create_dataset({ name: "source", data: new TextEncoder().encode(PLACEHOLDER) });
    found.close();
    await installStandIn(stage.folder, STAND_IN);
    for (const folder of ["model", "videos"]) await Deno.mkdir(at(folder));
    await Deno.writeTextFile(at("model", "training_config.yaml"), "model_config: {}\n");
    await Deno.writeTextFile(at("model", "best.ckpt"), "w".repeat(300_000));
    for (const name of workload.videos) await Deno.writeTextFile(at("videos", name), content(name));
    await limitFinishedRuns(stage.folder, 0);
    return workload;
  }

  /** The number of tasks. */
  get size(): number {
    return this.videos.length + this.runNames.length;
  }

  /** The arguments of a worker or pool. The stand-in writes beside itself, which a sandbox forbids. */
  get trainer(): readonly string[] {
    return ["--runner", "sleap-nn", "--sleap-nn", this.#path("sleap-nn"), "--sandbox", "off"];
  }

  /** Returns the video or run name of each run that has started, or that has finished. */
  runs(state: "started" | "finished"): string[] {
    return loggedRuns(this.#stage.folder, state).map(({ name }) => name);
  }

  /** Returns when each of those runs started or finished, on Linux. */
  timesMs(state: "started" | "finished"): number[] {
    return loggedRuns(this.#stage.folder, state).map(({ atMs }) => atMs);
  }

  /** Waits until that many runs have started. */
  async awaitStarts(count: number): Promise<void> {
    const hasStarted = () => this.runs("started").length >= count || undefined;
    await eventually(`${count} started runs`, hasStarted, HANG_MS);
  }

  /** Lets all runs finish. */
  release(): Promise<void> {
    return limitFinishedRuns(this.#stage.folder, Number.MAX_SAFE_INTEGER);
  }

  /** Lets that share of the tasks finish, and waits for them. */
  async advanceTo(share: number): Promise<void> {
    const count = Math.ceil(share * this.size);
    await (share === 1 ? this.release() : limitFinishedRuns(this.#stage.folder, count));
    const finished = () => new Set(this.runs("finished")).size;
    for (let seen = finished(); seen < count; seen = finished()) {
      await eventually(`more than ${seen} results`, () => finished() > seen || undefined, HANG_MS);
    }
  }

  /** Starts the training with that index. */
  async train(computer: Computer, index: number, ...options: string[]): Promise<Program> {
    const args = await slowTraining(this.#stage, 1, this.runNames[index]);
    return computer("train", this.#path("animal.pkg.slp"), ...args, ...options);
  }

  /** Starts the batch. */
  track(computer: Computer, ...options: string[]): Program {
    return computer("track", this.#path("videos"), "--model", this.#path("model"), ...options);
  }

  /** Submits everything with `--detach`, then kills every process of the laptop and deletes its files. */
  async submitAndVanish(laptop: Computer, keepersMin: 1 | 2): Promise<SubmittedWorkload> {
    const options = ["--detach", "--failover-after=3"];
    const detached = async (command: Program, tasks: number) => {
      await endsWith(command, 0, HANG_MS + 1_000 * tasks);
      const line = command.lines.find(({ event }) => event === "detached") ?? {};
      const held = line[keepersMin === 1 ? "safe" : "replicated"];
      deepEqual([line["tasks"], held], [tasks, tasks], JSON.stringify(line));
      return String(line["job_id"]);
    };
    const trainings: string[] = [];
    for (const index of this.runNames.keys()) {
      trainings.push(await detached(await this.train(laptop, index, ...options), 1));
    }
    const track = this.track(laptop, ...options);
    const batch = await detached(track, this.videos.length);
    for (const { pid } of processesOf(this.#path("laptop"))) Deno.kill(pid, "SIGKILL");
    await Deno.remove(this.#path("laptop"), { recursive: true });
    const handovers = track.lines.filter(({ event }) => event === "handed_over");
    equal(handovers.length, this.videos.length);
    return { trainings, batch, batchKeeper: String(handovers[0]?.["keeper"]) };
  }

  /** Asserts that `computer` downloads every result once, and nothing when it is asked again. */
  async assertFetchedOnce(computer: Computer, jobs: SubmittedWorkload): Promise<void> {
    const output = (name: string) => this.#path("fetched", name);
    const fetchAll = async (command: string) => {
      const lines: Line[] = [];
      for (const id of [...jobs.trainings, jobs.batch]) {
        const fetching = computer(command, id, "--output", output(id));
        await endsWith(fetching, 0, HANG_MS + 1_000 * this.size);
        lines.push(...fetching.lines);
      }
      return (name: string) => lines.filter(({ event }) => event === name);
    };
    const first = await fetchAll("follow");
    equal(first("saved").length, this.size);
    for (const [index, id] of jobs.trainings.entries()) {
      await this.assertTrained(index, output(id));
    }
    await this.assertPredicted(output(jobs.batch));
    const again = await fetchAll("results");
    deepEqual([...again("downloaded"), ...again("saved")], []);
    equal(again("predicted").length, this.videos.length);
  }

  /** Asserts that `folder` has the model of the training with that index. */
  async assertTrained(index: number, folder: string): Promise<void> {
    const weights = await Deno.readTextFile(join(folder, "best.ckpt"));
    equal(weights, `weights of ${this.runNames[index]}\n`);
  }

  /** Asserts that `folder` has the predictions of each video, and nothing else. */
  async assertPredicted(folder: string): Promise<void> {
    const fileOf = (video: string) => video.replace("mp4", "predictions.slp");
    deepEqual(
      [...Deno.readDirSync(folder)].map(({ name }) => name).toSorted(),
      this.videos.flatMap((video) => [fileOf(video), `${fileOf(video)}.provenance.json`])
        .toSorted(),
    );
    for (const video of this.videos) {
      const predictions = await Deno.readTextFile(join(folder, fileOf(video)));
      const source = content(video).slice(0, PLACEHOLDER.length);
      ok(predictions.includes(source), `${fileOf(video)} was not made from ${video}`);
    }
  }

  #path(...parts: string[]): string {
    return join(this.#stage.folder, ...parts);
  }
}

/** Returns two computers that have joined with one personal invite. */
export async function computersOfOnePerson(stage: Stage): Promise<[Computer, Computer]> {
  const inviting = stage.lab.start(["invite", "--for", "ann", "--role", "user", "--json"]);
  await endsWith(inviting, 0, HANG_MS);
  const invite = String(inviting.lines.find((line) => "invite" in line)?.["invite"]);
  const computer = (name: string): Computer => (...args) =>
    stage.lab.start([...args, "--json"], {
      SLEAP_RTC_HOME: join(stage.folder, name),
      SLEAP_RTC_INVITE: invite,
    });
  return [computer("laptop"), computer("desktop")];
}

function content(video: string): string {
  return `frames of ${video}`.padEnd(50_000, ".");
}
