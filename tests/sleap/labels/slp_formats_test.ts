/** Tests that each reader gives the same for SLEAP's formats 2 and 3, and refuses what it cannot read. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import fc from "fast-check";
import { Dataset, File } from "h5wasm/node";
import {
  copyWithoutFrames,
  labelledFrames,
} from "../../../lib/sleap/labels/data_set/labelled_frames.ts";
import { readPoseSignature } from "../../../lib/sleap/labels/pose_hashing.ts";
import { countPredictions } from "../../../lib/sleap/labels/prediction_count.ts";
import { previewPredictions, readPoses } from "../../../lib/sleap/labels/prediction_preview.ts";
import { readCorrections } from "../../../lib/sleap/labels/review/corrected_review.ts";
import { readReviewSource } from "../../../lib/sleap/labels/review/review_candidates.ts";
import { writeReviewProject } from "../../../lib/sleap/labels/review/review_project.ts";
import { TableWriter, writeTable } from "../../../lib/sleap/labels/tables/table_writer.ts";
import { inspectPackage } from "../../../lib/sleap/labels/training_package.ts";
import { animalSizes } from "../../../lib/sleap/labels/slp/animal_size.ts";
import { findCrowdedFrame } from "../../../lib/sleap/labels/slp/crowded_frame.ts";
import { countLabels } from "../../../lib/sleap/labels/slp/label_count.ts";
import { LabelTable, rowsOf } from "../../../lib/sleap/labels/slp/label_table.ts";
import { withLabelsFile } from "../../../lib/sleap/labels/slp/labels_file.ts";
import { readProofreading } from "../../../lib/sleap/labels/slp/proofreading.ts";
import { readSkeletons, skeletonEdges } from "../../../lib/sleap/labels/slp/skeleton_list.ts";
import { usedTrackNames } from "../../../lib/sleap/labels/slp/used_tracks.ts";
import { readVideoUsage } from "../../../lib/sleap/labels/slp/video_usage.ts";
import { withFolder } from "../../support/condition.ts";
import { sized } from "../../support/test_size.ts";
import { randomProject, randomStyle } from "./random_project.ts";
import {
  type MadePoint,
  type MadePose,
  type MadeProject,
  writeFormat2,
  writeFormat3,
} from "./slp_formats.ts";

const LZF = fileURLToPath(new URL("../../fixtures/lzf.slp", import.meta.url));

function poseOf(type: MadePose["type"], states: readonly MadePoint["state"][]): MadePose {
  const start = type === "label" ? 10 : 50;
  const points = states.map((state, at) => ({ state, x: start + at, y: start - at, score: 0.25 }));
  return { type, skeleton: 0, track: 0, score: 0.5, trackingScore: NaN, points };
}

const SEEN = ["visible", "visible", "visible", "visible"] as const;
const PREDICTION = poseOf("prediction", SEEN);
/** A corrected prediction with each state of a point, a negative frame, a prediction and a label. */
const PROJECT: MadeProject = {
  skeletons: [{ name: "fly", nodes: [..."abcd"], edges: [[1, 0], [1, 2]], symmetries: [[2, 3]] }],
  tracks: ["female"],
  videos: [{ filename: "/lab/a.mp4", shape: [20, 64, 64, 1] }],
  frames: [
    [PREDICTION, {
      ...poseOf("label", ["visible", "occluded", "absent", "unlabelled"]),
      source: 0,
    }],
    [],
    [poseOf("unknown", SEEN), PREDICTION],
    [poseOf("label", SEEN)],
  ].map((poses, frame) => ({ video: 0, frame, isNegative: poses.length === 0, poses })),
};

const withProject = (work: (path: string, folder: string) => Promise<void>) =>
  withFolder(async (folder) => {
    const path = join(folder, "labels.slp");
    await writeFormat3(path, PROJECT);
    await work(path, folder);
  });

const framesOf = (path: string) =>
  withLabelsFile(path, "r", (file) => labelledFrames(file, path, true));

