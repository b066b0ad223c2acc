/** Tests which videos a training sends, and whether as files, as packed frames or from a mount. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { type TrainingOptions } from "../../lib/planning/training_inputs.ts";
import { prepareTraining } from "../../lib/planning/training_request.ts";
import { deliverVideos, type DeliveryOptions } from "../../lib/planning/video_delivery.ts";
import { withFolder } from "../support/condition.ts";
import { writeOutsideLabels } from "../support/outside_labels.ts";
import { configOf, isUsageError, TRAINING } from "./request_scene.ts";

/** Stand-ins for Python. The first writes the kind of frames and the relinked labels as a package. */
const PACKS = '{ echo "$5"; cat "$3"; } >"$4"';
const INEXACT = "echo 'frame 0 of v.h5: its pixels would change' >&2; exit 4";
const LACKS_SLEAP_IO = "exit 3";

class Project {
  readonly stack = new AsyncDisposableStack();
  constructor(readonly folder: string) {}

  /** Writes labels, and beside them their videos of `bytes` each. */
  async labels(
    name: string,
    videos: (string | string[])[],
    bytes = 8_000,
    frame = 0,
  ): Promise<string> {
    const path = join(this.folder, name);
    await Deno.mkdir(dirname(path), { recursive: true });
    await writeOutsideLabels(path, videos, frame);
    for (const video of videos.flat()) {
      using file = Deno.createSync(join(dirname(path), video));
      file.writeSync(new TextEncoder().encode(join(dirname(path), video)));
      file.truncateSync(bytes);
    }
    return path;
  }

  async config(data: string): Promise<string[]> {
    const path = join(this.folder, "config.yaml");
    await Deno.writeTextFile(path, configOf("centroid").replace("{}", `{ ${data} }`));
    return [path];
  }

  async deliver(
    flags: Partial<TrainingOptions>,
    python = "exit 9",
    room: Partial<DeliveryOptions> = {},
  ) {
    await Deno.writeTextFile(join(this.folder, "python"), `#!/bin/sh\n${python}\n`, {
      mode: 0o755,
    });
    const told: string[] = [];
    const prepared = this.stack.use(await prepareTraining({ ...TRAINING, ...flags }));
    const job = this.stack.use(
      await deliverVideos(prepared, {
        support: "uploads",
        ask: () => Promise.reject(new Error("No worker has mounts")),
        env: (name) => name === "PATH" ? this.folder : undefined,
        signal: new AbortController().signal,
        tell: (sentence) => told.push(sentence),
        isDryRun: false,
        ...room,
      }),
    );
    const uploads = job.others.filter(({ path }) => path.startsWith("videos"))
      .map(({ local }) => relative(this.folder, local));
    return { ...job, uploads, told: told.join("\n") };
  }
}

function test(what: string, body: (project: Project) => Promise<void>): void {
  Deno.test({
    name: `video delivery: ${what}`,
    ignore: Deno.build.os === "windows",
    fn: () =>
      withFolder(async (folder) => {
        const project = new Project(folder);
        await using _stack = project.stack;
        await body(project);
      }),
  });
}

test("small videos are uploaded once, and only named", async (project) => {
  const file = await project.labels("train.slp", ["v.mp4"]);
  const valLabels = [await project.labels("val.slp", ["v.mp4"], 8_000, 1)];
  const { spec, uploads, told } = await project.deliver({ file, valLabels });
  deepEqual([spec.videos, spec.video_sources, uploads], [["v.mp4"], undefined, ["v.mp4"]]);
  equal(told, "Uploading 1 video (8.0 kB)");
});

test("a dry run says what it would upload", async (project) => {
  const file = await project.labels("train.slp", ["v.mp4"]);
  const { told } = await project.deliver({ file }, undefined, { isDryRun: true });
  equal(told, "Would upload 1 video (8.0 kB)");
});

test("videos with the same name stay distinct", async (project) => {
  const file = await project.labels("monday/labels.slp", ["v.mp4"]);
  const moreFiles = [await project.labels("tuesday/labels.slp", ["v.mp4"])];
  const { spec, uploads } = await project.deliver({ file, moreFiles });
  deepEqual(uploads, ["monday/v.mp4", "tuesday/v.mp4"]);
  deepEqual(spec.video_sources?.map(({ folder }) => folder), ["videos", "videos-2"]);
});

