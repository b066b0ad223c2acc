/** Tests that a file which may be another recording is refused, and that the offered maps accept it. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { dirname, join, relative } from "node:path";
import { withAcceptedVideos } from "../../lib/cli/job/video_question.ts";
import { mapsOf } from "../../lib/cli/option/mount_option.ts";
import { prepareTracking, requireConfirmedBatch } from "../../lib/planning/tracking_request.ts";
import { prepareTraining } from "../../lib/planning/training_request.ts";
import { UnconfirmedVideos } from "../../lib/planning/unconfirmed_videos.ts";
import type { PathMap } from "../../lib/protocol/job/mount.ts";
import { shellWords } from "../../lib/sleap/runner/exported_prediction.ts";
import { makeZip } from "../sleap/labels/archive/zip_maker.ts";
import { withFolder } from "../support/condition.ts";
import { writeOutsideLabels } from "../support/outside_labels.ts";
import { configOf, isUsageError, TRACKING, TRAINING } from "./request_scene.ts";

type Stored = string | string[];

/** Writes labels and files. The content of each file is its path. */
async function layOut(folder: string, labels: Record<string, Stored[]>, files: readonly string[]) {
  for (const [frame, path] of [...Object.keys(labels), ...files].entries()) {
    await Deno.mkdir(dirname(join(folder, path)), { recursive: true });
    if (labels[path] === undefined) await Deno.writeTextFile(join(folder, path), path);
    else await writeOutsideLabels(join(folder, path), labels[path], frame);
  }
  const config = join(folder, "centroid.yaml");
  await Deno.writeTextFile(config, configOf("centroid"));
  const [file = "", ...moreFiles] = Object.keys(labels).map((path) => join(folder, path));
  return { ...TRAINING, file, moreFiles, configs: [config] };
}

/** Returns the maps at the end of a refusal, as a shell and then the command read them. */
async function offeredMaps(planning: Promise<unknown>): Promise<PathMap[]> {
  const error = await planning.catch((error: unknown) => error);
  ok(error instanceof UnconfirmedVideos, String(error));
  const words = shellWords(error.message.slice(error.message.indexOf("--map")));
  return mapsOf(words.filter((word) => word !== "--map"));
}

const days = Array.from({ length: 40 }, (_, day) => `day${day}`);
/** The paths in `p/labels.slp`, the file of each, and the fewest maps that accept them. */
const guessed: [what: string, stored: Stored[], files: string[], maps?: number][] = [
  ["another folder", ["session2/cam1/video.mp4"], ["p/videos/video.mp4"], 1],
  ["quotes and backslashes", ["D:\\Ann's $rig\\a b.mp4"], ["p/videos/a b.mp4"], 1],
  ["an equals sign", ["/rig/rat=12/v.mp4"], ["p/rat=12/v.mp4"]],
  ["images", [["/old/a/1.png", "/old/b/2.png"]], ["p/a/1.png", "p/b/2.png"], 1],
  ["many folders", days.map((day) => `/old/${day}/v.mp4`), days.map((day) => `p/${day}/v.mp4`), 1],
  [
    "more maps than a job carries",
    days.map((day) => `/old/${day}/${day}.mp4`),
    days.map((day) => `p/videos/${day}.mp4`),
    40,
  ],
  [
    "a neighbour that is next to the labels",
    ["/old/a.mp4", "/old/b.mp4", "/old/c.mp4"],
    ["p/videos/a.mp4", "p/videos/b.mp4", "p/c.mp4"],
    2,
  ],
];
for (const [what, stored, files, fewest] of guessed) {
  Deno.test(`the offered maps accept a guess: ${what}`, () =>
    withFolder(async (folder) => {
      const flags = await layOut(folder, { "p/labels.slp": stored }, files);
      const maps = await offeredMaps(prepareTraining(flags));
      if (fewest !== undefined) equal(maps.length, fewest);
      await using job = await prepareTraining({ ...flags, maps });
      deepEqual(job.sources, files.map((file) => join(folder, file)));
    }));
}

