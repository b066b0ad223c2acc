/** Tests that a job's results refer to its inputs by the owner's paths, not the worker's. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import { ForeignLabels } from "../../../lib/sleap/labels/foreign_labels.ts";
import { isLabels } from "../../../lib/sleap/labels/slp/signature.ts";
import { listVideos } from "../../../lib/sleap/labels/slp/video_list.ts";
import { uploadName } from "../../../lib/sleap/labels/transfer_name.ts";
import { rewriteResultPaths } from "../../../lib/worker/jobs/result_paths.ts";
import { videosSeenByTrainer, writeOutsideLabels } from "../../support/outside_labels.ts";
import { failWrites, QUOTA_ERROR } from "../../support/quota.ts";
import { type OwnersFile, type OwnersJob, withOwnersJob } from "./owner_job.ts";

interface Situation {
  readonly what: string;
  /** The job predicts on the first one. */
  readonly inputs: readonly OwnersFile[];
  /** Files that the worker has under its mount. */
  readonly mounted?: readonly string[];
  /** The video paths that the predictions must contain. */
  readonly named: readonly string[];
}

const labelsOf = (...videos: (string | string[])[]) => (path: string) =>
  writeOutsideLabels(path, videos);

const LONG = `/m/Ann’s disk/${"a folder within/".repeat(30)}`;
const situations: Situation[] = [
  {
    what: "a video",
    inputs: [{ path: "day 1.mp4", place: "/home/ann/day 1.mp4" }],
    named: ["/home/ann/day 1.mp4"],
  },
  {
    what: "a video with a long path",
    inputs: [{ path: "day 1.mp4", place: `${LONG}day 1.mp4` }],
    named: [`${LONG}day 1.mp4`],
  },
  {
    what: "labels whose video has moved and was uploaded",
    inputs: [
      { path: "fly.slp", place: "C:/flies/fly.slp", write: labelsOf("D:\\old\\videos\\a.mp4") },
      { path: uploadName("D:\\old\\videos\\a.mp4"), place: "C:/flies/videos/a.mp4" },
    ],
    named: ["C:/flies/videos/a.mp4"],
  },
  {
    what: "labels on Windows whose videos are on a share of the worker",
    inputs: [{
      path: "fly.slp",
      place: "C:/fly.slp",
      write: labelsOf("Z:\\lab\\flies\\a.mp4", "Z:\\lab\\flies\\b.mp4"),
    }],
    mounted: ["flies/a.mp4", "flies/b.mp4"],
    named: ["Z:\\lab\\flies\\a.mp4", "Z:\\lab\\flies\\b.mp4"],
  },
  {
    what: "labels of a video with a long path",
    inputs: [{ path: "fly.slp", place: `${LONG}fly.slp`, write: labelsOf(`${LONG}flies/a.mp4`) }],
    mounted: [`${LONG.slice("/m/".length)}flies/a.mp4`],
    named: [`${LONG}flies/a.mp4`],
  },
  {
    what: "a sequence of pictures",
    inputs: [{
      path: "fly.slp",
      place: "/home/ann/fly.slp",
      write: labelsOf(["/m/walk/9.png", "/m/walk/10.png"]),
    }],
    mounted: ["walk/9.png", "walk/10.png"],
    named: ["/m/walk/9.png", "/m/walk/10.png"],
  },
];

/**
 * Imitates a trainer: writes predictions, a configuration and a checkpoint, all with worker paths.
 */
async function predict({ data, folder }: OwnersJob): Promise<void> {
  const files = await isLabels(data)
    ? (await videosSeenByTrainer(data)).map((files) =>
      files.length > 1 ? [...files] : files[0] ?? ""
    )
    : [data];
  await writeOutsideLabels(join(folder.output, "predictions.slp"), files);
  const config =
    `# made by hand\ndata_config:\n  train_labels_path:\n    - ${data}\n  scale: 1.0\n`;
  await Deno.writeTextFile(join(folder.output, "training_config.yaml"), config);
  await Deno.writeTextFile(join(folder.output, "weights.ckpt"), folder.path);
}

for (const { what, inputs, mounted = [], named } of situations) {
  Deno.test({
    name: `results use the owner's paths for ${what}`,
    ignore: Deno.build.os === "windows",
    fn: () =>
      withOwnersJob(inputs, mounted, async (job) => {
        const { folder } = job;
        await predict(job);

        await using reader = new ForeignLabels();
        deepEqual(await rewriteResultPaths(folder, reader), []);

        const videos = await listVideos(join(folder.output, "predictions.slp"));
        deepEqual(videos.flatMap((video) => video.files), named);
        const config = await Deno.readTextFile(join(folder.output, "training_config.yaml"));
        const place = inputs[0]?.place ?? "";
        equal(config.includes(place) && !config.includes(folder.path), true, config);
        equal(config.includes("# made by hand") && config.includes("scale: 1.0"), true, config);
        equal(await Deno.readTextFile(join(folder.output, "weights.ckpt")), folder.path);
      }),
  });
}

Deno.test("a configuration stays whole if a quota prevents its rewriting", () =>
  withOwnersJob([{ path: "a.mp4", place: "/home/ann/a.mp4" }], [], async (job) => {
    await predict(job);
    const path = join(job.folder.output, "training_config.yaml");
    const before = await Deno.readTextFile(path);
    await using reader = new ForeignLabels();
    using _quota = failWrites();
    await rejects(rewriteResultPaths(job.folder, reader), QUOTA_ERROR);
    equal(await Deno.readTextFile(path), before);
  }));