test("only the videos that a mount lacks are uploaded", async (project) => {
  const file = await project.labels("labels.slp", ["a.mp4", "b.mp4"]);
  for (const missing of [[], ["b.mp4"]]) {
    const ask = () =>
      Promise.resolve({
        isAccepted: missing.length === 0,
        missing: missing.map((path) => ({ path, candidates: [] })),
      });
    const { spec, uploads } = await project.deliver({ file }, PACKS, { support: "mounts", ask });
    deepEqual(uploads, missing);
    equal(spec.video_sources?.[0]?.content?.bytes, 8_000);
  }
});

test("a worker's guess for a video that this computer lacks needs the user", async (project) => {
  const file = await project.labels("labels.slp", ["a.mp4", "b.mp4"]);
  await Deno.remove(join(project.folder, "b.mp4"));
  const map = { from: "b.mp4", to: "lab:b.mp4" };
  const missing = [{ path: "a.mp4", candidates: [] }, { path: "b.mp4", candidates: [map.to], map }];
  const ask = () => Promise.resolve({ isAccepted: false, missing });
  await rejects(project.deliver({ file }, PACKS, { support: "mounts", ask }), { maps: [map] });
});

test("large videos are packed into temporary packages, for every labels file", async (project) => {
  const file = await project.labels("labels.slp", ["v.mp4"], 40e6);
  await project.labels("new.slp", ["unseen.mp4"]);
  const configs = await project.config("test_file_path: new.slp");
  const moreFiles = [await project.labels("more/labels.slp", ["v.mp4"])];
  const valLabels = [await project.labels("val/labels.slp", ["v.mp4"])];
  const job = await project.deliver({ file, moreFiles, valLabels, configs }, PACKS);
  const { spec, packagePath, others, uploads } = job;
  deepEqual([spec.package, spec["more_packages"], spec["val_packages"], uploads], [
    "labels.pkg.slp",
    ["more/1/labels.pkg.slp"],
    ["validation/1/labels.pkg.slp"],
    [],
  ]);
  match(JSON.stringify(spec["config_files"]), /new\.pkg\.slp/);
  match(await Deno.readTextFile(packagePath), RegExp(`^user\n.*"${project.folder}/v.mp4"`, "s"));
  match(await Deno.readTextFile(others.at(-1)?.local ?? ""), /^all\n.*\/unseen\.mp4"/s);
  await project.stack.disposeAsync();
  equal(existsSync(packagePath), false);
});

test("predicted frames are packed if the job reads them", async (project) => {
  const file = await project.labels("labels.slp", ["v.mp4"], 40e6);
  const configs = await project.config("user_instances_only: false");
  for (const flags of [{ configs }, { predict: true }]) {
    const { packagePath } = await project.deliver({ file, ...flags }, PACKS);
    match(await Deno.readTextFile(packagePath), /^all\n/);
  }
});

test("videos are uploaded if a package is larger or cannot be made", async (project) => {
  const cases: [number, string, RegExp][] = [
    [21e6, 'head -c 22000000 /dev/zero >"$4"', /^Packing.*\nUploading 1 video/],
    [21e6, LACKS_SLEAP_IO, /^Packing.*\nUploading 1 video/],
    [
      21e6,
      "echo 'OSError: no moov atom' >&2; exit 1",
      /could not pack the frames: OSError: no moov/,
    ],
    [21e6, INEXACT, /\nCannot pack frame 0 of v\.h5: its pixels would change\nUploading 1 video/],
    [2e9, LACKS_SLEAP_IO, /install SLEAP here/],
  ];
  for (const [bytes, python, wanted] of cases) {
    const file = await project.labels("labels.slp", ["v.mp4"], bytes);
    const { uploads, told } = await project.deliver({ file }, python);
    deepEqual(uploads, ["v.mp4"]);
    match(told, wanted);
  }
});

test("more images than one request can list must be packed", async (project) => {
  const images = Array.from({ length: 4_001 }, (_, index) => `${index}.png`);
  const file = await project.labels("labels.slp", [images], 0);
  await rejects(
    project.deliver({ file }, LACKS_SLEAP_IO),
    isUsageError(3, /consist of 4001 files/),
  );
  await rejects(project.deliver({ file }, INEXACT), isUsageError(3, /4000\. Put them on a worker/));
  equal((await project.deliver({ file }, PACKS)).spec.package, "labels.pkg.slp");
});