/** Returns what each command takes from the file, with the bytes of its tables. */
async function readEverything(path: string): Promise<object> {
  const fromFile = await withLabelsFile(path, "r", (file) => {
    const writer = new TableWriter(file, path);
    const tables = writer.videos.flatMap((video) =>
      (["csv", "h5"] as const).map((format) => {
        const result = writer.write(video, { format, path: `${path}.${format}` });
        return result.type === "written" ? Deno.readFileSync(`${path}.${format}`) : result;
      })
    );
    return {
      tables,
      skeletons: readSkeletons(file),
      links: [skeletonEdges(file), skeletonEdges(file, "symmetries")],
      count: countLabels(file, writer.videos.map(({ dataset }) => dataset)),
      frames: labelledFrames(file, path, true),
      tracks: usedTrackNames(file, true),
      sizes: animalSizes(file, path),
      crowded: findCrowdedFrame(file),
    };
  });
  const review = await readReviewSource({ file: path, sections: 20, flags: [] });
  return {
    ...fromFile,
    usage: await readVideoUsage(path),
    signature: await readPoseSignature(path),
    predictions: await countPredictions(path),
    preview: { ...await previewPredictions(path), windowFrames: 0 },
    window: await readPoses(path, { video: 0, from: 3, to: 20 }),
    proofreading: await readProofreading(path),
    corrections: await readCorrections(path),
    candidates: review.candidates.map(({ video, frame, animals }) => ({ video, frame, animals })),
  };
}

Deno.test("random poses give equal tables, and the same in every reader, in both formats", () =>
  withFolder((folder) =>
    fc.assert(
      fc.asyncProperty(randomProject, randomStyle, async (project, style) => {
        // An analysis file records the path of its source.
        const path = join(folder, "poses.slp");
        await writeFormat2(path, project);
        const earlier = await readEverything(path);
        await writeFormat3(path, project, style);
        deepEqual(await readEverything(path), earlier);
      }),
      { numRuns: sized(12, 1_000) },
    )
  ));

Deno.test("only a visible point has coordinates in a table and in the player", () =>
  withProject(async (path, folder) => {
    const table = join(folder, "labels.csv");
    await writeTable(path, { format: "csv", path: table }, () => {});
    deepEqual(Deno.readTextFileSync(table).trimEnd().split("\n").slice(1), [
      "female,0,,,10.0,10.0,,,,,,,,,",
      "female,2,0.5,0.25,50.0,50.0,0.25,51.0,49.0,0.25,52.0,48.0,0.25,53.0,47.0",
      "female,3,,,10.0,10.0,,11.0,9.0,,12.0,8.0,,13.0,7.0",
    ]);
    deepEqual(await readPoses(path, { video: 0, from: 0, to: 1 }), {
      edges: [[[1, 0], [1, 2]]],
      frames: [{
        frame: 0,
        animals: [{ track: 0, skeleton: 0, points: [[10, 10], null, null, null] }],
      }],
    });
  }));

Deno.test("a training finds the skeleton, the labels and the negative frames of format 3", () =>
  withProject(async (path) => {
    const { nodes, labelledFrames, negativeFrames, instances } = await inspectPackage(path, {
      frames: "anywhere",
    });
    deepEqual(
      { nodes, labelledFrames, negativeFrames, instances },
      { nodes: [..."abcd"], labelledFrames: 2, negativeFrames: 1, instances: 2 },
    );
  }));

Deno.test("a video's number is its position in format 3, and in a table that says so", () =>
  withFolder(async (folder) => {
    const path = join(folder, "labels.pkg.slp");
    // By the names of the datasets, the frames of video 0 would belong to the second one.
    const videos = [1, 0].map((number) => ({ filename: ".", dataset: `video${number}/video` }));
    const videoOfFirst = async () => (await framesOf(path))[0]?.video;
    await writeFormat3(path, { ...PROJECT, videos });
    equal(await videoOfFirst(), 0);
    await writeFormat2(path, { ...PROJECT, videos });
    equal(await videoOfFirst(), 1);
    await withLabelsFile(path, "a", (file) => {
      new Dataset(file.file_id, "/frames").create_attribute("video_ids", "index");
    });
    equal(await videoOfFirst(), 0);
  }));

