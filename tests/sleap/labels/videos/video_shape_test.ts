/** Tests that a moved video is recognized only by the shape that sleap-io records for it. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { findLocalVideos } from "../../../../lib/sleap/labels/videos/local_videos.ts";
import { readShapes } from "../../../../lib/sleap/labels/videos/video_shape.ts";
import { fixture } from "../../../fixtures/fixture.ts";
import { withFolder } from "../../../support/condition.ts";

const RECORDED = z.record(z.string(), z.tuple([z.int(), z.int(), z.int()]))
  .parse(JSON.parse(Deno.readTextFileSync(fixture("videos/shapes.json"))));

Deno.test("a moved video fits its labels, but not those of a longer recording", () =>
  withFolder(async (folder) => {
    const labelsPath = join(folder, "labels.slp");
    await Deno.copyFile(fixture("predictions.slp"), labelsPath);
    const videos = [];
    for (const [name, [frames, height, width]] of Object.entries(RECORDED)) {
      for (const more of [0, 1]) {
        await Deno.copyFile(fixture(`videos/${name}`), join(folder, `${more}${name}`));
        const shape = { frames: frames + more, height, width };
        videos.push({
          files: [`D:/rig/${more}${name}`],
          labelsPath,
          scope: 0,
          isNeeded: true,
          shape,
        });
      }
    }
    deepEqual(
      (await findLocalVideos(videos, {})).flatMap(({ files, match }) => match ? files : []),
      Object.keys(RECORDED).map((name) => `D:/rig/0${name}`),
    );
  }));

Deno.test("the sound of a video with an index does not count as frames", async () => {
  deepEqual(await readShapes(fixture("videos/sound.mp4"), undefined), [
    { frames: 20, height: 16, width: 32 },
  ]);
});

Deno.test("a truncated file has no shape", () =>
  withFolder(async (folder) => {
    const path = join(folder, "damaged");
    for (const name of ["sound.mp4", "stack.tif", "big_stack.tif"]) {
      await Deno.writeFile(path, (await Deno.readFile(fixture(`videos/${name}`))).slice(0, 12));
      deepEqual(await readShapes(path, undefined), [], name);
    }
  }));

Deno.test("twenty overlapping calls each get the shape of their own file", async () => {
  const names = Object.keys(RECORDED).filter((name) => !name.endsWith(".tif"));
  const paths = Array.from(
    { length: 20 },
    (_, at) => fixture(`videos/${names[at % names.length]}`),
  );
  const shapes = await Promise.all(paths.map((path) => readShapes(path, undefined)));
  for (const [at, path] of paths.entries()) {
    deepEqual(shapes[at], await readShapes(path, undefined));
  }
});
