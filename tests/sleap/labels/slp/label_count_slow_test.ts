/** Tests counting user-labelled frames in every storage layout. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import { Dataset, File } from "h5wasm/node";
import { inspectPackage } from "../../../../lib/sleap/labels/training_package.ts";
import { withFolder } from "../../../support/condition.ts";
import { CONFIG_OPTION } from "../../../support/deno_config.ts";
import { type Columns, type Layout, posesOf, writeTables } from "../label_tables.ts";

const VIDEO = { backend: { filename: "/home/ann/fly.mp4" } };
const inside = (number: number) => ({
  backend: { filename: ".", dataset: `video${number}/video` },
});

async function countsOf(
  tables: Readonly<Record<string, Columns>>,
  { videos = [VIDEO], layouts = {} }: {
    readonly videos?: readonly unknown[];
    readonly layouts?: Readonly<Record<string, Layout>>;
  } = {},
): Promise<readonly (number | readonly number[])[]> {
  let counts: readonly (number | readonly number[])[] = [];
  await withFolder(async (folder) => {
    const path = join(folder, "labels.slp");
    await writeTables(path, { videos, tables, layouts });
    const info = await inspectPackage(path, { frames: "anywhere" });
    const ofVideos = info.videos.map(({ labelledFrames }) => labelledFrames);
    counts = [info.labelledFrames, info.instances, ofVideos];
  });
  return counts;
}

for (const layout of ["fields", "numbers"] as const) {
  Deno.test(`frames with a user instance are labelled, and predicted ones are not: ${layout}`, async () => {
    const layouts = { frames: layout, instances: layout };
    const poses = posesOf(["pp", "u", "", "pu", "p", "uu"]);
    deepEqual(await countsOf(poses, { layouts }), [3, 4, [3]]);
  });
}

const drawn = (values: Partial<Columns>): Columns => ({
  video: [0, 0, 0, -1],
  frame_idx: [1, 1, 5, -1],
  ...values,
});
const drawings: [string, string, Layout, Columns, number][] = [
  ["masks", "masks", "fields", drawn({ is_predicted: [0, 0, 0, 0] }), 3],
  ["masks of the web's SLEAP", "masks", "numbers", drawn({ is_predicted: [0, 0, 0, 0] }), 3],
  ["masks of before predictions had any", "masks", "fields", drawn({}), 3],
  ["predicted masks", "masks", "fields", drawn({ is_predicted: [1, 1, 1, 1] }), 1],
  ["boxes", "bboxes", "columns", drawn({ is_predicted: [1, 0, 1, 0] }), 2],
  ["boxes of old", "bboxes", "fields", drawn({ is_predicted: [1, 1, 0, 0] }), 2],
  ["centroids", "centroids", "columns", drawn({ is_predicted: [0, 0, 0, 0] }), 3],
  ["regions", "rois", "fields", drawn({ is_predicted: [0, 0, 0, 0] }), 3],
];
for (const [what, table, layout, columns, labelled] of drawings) {
  Deno.test(`a user annotation labels its frame, counted once with any instance there: ${what}`, async () => {
    // Frame 0 has a user instance and frame 1 a prediction. Frame 5 is in no other table.
    const tables = { ...posesOf(["u", "p"]), [table]: columns };
    deepEqual(await countsOf(tables, { layouts: { [table]: layout } }), [labelled, 1, [labelled]]);
  });
}

Deno.test("a package of old SLEAP numbers its videos as the project did", async () => {
  const videos = [inside(0), inside(15)];
  deepEqual(await countsOf(posesOf(["u", "u"], 15), { videos }), [2, 2, [0, 2]]);
  // If the numbers are exactly the indexes of the video list, they are read as indexes.
  const { frames = {}, ...rest } = posesOf(["u", "u", "u"]);
  const places = { ...rest, frames: { ...frames, video: [0, 1, 1] } };
  deepEqual(await countsOf(places, { videos: [inside(1), inside(0)] }), [3, 3, [1, 2]]);
});

Deno.test("the first skeleton is the one that is trained, in its own order", () =>
  withFolder(async (folder) => {
    const path = join(folder, "labels.slp");
    const nodes = ['wing "left"', "tête", "tail"].map((name) => ({ name }));
    const graph = (ids: readonly number[]) => ({ links: [], nodes: ids.map((id) => ({ id })) });
    const tables = posesOf(["u"]);
    const nodesOf = async (skeletons: readonly unknown[]) => {
      await writeTables(path, { videos: [VIDEO], tables, metadata: { nodes, skeletons } });
      return (await inspectPackage(path, { frames: "anywhere" })).nodes;
    };
    deepEqual(await nodesOf([graph([1, 0]), graph([2])]), ["tête", 'wing "left"']);
    // As SLEAP 1.3.2 and later write it.
    deepEqual(await nodesOf([{ nx_graph: graph([2, 1]), preview_image: null }]), ["tail", "tête"]);
    deepEqual(await nodesOf([]), []);
  }));

Deno.test("tables that only claim to be huge are refused before they are read", () =>
  withFolder(async (folder) => {
    const path = join(folder, "labels.slp");
    await writeTables(path, { videos: [VIDEO], tables: posesOf(["u"]) });
    const file = new File(path, "a");
    const name = "masks";
    const data = new Float64Array(2);
    file.create_dataset({ name, data, shape: [1, 2], maxshape: [null, 2], chunks: [1_000, 2] });
    const masks = file.get(name);
    equal(masks instanceof Dataset, true);
    if (masks instanceof Dataset) {
      masks.create_attribute("field_names", '["video","frame_idx"]');
      masks.resize([4_000_000_000, 2]);
    }
    file.close();
    await rejects(
      inspectPackage(path, { frames: "anywhere" }),
      /4000000000 rows .* in chunks of 16000/,
    );
  }));

Deno.test("a day of predictions needs no more memory than a minute of them", () =>
  withFolder(async (folder) => {
    const path = join(folder, "labels.slp");
    const frames = Array.from(
      { length: 300_000 },
      (_, frame) => frame % 100_000 === 0 ? "u" : "pp",
    );
    await writeTables(path, {
      videos: [VIDEO],
      tables: posesOf(frames),
      layouts: { frames: "numbers", instances: "numbers" },
    });
    const source = new URL("../../../../lib/sleap/labels/training_package.ts", import.meta.url);
    const look = `const { inspectPackage } = await import("${source}");
      const { labelledFrames } = await inspectPackage(Deno.env.get("LABELS"), { frames: "anywhere" });
      await Deno.stdout.write(new TextEncoder().encode(String(labelledFrames)));`;
    // This heap limit rules out one object per instance, which would take ten times as much.
    const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["eval", CONFIG_OPTION, "--v8-flags=--max-old-space-size=48", look],
      env: { LABELS: path },
    }).output();
    equal(new TextDecoder().decode(stdout), "3", new TextDecoder().decode(stderr));
  }));