Deno.test("a copy without some frames keeps the others, and the ranges that format 3 requires", () =>
  withProject(async (source, folder) => {
    const target = join(folder, "copy.slp");
    const frames = await framesOf(source);
    const kept = frames.filter(({ frame }) => frame === 2);
    await copyWithoutFrames({ source, target }, frames.filter(({ frame }) => frame !== 2), kept);
    deepEqual(await framesOf(target), kept);
    const ranges = await withLabelsFile(target, "r", (file) => [
      ...rowsOf(LabelTable.open(file, "frames"), ["instance_id_start", "instance_id_end"]),
    ]);
    deepEqual(ranges, [[2, 2], [2, 2], [2, 4], [5, 5]]);
    const owners = await withLabelsFile(target, "r", (file) => [
      ...rowsOf(LabelTable.open(file, "instances"), ["frame_id"]),
    ]);
    deepEqual(owners.flat(), [-1, -1, 2, 2, -1]);
  }));

for (const parts of [4, 1_000]) {
  Deno.test(`a review of format 3 keeps a skeleton of ${parts} body parts`, () =>
    withFolder(async (folder) => {
      const nodes = Array.from({ length: parts }, (_, at) => `Körperteil ${at}`);
      const edges = nodes.slice(1).map((_, at) => [at + 1, at] as const);
      const poses = [poseOf("prediction", nodes.map(() => "visible"))];
      const file = join(folder, "predictions.slp");
      await writeFormat3(file, {
        ...PROJECT,
        skeletons: [{ name: "worm", nodes, edges, symmetries: [[0, 2]] }],
        frames: [{ video: 0, frame: 7, isNegative: false, poses }],
      });
      const { candidates, videos, metadata } = await readReviewSource({
        file,
        sections: 1,
        flags: [],
      });
      const review = join(folder, "review.slp");
      const suggested = videos.flatMap((video) => candidates.map((one) => ({ ...one, ...video })));
      await writeReviewProject(review, suggested, { metadata, jobId: "job-a" });
      deepEqual(await withLabelsFile(review, "r", readSkeletons), [
        { name: "worm", parts: nodes, edges, symmetries: [[0, 2]] },
      ]);
      const range = { video: 0, from: 7, to: 8 };
      deepEqual(await readPoses(review, range), await readPoses(file, range));
    }));
}

/** Every job reads the videos of its labels before it uploads anything. */
async function assertRefused(path: string, message: RegExp): Promise<void> {
  const refusal = { name: "LabelsUnsupported", message };
  await rejects(inspectPackage(path), refusal);
  await rejects(readVideoUsage(path), refusal);
  await rejects(writeTable(path, { format: "csv", path: `${path}.csv` }, () => {}), refusal);
  await rejects(readReviewSource({ file: path, sections: 1, flags: [] }), refusal);
  await rejects(previewPredictions(path), refusal);
}

Deno.test("format 4 and an unknown feature are refused by name", () =>
  withProject(async (path) => {
    await writeFormat3(path, PROJECT, { formatId: 4 });
    await assertRefused(path, /has SLEAP's format 4\.0,/);
    await writeFormat3(path, PROJECT, { features: ["skeletons_json", "points_3d"] });
    await assertRefused(path, /requires features .*: "points_3d"\./);
  }));

Deno.test("a compression that needs a plug-in is refused by name", () =>
  assertRefused(LZF, /uses the compression "lzf",/));

Deno.test("a column of zeros is damage, not a recording without animals", () =>
  withProject(async (path) => {
    await withLabelsFile(path, "a", (file) => {
      LabelTable.open(file, "frames")?.rewrite("instance_id_end", ["video"], () => 0);
    });
    const damage = { name: "LabelsDamaged", message: /frames do not fit its poses/ };
    await rejects(writeTable(path, { format: "csv", path: `${path}.csv` }, () => {}), damage);
    await rejects(readPoseSignature(path), damage);
  }));

Deno.test("columns of different lengths are damage, not a shorter table", () =>
  withProject(async (path) => {
    await writeFormat3(path, PROJECT, { isSparing: true });
    const file = new File(path, "a");
    file.create_dataset({ name: "instances/tracking_score", data: Float64Array.of(1) });
    file.close();
    await rejects(inspectPackage(path), { message: /columns of its instances differ in length/ });
  }));
