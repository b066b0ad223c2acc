/** Tests that no kind of download goes below the mount point of a disk that was unmounted. */

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { VideoFolder } from "../../../lib/client/follow/video_folder.ts";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { type FolderMark, markFolder } from "../../../lib/os/mount_point.ts";
import { ResultFolder } from "../../../lib/results/result_folder.ts";
import { INFO } from "../../keeper/core/tasks.ts";
import { needsRoot } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { mount, unmount } from "../../support/small_disk.ts";

const REFUSAL = { kind: "no_place", message: /Mount it.*`sleap-rtc results job-\w+`/ };

const DESTINATIONS: Record<string, (mark: FolderMark) => ResultFolder> = {
  "a job's own folder": (mark) =>
    new ResultFolder(join(mark.path, "run"), INFO.id, undefined, mark),
  "a project": (mark) => new ResultFolder(mark.path, INFO.id, [{ from: "", to: "a." }], mark),
  "a batch's video": (mark) => new VideoFolder(new VideoPlace(join(mark.path, "a")), INFO.id, mark),
};

/** Downloads one file. Like a transfer, it creates whichever folders are missing. */
async function download(folder: ResultFolder, meanwhile = () => {}): Promise<void> {
  await using lock = await folder.tryLock();
  ok(lock);
  meanwhile();
  mkdirSync(folder.files, { recursive: true });
  writeFileSync(join(folder.files, "predictions.slp"), "points");
  const results = await describeFolder(folder.files);
  const [staged] = folder.arranged(results).files;
  renameSync(join(folder.files, "predictions.slp"), join(folder.files, staged?.path ?? ""));
  await folder.complete(results);
  await folder.finish();
}

function predictionsIn(folder: string): number {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".slp")).length;
}

for (const [name, destination] of Object.entries(DESTINATIONS)) {
  for (const below of [".", "lab/results"]) {
    // Windows cannot rename a folder with an open file.
    Deno.test(`${name} at ${below} of a share waits until that is back`, {
      ignore: Deno.build.os === "windows",
    }, () =>
      withFolder(async (folder) => {
        const share = join(folder, "nas");
        const away = join(folder, "away");
        mkdirSync(join(share, below), { recursive: true });
        const mark = await markFolder(join(share, below));
        // A file system may date folders only to the nearest clock tick.
        await setTimeout(20);
        const leave = () => {
          renameSync(share, away);
          mkdirSync(share);
        };
        const comeBack = () => {
          equal(predictionsIn(share), 0);
          rmSync(share, { recursive: true });
          renameSync(away, share);
        };
        leave();
        await rejects(download(destination(mark)), REFUSAL);
        deepEqual(readdirSync(share), []);
        comeBack();
        await rejects(download(destination(mark), leave), REFUSAL);
        await rejects(download(destination(mark)), REFUSAL);
        comeBack();
        await download(destination(mark));
        equal(predictionsIn(share), 1);
      }));
  }

  Deno.test(`${name} is created again if it was deleted from a disk that is there`, () =>
    withFolder(async (folder) => {
      mkdirSync(join(folder, "videos"));
      await download(destination({ ...await markFolder(folder), path: join(folder, "results") }));
      equal(predictionsIn(folder), 1);
    }));
}

Deno.test(
  needsRoot("stray files do not make a mount point pass for its disk"),
  () =>
    withFolder(async (share) => {
      const output = join(share, "results");
      const plugIn = () => {
        mount(share, "1m");
        mkdirSync(output);
        return { [Symbol.asyncDispose]: () => unmount(share) };
      };
      mkdirSync(output);
      writeFileSync(join(output, "stray.txt"), "");
      let mark: FolderMark;
      {
        await using _disk = plugIn();
        mark = await markFolder(output);
      }
      for (const destination of Object.values(DESTINATIONS)) {
        await rejects(download(destination(mark)), REFUSAL);
        // Mounting it again gives the disk another device number, and the folder another inode.
        await using _disk = plugIn();
        writeFileSync(join(output, "notes.txt"), "");
        await download(destination(mark));
        equal(predictionsIn(share), 1);
      }
    }),
);
