/** Tests that a keeper distinguishes changed inputs from temporarily unreachable ones. */

import { equal, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import { instant } from "../../lib/base/time.ts";
import { MountTable } from "../../lib/files/mounts/mount_table.ts";
import { digestFile } from "../../lib/files/transfer/file_digest.ts";
import {
  ChangedInput,
  InputCheck,
  MISSING_FOLDER_MS,
  UnreachableInput,
} from "../../lib/keeper/input_check.ts";
import { type CopyInfo, JobCopy } from "../../lib/keeper/job_copy.ts";
import { HangGuard, UnresponsiveDisk } from "../../lib/os/disk/hang_guard.ts";
import { withFolder } from "../support/condition.ts";

/** A share with two days of videos, and a copy that reads one video from it. */
async function scene(folder: string, keeper: "worker" | "laptop") {
  const share = join(folder, "share");
  const video = join(share, "day1", "a.mp4");
  for (const path of [video, join(share, "day1", "b.mp4"), join(share, "day2", "c.mp4")]) {
    await Deno.mkdir(join(path, ".."), { recursive: true });
    await Deno.writeTextFile(path, "frames");
  }
  const shared = { mount: "lab", path: "day1/a.mp4" };
  const info = {
    inputs: { files: [{ path: "a.mp4", shared, ...await digestFile(video) }] },
    ...(keeper === "laptop" && { local_paths: [video] }),
  };
  const copy = new JobCopy(join(folder, "copy"), info as unknown as CopyInfo);
  if (keeper === "worker") {
    await Deno.mkdir(copy.placeOf("inputs").folder, { recursive: true });
    await Deno.symlink(video, join(copy.placeOf("inputs").folder, "a.mp4"));
  }
  const mounts = await MountTable.open(keeper === "worker" ? [{ label: "lab", path: share }] : []);
  const clock = { ms: 0, now: () => instant(clock.ms) };
  const inputs = new InputCheck(mounts, clock);
  const check = (by: "size" | "content" = "size") =>
    inputs.require(copy, by, new AbortController().signal);
  return { share, video, clock, check };
}

for (const keeper of ["worker", "laptop"] as const) {
  // Symbolic links need a privilege on Windows, where workers copy instead.
  const ignore = keeper === "worker" && Deno.build.os === "windows";
  Deno.test(
    `a ${keeper} waits for a share however long it is away`,
    { ignore },
    () =>
      withFolder(async (folder) => {
        const { share, clock, check } = await scene(folder, keeper);
        await Deno.rename(share, `${share}.away`);
        await rejects(check(), UnreachableInput);
        await Deno.mkdir(share);
        clock.ms += 100 * MISSING_FOLDER_MS;
        await rejects(check(), UnreachableInput);
        await Deno.remove(share);
        await Deno.rename(`${share}.away`, share);
        await check("content");
      }),
  );

  Deno.test(
    `a ${keeper} gives up an input that was saved again or deleted`,
    { ignore },
    () =>
      withFolder(async (folder) => {
        const { video, check } = await scene(folder, keeper);
        await Deno.writeTextFile(video, "FRAMES");
        await check("size");
        await rejects(check("content"), ChangedInput);
        await Deno.writeTextFile(video, "more frames");
        await rejects(check(), ChangedInput);
        await Deno.remove(video);
        await rejects(check(), ChangedInput);
      }),
  );
}

Deno.test("a folder that stays missing from a working mount counts as deleted", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (folder) => {
    const { share, clock, check } = await scene(folder, "worker");
    await Deno.remove(join(share, "day1"), { recursive: true });
    await rejects(check(), UnreachableInput);
    clock.ms += MISSING_FOLDER_MS;
    await rejects(check(), ChangedInput);
  }));

Deno.test("a hung file system gets one call until it answers, and others are not affected", async () => {
  const guard = new HangGuard(5);
  const hung = Promise.withResolvers<string>();
  let calls = 0;
  const call = () => {
    calls++;
    return hung.promise;
  };
  await rejects(guard.run("nfs", call), UnresponsiveDisk);
  match(await guard.run("nfs", call).catch(String), /nfs is not responding/);
  equal(calls, 1);
  equal(await guard.run("local", () => Promise.resolve("fine")), "fine");
  hung.resolve("back");
  await new Promise((resolve) => setTimeout(resolve));
  equal(await guard.run("nfs", call), "back");
});
