/**
 * A stand-in for sleap-nn's prediction. It logs each video, takes a set time, and writes one animal
 * in each of three frames. It fails on a video called `broken`.
 */

import { join } from "node:path";
import { inspectPackage } from "../../../../lib/sleap/labels/training_package.ts";
import { writePredictions } from "../../../../lib/sleap/labels/training_package/label_writer.ts";
import type { Stage } from "./stage.ts";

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
  const program = at("sleap-nn");
  const found = at("found.slp");
  const log = at("predicted.log");
  const labels = await stage.package(3);
  const points = (await inspectPackage(labels)).nodes.map(() => [9, 9] as const);
  await writePredictions(labels, found, [0, 1, 2].map((frame) => ({ frame, points })));
  await Deno.writeTextFile(log, "");
  await Deno.writeTextFile(
    program,
    `#!/bin/sh
[ "$1" = track ] || exit 0
while [ "$#" -gt 1 ]; do
  case "$1" in
    --data_path) data=$2 ;;
    -o) output=$2 ;;
  esac
  shift
done
basename "$data" >>'${log}'
case "$data" in *broken*) echo "Cannot read the video" >&2; exit 3 ;; esac
frame=0
while [ "$frame" -lt ${tenths} ]; do
  frame=$((frame + 1))
  echo "{\\"n_processed\\": $frame, \\"n_total\\": ${tenths}}"
  sleep 0.1
done
while [ -e '${at("hold")}' ]; do sleep 0.1; done
cp '${found}' "$output"
`,
    { mode: 0o755 },
  );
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
    trainer: ["--runner", "sleap-nn", "--sleap-nn", program, "--sandbox", "off"],
    model: at("model"),
    videos,
    hold: at("hold"),
    predictedOn: async () => (await Deno.readTextFile(log)).trimEnd().split("\n"),
  };
}
