/**
 * Sets up the stand-in for predictions of one animal in each of three frames, with a model and videos.
 * It fails on a video called `broken`.
 */

import { join } from "node:path";
import { inspectPackage } from "../../../../lib/sleap/labels/training_package.ts";
import { writePredictions } from "../../../../lib/sleap/labels/sample/label_writer.ts";
import type { Stage } from "./stage.ts";
import { copyOf, failRuns, holdFile, installStandIn, loggedRuns } from "./stand_in_sleap_nn.ts";

/** The model and the videos differ in size, so that tests can tell their uploads apart. */
export const MODEL_BYTES = 300_000;
export const VIDEO_BYTES = 50_000;

/** A tracker, a model and videos. */
export interface TrackerScene {
  /** The arguments of a worker that has the tracker. */
  readonly trainer: readonly string[];
  readonly model: string;
  /** The videos, in a folder of their own. */
  readonly videos: readonly string[];
  /** No prediction finishes while this file exists. */
  readonly hold: string;
  /** Lets the video called `broken` succeed. */
  repair(): Promise<void>;
  /** Returns the names of the videos that any worker has started to predict on. */
  predictedOn(): Promise<readonly string[]>;
}

/**
 * Writes the tracker, a model and the videos. Each prediction takes `tenths` tenths of a second.
 */
export async function trackerScene(
  stage: Stage,
  names: readonly string[],
  tenths: number,
): Promise<TrackerScene> {
  const at = (...parts: string[]) => join(stage.folder, ...parts);
  const found = at("found.slp");
  const labels = await stage.package(3);
  const points = (await inspectPackage(labels)).nodes.map(() => [9, 9] as const);
  await writePredictions(labels, found, [0, 1, 2].map((frame) => ({ frame, points })));
  const trainer = await installStandIn(stage.folder, {
    frames: tenths,
    predictions: copyOf(found),
    logsRuns: true,
  });
  const repair = await failRuns(stage.folder, "broken", "Cannot read the video");
  await Deno.mkdir(at("model"));
  await Deno.mkdir(at("videos"));
  await Deno.writeTextFile(at("model", "training_config.yaml"), "model_config: {}\n");
  await Deno.writeTextFile(at("model", "best.ckpt"), "w".repeat(MODEL_BYTES));
  const videos: string[] = [];
  for (const name of names) {
    const video = at("videos", name);
    await Deno.writeTextFile(video, name.padEnd(VIDEO_BYTES));
    videos.push(video);
  }
  return {
    // The tracker writes its log beside itself, which the sandbox forbids.
    trainer: [...trainer, "--sandbox", "off"],
    model: at("model"),
    videos,
    hold: holdFile(stage.folder, "track"),
    repair,
    predictedOn: () => Promise.resolve(loggedRuns(stage.folder, "started").map(({ name }) => name)),
  };
}