Deno.test("tracking without a model records the video that it finds, and uploads none", () =>
  withFolder(async (folder) => {
    const { file } = await layOut(folder, { "poses.slp": ["here.mp4", "gone.mp4"] }, ["here.mp4"]);
    await using job = await prepareTracking({ ...TRACKING, file, options: { tracking: true } });
    deepEqual(job.sources, [join(folder, "here.mp4")]);
    deepEqual(job.videos?.map(({ isNeeded }) => isNeeded), [false, false]);
  }));

Deno.test("a guess in an archive is accepted under the archive's name", () =>
  withFolder(async (folder) => {
    const flags = await layOut(folder, { "labels.slp": ["/rig/s2/v.mp4"] }, []);
    const file = join(folder, "job.zip");
    const entries = [
      { name: "labels.slp", data: await Deno.readFile(flags.file) },
      { name: "s3/v.mp4", data: new TextEncoder().encode("frames") },
    ];
    await Deno.writeFile(file, makeZip({ entries }));
    const maps = await offeredMaps(prepareTraining({ ...flags, file }));
    deepEqual(maps, [{ from: "/rig/s2/v.mp4", to: join(file, "s3", "v.mp4") }]);
    await using job = await prepareTraining({ ...flags, file, maps });
    const sources = job.sources?.map((path) => relative(job.unpacked?.folder ?? "", path));
    deepEqual(sources, [join("s3", "v.mp4")]);
  }));

Deno.test("no map is offered that would give other labels the wrong recording", () =>
  withFolder(async (folder) => {
    const labels = { "mon/labels.slp": ["v.mp4"], "tue/labels.slp": ["v.mp4"] };
    const flags = await layOut(folder, labels, ["mon/videos/v.mp4", "tue/v.mp4"]);
    const refusal = isUsageError(3, /mon.videos.v\.mp4 may be another recording.* No --map can/);
    await rejects(prepareTraining(flags), refusal);
    const tracking = { ...TRACKING, models: ["model"] };
    await rejects(
      requireConfirmedBatch(tracking, [flags.file, ...flags.moreFiles]),
      /No --map can/,
    );
  }));

Deno.test("a batch is refused once for all its labels, unless it reads no frames", () =>
  withFolder(async (folder) => {
    const labels = { "p/a.slp": ["/old/a.mp4"], "p/b.slp": ["/old/b.mp4"] };
    const flags = await layOut(folder, labels, ["p/videos/a.mp4", "p/videos/b.mp4", "damaged.slp"]);
    const files = [flags.file, join(folder, "damaged.slp"), ...flags.moreFiles];
    const tracking = { ...TRACKING, models: ["model"] };
    const maps = await offeredMaps(requireConfirmedBatch(tracking, files));
    deepEqual(maps, [{ from: "/old", to: join(folder, "p", "videos") }]);
    await requireConfirmedBatch({ ...tracking, maps }, files);
    await requireConfirmedBatch({ ...TRACKING, options: { tracking: true } }, files);
  }));

Deno.test("a terminal is asked once for all videos, and only a yes accepts them", () =>
  withFolder(async (folder) => {
    const labels = { "p/labels.slp": ["/one/a.mp4", "/two/b.mp4"] };
    const flags = await layOut(folder, labels, ["p/videos/a.mp4", "p/videos/b.mp4"]);
    const said: string[] = [];
    const run = (answer: string, { mayAsk = true, isErrTerminal = true } = {}) => {
      said.length = 0;
      const err = (line: string) => void said.push(line);
      const ask = (question: string) => Promise.resolve(err(question)).then(() => answer);
      const send = async (maps: readonly PathMap[]) => {
        await using job = await prepareTraining({ ...flags, maps });
        return job.sources?.length;
      };
      return withAcceptedVideos(send, { ask, err, isErrTerminal }, mayAsk);
    };
    equal(await run("y"), 2);
    match(said.join("\n"), /^2 videos are missing:\n.*a\.mp4\n.*b\.mp4\nAre they .*\[y\/N\] $/);
    await rejects(run(""), UnconfirmedVideos);
    for (const unattended of [{ mayAsk: false }, { isErrTerminal: false }]) {
      await rejects(run("y", unattended), UnconfirmedVideos);
      deepEqual(said, []);
    }
  }));
