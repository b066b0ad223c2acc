/** Measures how the cost of commands grows with a lab's past jobs, results and labels. Linux only. */

import { deepEqual, equal, fail, match, ok } from "node:assert/strict";
import { cpSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { z } from "zod";
import { MINUTE_MS, SECOND_MS } from "../../lib/base/time.ts";
import { STAMP_TICK_MS } from "../../lib/os/disk/file_stamp.ts";
import { QUALITY_TABLE } from "../../lib/sleap/runner/result_files.ts";
import { rounded } from "../../tests/support/statistics.ts";
import { startDashboard } from "../../tests/suites/system/harness/dashboard.ts";
import { endsWith, Stage } from "../../tests/suites/system/harness/stage.ts";
import { type TrackerScene, trackerScene } from "../../tests/suites/system/harness/slow_tracker.ts";
import type { Bench, Measurement } from "./bench.ts";
import { installBundle } from "./lab/bundles.ts";
import { pastJobId, type RealBatch, writeFinishedStudy, writePastJobs } from "./lab/past_work.ts";
import { childrenProcessorMs, processorMs } from "./lab/processor_time.ts";
import { FRAMES_PER_VIDEO, writeWidePackage } from "./lab/wide_package.ts";

const VIDEOS_PER_JOB = 10;
const REPEATS = 3;
const LIMIT_MS = 5 * MINUTE_MS;
/** Time for the garbage collection that follows loading the jobs. */
const SETTLE_MS = 15 * SECOND_MS;
const IDLE_MS = 20 * SECOND_MS;
const MODEL_CONFIG = new URL(
  "../../tests/fixtures/sleap-nn-0.3.5/single_instance-training_config.yaml",
  import.meta.url,
);

/** A lab with one worker, in which a laptop has run one batch. */
interface Scene {
  readonly stage: Stage;
  readonly tracker: TrackerScene;
  readonly real: RealBatch;
}

/** Fails unless each command shows that it has seen the history. */
export const bench: Bench = {
  summary: "CPU time of commands beside many past jobs, finished videos and labelled videos",
  rounds: 1,
  options: {
    shrink: { value: "N", summary: "Divide all sizes by N, at most 100 (default: 1)" },
    bin: { value: "PATH", summary: "An installed program (default: a new bundle of this tree)" },
  },
  async *run({ rounds, options }) {
    const shrink = z.coerce.number().min(1).max(100).parse(options.get("shrink") ?? 1);
    const sized = (full: number) => Math.round(full / shrink);
    await using stack = new AsyncDisposableStack();
    const bin = resolve(options.get("bin") ?? await installBundle(stack));
    for (let round = 1; round <= rounds; round++) {
      await using stage = await Stage.open({ bin });
      const scene = await runRealBatch(stage);
      const sizes = [25, 2_500, 25_000].map((full) => Math.max(1, sized(full)));
      for await (const measured of lookups(scene, sizes)) yield { round, ...measured };
      yield { round, ...await idleDashboard(scene, sized(500)) };
      yield { round, ...await resume(scene, sized(10_000)) };
      for (const videos of [200, 2_000]) yield { round, ...await dryRun(stage, sized(videos)) };
    }
  },
};

async function runRealBatch(stage: Stage): Promise<Scene> {
  const project = stage.folder;
  const tracker = await trackerScene(stage, ["first.mp4", "second.mp4"], 0);
  // Small videos keep their thousands of copies small.
  for (const video of tracker.videos) await Deno.truncate(video, 1_000);
  await Deno.copyFile(MODEL_CONFIG, join(tracker.model, "training_config.yaml"));
  cpSync(tracker.model, join(project, "models", "mice"), { recursive: true });
  await stage.worker("a", tracker.trainer);
  const args = ["track", join(project, "videos"), "--model", "latest", "--json"];
  const { lines } = await timed(stage, "new", args);
  const jobId = z.string().parse(lines.find(({ event }) => event === "submitted")?.["job_id"]);
  return { stage, tracker, real: { project, jobsFolder: join(project, "new", "jobs"), jobId } };
}

/** Each command first fills its caches, as after an upgrade. The laptops then take turns. */
async function* lookups({ stage, real }: Scene, sizes: number[]): AsyncGenerator<Measurement> {
  for (const jobs of sizes) {
    writePastJobs(real, copyLaptop(stage, `past${jobs}`), { jobs, videos: 1 });
  }
  await ageFiles();
  const newest = new RegExp(real.jobId);
  const commands = {
    "models": /mice/,
    "jobs --limit 20": new RegExp(pastJobId(1)),
    "status": newest,
    "why": newest,
    "results": /videos.predictions/,
    "track videos/first.mp4 --model latest --dry-run": /models.mice/,
  };
  for (const [command, expected] of Object.entries(commands)) {
    const times = new Map(sizes.map((jobs) => [jobs, Array.of<number>()]));
    for (let turn = 0; turn <= REPEATS; turn++) {
      for (const [jobs, own] of times) {
        const { text, cpuS } = await timed(stage, `past${jobs}`, command.split(" "));
        match(text, expected);
        own.push(cpuS);
      }
    }
    for (const [past_jobs, [first_cpu_s = NaN, ...others]] of times) {
      yield { command, past_jobs, first_cpu_s, repeated_cpu_s: Math.min(...others) };
    }
  }
}

/** No page is open during the measurement. */
async function idleDashboard({ stage, real }: Scene, jobs: number): Promise<Measurement> {
  writePastJobs(real, copyLaptop(stage, "idle"), { jobs, videos: VIDEOS_PER_JOB });
  const { program, at } = await startDashboard(stage, [], homeOf(stage, "idle"));
  await awaitText(at("/events").replace("#", "?token="), pastJobId(jobs));
  await sleep(SETTLE_MS);
  const beforeMs = processorMs(program.pid);
  await sleep(IDLE_MS);
  const idle_percent = rounded(100 * (processorMs(program.pid) - beforeMs) / IDLE_MS);
  await program.end();
  return { command: "dashboard", past_jobs: jobs, idle_percent };
}

/** Each run gets one new video. The first also compares every provenance record with the job. */
async function resume({ stage, tracker, real }: Scene, videos: number): Promise<Measurement> {
  const folder = writeFinishedStudy(real, copyLaptop(stage, "study"), videos);
  const figures: Record<string, number> = {};
  for (const [at, run] of ["first", "repeated"].entries()) {
    const name = `added${at}.mp4`;
    const before = await tracker.predictedOn();
    await Deno.writeTextFile(join(folder, name), name);
    await ageFiles();
    const args = ["track", folder, "--model", "latest", "--resume"];
    figures[`${run}_cpu_s`] = (await timed(stage, "study", args)).cpuS;
    deepEqual(await tracker.predictedOn(), [...before, name]);
    const table = await Deno.readTextFile(join(folder, "predictions", QUALITY_TABLE));
    equal(
      table.trimEnd().split("\n").slice(1).length,
      videos + at + 1,
      "Rows of the quality table",
    );
  }
  return { command: "track --resume", finished_videos: videos, ...figures };
}

async function dryRun(stage: Stage, videos: number): Promise<Measurement> {
  const path = join(stage.folder, `sessions${videos}.pkg.slp`);
  await writeWidePackage(path, videos);
  await ageFiles();
  const { text, cpuS } = await timed(stage, "new", ["train", path, "--dry-run"]);
  match(text.replaceAll(",", ""), new RegExp(` ${videos * FRAMES_PER_VIDEO} labelled frames`));
  return { command: "train --dry-run", labelled_videos: videos, cpu_s: cpuS };
}

async function timed(stage: Stage, laptop: string, args: readonly string[]) {
  const beforeMs = childrenProcessorMs();
  const program = stage.lab.start(args, homeOf(stage, laptop));
  const { stdout, stderr } = await endsWith(program, 0, LIMIT_MS);
  const cpuS = rounded((childrenProcessorMs() - beforeMs) / SECOND_MS);
  return { cpuS, text: stdout + stderr, lines: program.lines };
}

function homeOf({ folder }: Stage, laptop: string): Record<string, string> {
  return { SLEAP_RTC_HOME: join(folder, laptop) };
}

/** Copies the laptop that has run the real batch, and returns the copy's folder of jobs. */
function copyLaptop({ folder }: Stage, name: string): string {
  cpSync(join(folder, "new"), join(folder, name), { recursive: true });
  return join(folder, name, "jobs");
}

/** Commands cache nothing about a file that has just changed. */
function ageFiles(): Promise<void> {
  return sleep(STAMP_TICK_MS);
}

async function awaitText(url: string, wanted: string): Promise<void> {
  const { body } = await fetch(url, { signal: AbortSignal.timeout(LIMIT_MS) });
  ok(body, "The dashboard sent no events");
  let text = "";
  for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
    text = text.slice(-wanted.length) + chunk;
    if (text.includes(wanted)) return;
  }
  fail(`The dashboard did not list ${wanted}`);
}
