/** Tests counting the animals in a predictions file. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import { countPredictions } from "../../../lib/sleap/labels/prediction_count.ts";
import {
  foundText,
  foundWarnings,
  joinCounts,
} from "../../../lib/sleap/labels/prediction_summary.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { withFolder } from "../../support/condition.ts";
import { type Columns, type Layout, writeTables } from "./label_tables.ts";

const NOTHING = { frames: { frame_id: [] }, instances: { instance_type: [], frame_id: [] } };
const cases: [string, Record<string, Columns>, Layout, { animals: number; frames: number }][] = [
  ["nothing", NOTHING, "fields", { animals: 0, frames: 0 }],
  [
    "two animals, of which one is missed once",
    { instances: { instance_type: [1, 1, 1], frame_id: [0, 0, 1] } },
    "fields",
    { animals: 3, frames: 2 },
  ],
  [
    "what people have labelled, too",
    { instances: { instance_type: [0, 1, 0], frame_id: [0, 1, 2] } },
    "numbers",
    { animals: 1, frames: 1 },
  ],
  [
    "only labels, which were tracked",
    { instances: { instance_type: [0, 0, 0], frame_id: [0, 0, 1], track: [0, 1, 0] } },
    "numbers",
    { animals: 3, frames: 2 },
  ],
  [
    "only labels without tracks",
    { instances: { instance_type: [0, 0], frame_id: [0, 1], track: [-1, -1] } },
    "numbers",
    { animals: 0, frames: 0 },
  ],
  [
    "masks and no poses",
    { ...NOTHING, masks: { video: [0, 0, 1], frame_idx: [4, 4, 4], is_predicted: [1, 1, 1] } },
    "fields",
    { animals: 3, frames: 2 },
  ],
  [
    "a centroid for each pose",
    {
      instances: { instance_type: [1, 1], frame_id: [0, 1] },
      centroids: { video: [0, 0], frame_idx: [0, 1], is_predicted: [1, 1] },
    },
    "columns",
    { animals: 2, frames: 2 },
  ],
];
for (const [what, tables, layout, count] of cases) {
  Deno.test(`predictions with ${what} are counted`, () =>
    withFolder(async (folder) => {
      const path = join(folder, "predictions.slp");
      const layouts = Object.fromEntries(Object.keys(tables).map((name) => [name, layout]));
      await writeTables(path, { videos: [], tables, layouts });
      const { animals, frames } = await countPredictions(path);
      deepEqual({ animals, frames }, count);
    }));
}

Deno.test("a file without predictions is refused", () =>
  withFolder(async (folder) => {
    const path = join(folder, "predictions.slp");
    await writeTables(path, { videos: [], tables: {} });
    await rejects(countPredictions(path), /is not a SLEAP predictions file/);
    await Deno.writeTextFile(path, "frames");
    await rejects(countPredictions(path), /is not a SLEAP predictions file/);
  }));

Deno.test({
  name: "predictions that sleap-io wrote are counted",
  fn: async () => {
    deepEqual(await countPredictions(fixture("predictions.slp")), {
      animals: 210,
      frames: 100,
      perFrame: 2,
      perFrameMax: 3,
      untrackedMax: 0,
      tracks: 3,
      missingParts: [],
      hasOnlyCentroids: false,
    });
  },
});

/** An animal's frame, its track or -1, and 1 for each body part that it has. */
type Animal = readonly [frame: number, track: number, ...visible: number[]];

async function counted(parts: readonly string[], animals: readonly Animal[]) {
  const path = await Deno.makeTempFile({ suffix: ".slp" });
  try {
    const visible = animals.flatMap((animal) => animal.slice(2));
    const instances = {
      instance_type: animals.map(() => 1),
      skeleton: animals.map(() => 0),
      frame_id: animals.map(([frame]) => frame),
      track: animals.map(([, track]) => track),
      point_id_start: animals.map((_, at) => at * parts.length),
    };
    const metadata = {
      nodes: parts.map((name) => ({ name })),
      skeletons: [{ nodes: parts.map((_, id) => ({ id })) }],
    };
    const tables = { instances, pred_points: { x: visible, visible } };
    await writeTables(path, {
      videos: [],
      metadata,
      tables,
      layouts: { instances: "columns", pred_points: "columns" },
    });
    return await countPredictions(path);
  } finally {
    await Deno.remove(path);
  }
}

const FLY = ["head", "wing", "tail"];
const SUMMARIES: [what: string, parts: string[], Animal[], text: string, warnings: RegExp][] = [
  [
    "one animal",
    FLY,
    [[0, -1, 1, 0, 1], [1, -1, 0, 1, 0]],
    "2 frames with animals (usually 1), no tracks",
    /^$/,
  ],
  [
    "two without identities",
    FLY,
    [[0, -1, 1, 1, 1], [0, -1, 1, 1, 1]],
    "1 frame with animals (usually 2), no tracks",
    /^Up to 2 animals .* Add --tracking[^|]*$/,
  ],
  [
    "a stray second one",
    FLY,
    [[0, 4, 1, 1, 1], [1, 4, 1, 1, 1], [2, 4, 1, 1, 1], [2, 7, 1, 1, 1]],
    "3 frames with animals (usually 1, at most 2), 2 tracks",
    /^$/,
  ],
  [
    "parts that are never found",
    FLY,
    [[0, 0, 1, 0, 0], [1, 0, 1, 0, 0]],
    "2 frames with animals (usually 1), 1 track",
    /^Body parts never found: wing, tail\.[^|]*$/,
  ],
  [
    "only centroids",
    ["centroid"],
    [[0, 0, 1]],
    "1 frame with animals (usually 1), 1 track",
    /^The predictions have only centroids[^|]*$/,
  ],
];
for (const [what, parts, animals, text, warnings] of SUMMARIES) {
  Deno.test(`the summary of predictions with ${what}`, async () => {
    const found = await counted(parts, animals);
    equal(foundText(found), text);
    match(foundWarnings(found).join("|"), warnings);
  });
}

Deno.test("a body part that only the last frame of a long video has is found", async () => {
  const animals = Array.from({ length: 70_000 }, (_, frame): Animal => [frame, 0, 1, 0, 0]);
  deepEqual((await counted(FLY, [...animals, [70_000, 0, 0, 0, 1]])).missingParts, ["wing"]);
});

Deno.test("a body part is missing from several files only if every file with animals lacks it", async () => {
  const found = joinCounts([
    await counted(FLY, [[0, 0, 1, 0, 0], [1, 0, 1, 0, 0]]),
    await counted(FLY, [[0, 0, 1, 0, 1], [0, 1, 1, 0, 1]]),
    await counted(FLY, []),
  ]);
  equal(foundText(found), "3 frames with animals (usually 1, at most 2), 3 tracks");
  deepEqual(found.missingParts, ["wing"]);
});

Deno.test("the advice for a file with corrections is not to track it again", () =>
  withFolder(async (folder) => {
    const path = join(folder, "predictions.slp");
    const instances = { instance_type: [1, 1, 0], frame_id: [0, 0, 0] };
    await writeTables(path, { videos: [], tables: { instances, points: { x: [1, 2] } } });
    const found = joinCounts([await countPredictions(path)]);
    match(foundWarnings(found).join(), /over time\. Give them tracks in SLEAP\.$/);
  }));
