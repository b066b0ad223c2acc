/** Sends files to disks that are too small, or that fill up during the transfer. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { BLOCK_BYTES } from "../../../../lib/files/core/block.ts";
import { digestFile } from "../../../../lib/files/transfer/file_digest.ts";
import { needsRoot } from "../../../requirements.ts";
import { withFolder } from "../../../support/condition.ts";
import { mount, unmount } from "../../../support/small_disk.ts";
import { HANG_MS } from "../harness/condition.ts";
import { appendNoise, copyTrainer, copyTraining, noisyPackage } from "../harness/copy_trainer.ts";
import { endsWith, onStage } from "../harness/stage.ts";
import { TransferLab } from "../harness/transfer/transfer_lab.ts";

/** The disk holds this file with little to spare. */
const FILE_BYTES = 3 * BLOCK_BYTES;
const DISK = "13m";
const FILLER_BYTES = 4 * 1024 * 1024;

async function mountDisk(folder: string, size: string): Promise<AsyncDisposable> {
  await Deno.mkdir(folder, { recursive: true });
  mount(folder, size);
  return { [Symbol.asyncDispose]: () => unmount(folder) };
}

Deno.test(
  needsRoot("jobs: a worker without disk space refuses a job before the upload"),
  () =>
    onStage("auto", async (stage) => {
      const { folder } = stage;
      stage.cleanup.use(await mountDisk(join(folder, "home", "workers"), "1m"));
      await stage.worker("gpu", await copyTrainer(folder));
      const file = join(folder, "animal.pkg.slp");
      await noisyPackage(file, 3_000_000);
      const client = stage.train(file, await copyTraining(folder));
      await endsWith(client, 6, HANG_MS);
      match(
        String(client.lines.at(-1)?.["message"]),
        /Not enough disk space on the worker: 3\.0 MB .*, \d+(\.\d+)? MB free; run/,
      );
      deepEqual(
        client.lines.filter(({ event, bytes }) => event === "uploaded" && Number(bytes) > 0),
        [],
      );
    }),
);

Deno.test(
  needsRoot("jobs: a transfer to a disk that fills up resumes once there is space"),
  () =>
    withFolder(async (folder) => {
      const sent = join(folder, "from", "file.bin");
      const to = join(folder, "to");
      await Deno.mkdir(join(folder, "from"));
      await appendNoise(sent, FILE_BYTES);
      await using _disk = await mountDisk(to, DISK);
      await using lab = new TransferLab(folder);
      await lab.start("sender", "auto");
      await lab.start("receiver", "auto");
      await lab.of("receiver").say(JSON.stringify({ word: "fill", bytes: FILLER_BYTES }));
      const link = await lab.meet({ word: "meet" });
      const full = await lab.ended("receiver", link, HANG_MS);
      equal(full["event"], "failed", "The file arrived before the disk was full");
      match(String(full["reason"]), /The disk for .*parts is full \(.* free\); free some space/);
      match(
        String((await lab.ended("sender", link, HANG_MS))["reason"]),
        /The disk for .* is full/,
      );

      await Deno.remove(join(to, "filler"));
      const end = await lab.ended("receiver", await lab.meet({ word: "meet" }), HANG_MS);
      equal(end["event"], "done", String(end["reason"]));
      const kept = FILE_BYTES - Number(end["arrived"]);
      ok(kept >= BLOCK_BYTES, `Only ${kept} bytes were kept`);
      deepEqual(await digestFile(join(to, "files", "file.bin")), await digestFile(sent));
    }),
);
