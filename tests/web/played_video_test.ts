/** Tests which video the dashboard serves for a task. */

import { deepEqual, match } from "node:assert/strict";
import { dirname, join } from "node:path";
import { fingerprintFile } from "../../lib/sleap/labels/fingerprint.ts";
import { playedVideo, type SubmittedFiles, withFrameCount } from "../../lib/web/played_video.ts";
import { fixture } from "../fixtures/fixture.ts";
import { withFolder } from "../support/condition.ts";

/** Writes files, and describes them as a submission does. */
async function recorded(...paths: string[]) {
  const files = [];
  for (const path of paths) {
    await Deno.mkdir(dirname(path), { recursive: true });
    await Deno.writeTextFile(path, path);
    const fingerprint = await fingerprintFile(path);
    files.push({ path, fingerprint, bytes: path.length, modified: null, sha256: null });
  }
  return { files };
}

async function submit(input: string, videos: string[] = []) {
  const inputs = await recorded(input);
  const found = await recorded(...videos);
  return {
    package: input,
    request_facts: { inputs, videos: found, models: { files: [] }, options: {} },
  };
}

async function problem(task: SubmittedFiles | undefined, named?: string): Promise<string> {
  const played = await playedVideo(task, named);
  return "problem" in played ? played.problem : `It plays ${played.path}`;
}

Deno.test("labels play the submitted video that their predictions name", () =>
  withFolder(async (folder) => {
    const at = (path: string) => join(folder, path);
    const videos = ["cage.mp4", "day2/cage.mp4", "moved/pair.mp4"].map(at);
    const task = await submit(at("project.slp"), videos);
    const table = [
      ["cage.mp4", "cage.mp4"],
      [at("day2/cage.mp4"), "day2/cage.mp4"],
    ] as const;
    for (const [named, path] of table) {
      deepEqual(await playedVideo(task, named), { path: at(path) });
    }
    match(await problem(task, "/archived/pair.mp4"), /not found on this computer/);
  }));

Deno.test("predictions cannot make the dashboard serve a file that was not submitted", () =>
  withFolder(async (folder) => {
    const at = (path: string) => join(folder, path);
    await recorded(at("private.mp4"));
    const labels = await submit(at("project.slp"), [at("day1/cage.mp4")]);
    for (const named of ["private.mp4", at("private.mp4"), "/mount/cage.mp4"]) {
      match(await problem(labels, named), /not found on this computer/);
    }
    match(await problem({ package: at("project.slp") }, "private.mp4"), /not found/);
    match(await problem(undefined, at("private.mp4")), /not on the computer/);
    deepEqual(await playedVideo(await submit(at("a.mp4")), "private.mp4"), { path: at("a.mp4") });
    await Deno.copyFile(at("private.mp4"), at("day1/cage.mp4"));
    match(await problem(labels, "day1/cage.mp4"), /is not the video that was submitted/);
  }));

Deno.test("the player says why it has no picture", () =>
  withFolder(async (folder) => {
    const at = (path: string) => join(folder, path);
    const labels = await submit(at("project.slp"), [at("old.avi"), at("gone.mp4")]);
    await Deno.remove(at("gone.mp4"));
    match(await problem(labels, "old.avi"), /cannot play \.avi files/);
    match(await problem(labels, "gone.mp4"), /no longer at/);
    match(await problem(labels), /embedded/);
    match(await problem(labels, "project.pkg.slp"), /embedded/);
    match(await problem(await submit(at("a.seq")), "gone.mp4"), /cannot play \.seq files/);
  }));

Deno.test("a video with dropped frames is shown only for predictions that have counted them", async () => {
  const even = { path: fixture("flies.mp4") };
  deepEqual(await withFrameCount(even, { isCounted: false }), { ...even, frames: 8 });
  const uneven = { path: fixture("dropped.mp4") };
  deepEqual(await withFrameCount(uneven, { isCounted: true }), { ...uneven, frames: 100 });
  match(JSON.stringify(await withFrameCount(uneven, { isCounted: false })), /has dropped frames/);
});

Deno.test({
  name: "a linked video plays while it leads to the submitted content",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const at = (path: string) => join(folder, path);
      const task = await submit(at("cage.mp4"));
      await Deno.rename(at("cage.mp4"), at("stored"));
      await Deno.symlink(at("stored"), at("cage.mp4"));
      deepEqual(await playedVideo(task, undefined), { path: at("cage.mp4") });
      await Deno.writeTextFile(at("stored"), "private");
      match(await problem(task), /is not the video that was submitted/);
    }),
});
