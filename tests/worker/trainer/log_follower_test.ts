/** Tests following the training logs of several stages, across a worker restart. */

import { deepEqual, equal, match } from "node:assert/strict";
import { readSync } from "node:fs";
import { join } from "node:path";
import { LogFollower } from "../../../lib/worker/trainer/log_follower.ts";
import { openTrainerFile } from "../../../lib/worker/trainer/trainer_file.ts";
import { withFolder } from "../../support/condition.ts";

const HEAD = "epoch,train_loss,val_loss\n";

/** Builds a follower that records the training losses and errors it reports. */
function followed(logs: readonly (readonly string[])[], told = 0) {
  const losses: (number | null | undefined)[] = [];
  const complaints: string[] = [];
  const follower = new LogFollower(logs, {
    epoch: ({ trainLoss }) => losses.push(trainLoss),
    unreadable: (reason) => complaints.push(reason),
  }, told);
  return { follower, losses, complaints };
}

Deno.test("log follower: each stage's log is followed, and a restart resumes at the same row", () =>
  withFolder(async (folder) => {
    const paths = ["one.csv", "two.csv"].map((name) => join(folder, name));
    const [one = "", two = ""] = paths;
    const logs = paths.map((path) => [path]);
    const first = followed(logs);
    first.follower.read();
    await Deno.writeTextFile(one, `${HEAD}0,0.9,\n1,0.8,\n`);
    first.follower.read();
    deepEqual(first.losses, [0.9, 0.8]);
    // One stage's last row and the next stage's first row both arrive between two reads.
    await Deno.writeTextFile(one, "2,0.7,\n", { append: true });
    await Deno.writeTextFile(two, `${HEAD}0,0.6,\n`);
    first.follower.read();
    deepEqual(first.losses, [0.9, 0.8, 0.7, 0.6]);
    const { rows } = first.follower;
    first.follower.close();

    await Deno.writeTextFile(two, "1,0.5,\n2,0.4,", { append: true });
    const second = followed(logs, rows);
    second.follower.end();
    deepEqual(second.losses, [0.5, 0.4]);
    equal(second.follower.rows, 6);
    deepEqual([first.complaints, second.complaints], [[], []]);
  }));

Deno.test("log follower: the first existing candidate path of a log is followed", () =>
  withFolder(async (folder) => {
    const paths = ["one.csv", "two.csv"].map((name) => join(folder, name));
    for (const path of paths) await Deno.writeTextFile(path, `${HEAD}0,0.9,\n`);
    const { follower, losses } = followed([paths]);
    follower.end();
    deepEqual(losses, [0.9]);
  }));

Deno.test({
  name: "log follower: a link that a trainer has made is not followed out of its job",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const other = join(folder, "other");
      const own = join(folder, "own");
      await Deno.mkdir(other);
      await Deno.mkdir(own);
      const log = join(other, "training_log.csv");
      await Deno.writeTextFile(log, `${HEAD}0,0.9,\n`);
      await Deno.symlink(log, join(own, "training_log.csv"));
      await Deno.symlink(other, join(own, "fly"));
      const places = ["training_log.csv", "fly/training_log.csv"].map((name) => join(own, name));
      const { follower, losses, complaints } = followed(places.map((place) => [place]));
      follower.end();
      deepEqual(losses, []);
      deepEqual(
        complaints.map((complaint) => /is a symlink, not a regular file$/.test(complaint)),
        [true, true],
      );
    }),
});

Deno.test({
  name: "log follower: a pipe in place of a log does not block the worker",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const path = join(folder, "training_log.csv");
      equal((await new Deno.Command("mkfifo", { args: [path] }).output()).success, true);
      const { follower, losses, complaints } = followed([[path]]);
      follower.read();
      await Deno.remove(path);
      await Deno.writeTextFile(path, `${HEAD}0,0.9,\n`);
      follower.end();
      deepEqual([losses, complaints], [[0.9], []]);
    }),
});

Deno.test("log follower: reported rows are skipped, and the number of rows is limited", () =>
  withFolder(async (folder) => {
    const path = join(folder, "training_log.csv");
    const rows = Array.from({ length: 100_005 }, (_, epoch) => `${epoch},0.5\n`).join("");
    await Deno.writeTextFile(path, `epoch,train_loss\n${rows}`);
    const epochs: number[] = [];
    const complaints: string[] = [];
    const follower = new LogFollower([[path]], {
      epoch: ({ epoch }) => epochs.push(epoch),
      unreadable: (reason) => complaints.push(reason),
    }, 99_998);
    follower.read();
    follower.end();
    deepEqual(epochs, [99_998, 99_999]);
    equal(follower.rows, 100_000);
    deepEqual(complaints, [
      "The trainer's logs have more than 100000 rows; later rows are not shown",
    ]);
  }));

Deno.test("log follower: an oversized log is no longer followed", () =>
  withFolder(async (folder) => {
    const path = join(folder, "one.csv");
    await Deno.writeTextFile(path, `${HEAD}0,0.9,\n`);
    // A trainer can create such a sparse file instantly, without using disk space.
    await Deno.truncate(path, 2 ** 36);
    const { follower, losses, complaints } = followed([[path]]);
    follower.read();
    deepEqual(losses, [0.9]);
    match(complaints.at(-1) ?? "", /The log is larger than \d+ bytes/);
    follower.end();
  }));

/** Builds a follower whose descriptors go stale on request, as on NFS: only a new one works again. */
function followedOnShare(path: string) {
  const losses: (number | null)[] = [];
  const complaints: string[] = [];
  const share = { isStale: false, isDown: false };
  const open: typeof openTrainerFile = (path) => {
    share.isStale = share.isDown;
    return openTrainerFile(path);
  };
  const read = (file: number, into: Uint8Array, at: number) => {
    if (share.isStale) throw Object.assign(new Error("Stale file handle"), { code: "ESTALE" });
    return readSync(file, into, 0, into.length, at);
  };
  const follower = new LogFollower(
    [[path]],
    {
      epoch: ({ trainLoss }) => losses.push(trainLoss),
      unreadable: (reason) => complaints.push(reason),
    },
    0,
    { open, read },
  );
  return { follower, losses, complaints, share };
}

const AFTER_STALE_HANDLE: [string, string, number[]][] = [
  ["the same log is read on, also within a row", "0,0.9,\n1,0.8,\n2,0.7,\n", [0.9, 0.8, 0.7]],
  ["a new log is read from its start", "0,0.5,\n1,0.4,\n2,0.3,\n", [0.9, 0.5, 0.4, 0.3]],
];
for (const [what, rows, wanted] of AFTER_STALE_HANDLE) {
  Deno.test(`log follower: after a stale handle, ${what}`, () =>
    withFolder(async (folder) => {
      const path = join(folder, "log.csv");
      const { follower, losses, complaints, share } = followedOnShare(path);
      await Deno.writeTextFile(path, `${HEAD}0,0.9,\n${rows.startsWith("0,0.9") ? "1,0." : ""}`);
      follower.read();
      share.isStale = true;
      await Deno.writeTextFile(path, HEAD + rows);
      follower.end();
      deepEqual([losses, complaints], [wanted, []]);
    }));
}

Deno.test("log follower: a disk that fails to the end is reported once", () =>
  withFolder(async (folder) => {
    const path = join(folder, "log.csv");
    const { follower, complaints, share } = followedOnShare(path);
    await Deno.writeTextFile(path, `${HEAD}0,0.9,\n`);
    share.isDown = true;
    follower.read();
    deepEqual(complaints, []);
    follower.end();
    deepEqual(complaints, ["The trainer's log cannot be read: Stale file handle"]);
  }));
