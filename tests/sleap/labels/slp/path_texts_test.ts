/** Tests rewriting every path in an `.slp` file without changing anything else. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import { Dataset, File, Group, ready } from "h5wasm/node";
import { translatePaths } from "../../../../lib/sleap/labels/slp/path_texts.ts";
import { withFolder } from "../../../support/condition.ts";

const HERE = "/srv/jobs/job-abcdefghijkl/inputs/day 1.mp4";
const toHome = (home: string) => (text: string) => text.replace(HERE, home);

/**
 * A video entry with the spacing and number format of Python's sleap-io, which other writers do not
 * share.
 */
const video = (path: string) =>
  `{"filename":${JSON.stringify(path)},"backend":{"type":"MediaVideo","shape":[3, 8, 8, 1],` +
  `"filename":${JSON.stringify(path)},"fps":25.0}}`;
const PROVENANCE = JSON.stringify({ data: HERE, seed: 1 });

interface Texts {
  readonly videos: readonly string[];
  readonly provenance: string;
  readonly source: string;
  readonly metadata: string;
}

/**
 * Writes an `.slp` file with fixed-width strings (old versions) or variable-length ones (new
 * versions).
 */
async function write(path: string, isColumn: boolean, videos = [video(HERE)]): Promise<void> {
  await ready;
  const file = new File(path, "w");
  const width = Math.max(...videos.map((text) => new TextEncoder().encode(text).length));
  const dtype = isColumn ? `S${width}` : "S";
  file.create_dataset({ name: "videos_json", data: videos, shape: [videos.length], dtype });
  file.create_dataset({
    name: "provenance_json",
    data: PROVENANCE,
    shape: [],
    dtype: `S${PROVENANCE.length}`,
  });
  file.create_dataset({ name: "frames", data: new Float32Array([1, 2, 3]) });
  const metadata = `{"weight":1.0,"provenance":${PROVENANCE}}`;
  file.create_group("metadata").create_attribute("json", metadata, [], `S${metadata.length}`);
  file.create_group("video0").create_group("source_video");
  const source = file.get("video0/source_video");
  if (source instanceof Group) source.create_attribute("json", video(HERE), [], "S");
  file.close();
}

async function read(path: string): Promise<Texts> {
  await ready;
  const file = new File(path, "r");
  try {
    const rows = (name: string) => {
      const list = file.get(name);
      return list instanceof Dataset ? [list.to_array()].flat().map((text) => String(text)) : [];
    };
    const attribute = (name: string) => {
      const group = file.get(name);
      return group instanceof Group ? String(group.attrs["json"]?.value) : "";
    };
    deepEqual(rows("frames"), ["1", "2", "3"]);
    return {
      videos: rows("videos_json").map((text) => text.trimEnd()),
      provenance: rows("provenance_json").join("").trimEnd(),
      source: attribute("video0/source_video"),
      metadata: attribute("metadata"),
    };
  } finally {
    file.close();
  }
}

for (const isColumn of [true, false]) {
  const kind = isColumn ? "a column" : "texts of varying length";
  const test = (what: string, body: (path: string) => Promise<void>) =>
    Deno.test(`paths in ${kind}: ${what}`, () =>
      withFolder(async (folder) => {
        const path = join(folder, "predictions.slp");
        await write(path, isColumn);
        await body(path);
      }));

  test("every path is translated, and nothing else changes", async (path) => {
    const home = "/home/añn/day 1.mp4";
    equal(await translatePaths(path, toHome(home)), 0);
    deepEqual(await read(path), {
      videos: [video(home)],
      provenance: PROVENANCE.replace(HERE, home),
      source: video(home),
      metadata: `{"weight":1.0,"provenance":${PROVENANCE.replace(HERE, home)}}`,
    });
  });

  test("a longer path fits, because the worker's path is stored twice", async (path) => {
    const home = `/home/ann/${"long/".repeat(10)}day 1.mp4`;
    equal(await translatePaths(path, toHome(home)), 0);
    const { videos, provenance, source } = await read(path);
    deepEqual(videos.map((text) => JSON.parse(text)), [{
      backend: { type: "MediaVideo", shape: [3, 8, 8, 1], filename: home, fps: 25 },
    }]);
    equal(source, video(home));
    deepEqual(JSON.parse(provenance), { data: "day 1.mp4", seed: 1 });
  });

  test("a path that is far too long is reduced to its file name, and counted", async (path) => {
    const home = `/home/ann/${"long/".repeat(100)}day 1.mp4`;
    equal(await translatePaths(path, toHome(home)), 1);
    deepEqual(JSON.parse((await read(path)).videos[0] ?? "").backend.filename, "day 1.mp4");
  });

  test("a file without matching paths keeps its videos and its size", async (path) => {
    const before = await Deno.readFile(path);
    equal(await translatePaths(path, (text) => text), 0);
    deepEqual((await read(path)).videos, [video(HERE)]);
    equal((await Deno.readFile(path)).length, before.length);
  });
}

Deno.test("paths in an image sequence and in several videos are translated too", () =>
  withFolder(async (folder) => {
    const path = join(folder, "predictions.slp");
    const pictures = (at: string) =>
      JSON.stringify({
        filename: [`${at}/1.png`, `${at}/2.png`],
        backend: { filename: `${at}/1.png`, filenames: [`${at}/1.png`, `${at}/2.png`] },
      });
    const others = Array.from({ length: 40 }, (_, index) => video(`/srv/${index}.mp4`));
    await write(path, false, [pictures("/srv/walk"), ...others]);
    equal(await translatePaths(path, (text) => text.replace(/^\/srv/, "/m")), 0);
    deepEqual((await read(path)).videos, [
      pictures("/m/walk"),
      ...others.map((text) => text.replaceAll("/srv/", "/m/")),
    ]);
  }));

Deno.test("paths in a file that is linked to from the results are not touched", () =>
  withFolder(async (folder) => {
    const path = join(folder, "predictions.slp");
    const other = join(folder, "other.slp");
    await write(other, true);
    const before = await Deno.readFile(other);
    const file = new File(path, "w");
    file.create_external_link(other, "videos_json", "videos_json");
    file.close();
    await rejects(translatePaths(path, toHome("/x")), /a link to another/);
    deepEqual(await Deno.readFile(other), before);
  }));
