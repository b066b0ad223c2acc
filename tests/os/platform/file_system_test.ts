/** Tests file systems without locks or links, and files that a virus scanner holds open. */

import { deepEqual, equal, match, ok, rejects, throws } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Log } from "../../../lib/base/log.ts";
import { inviteReaders } from "../../../lib/cli/room/invite_file.ts";
import { FileDestination } from "../../../lib/files/transfer/file_destination.ts";
import { sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import { createWhole } from "../../../lib/os/disk/whole_file.ts";
import { removeTemporary } from "../../../lib/os/file_removal.ts";
import { namesIn } from "../../../lib/os/folder_content.ts";
import { lockFile, type LockOptions, tryLockFile } from "../../../lib/os/platform/file_lock.ts";
import { flushFile, flushFileSync } from "../../../lib/os/platform/flushing.ts";
import { type LinkCalls, trySymlink } from "../../../lib/os/platform/links.ts";
import { PLATFORMS } from "../../../lib/os/platform/platform.ts";
import { removePath } from "../../../lib/os/platform/removing.ts";
import { renamePath } from "../../../lib/os/platform/renaming.ts";
import { failFlushes, QUOTA_ERROR } from "../../support/quota.ts";

function test(name: string, body: (folder: string) => Promise<void>): void {
  Deno.test(name, async () => {
    const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-platform-" });
    try {
      await body(folder);
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  });
}

const failWith = (number: number) => () => Promise.reject(new Error(`No (os error ${number})`));

function failingLocks(os: keyof typeof PLATFORMS, number: number, folder = ""): LockOptions {
  const fail = failWith(number);
  return {
    platform: PLATFORMS[os],
    open: async (path, options) =>
      Object.assign(
        await Deno.open(path, options),
        path.startsWith(folder) && { lock: fail, tryLock: fail },
      ),
  };
}

for (
  const [os, number] of [["linux", 38], ["linux", 524], ["darwin", 45], ["windows", 50]] as const
) {
  test(`locks: they still exclude each other after error ${number} on ${os}`, async (folder) => {
    const options = failingLocks(os, number, folder);
    const path = join(folder, "lock");
    {
      using first = await lockFile(path, options);
      equal(first.isLocal, true);
      equal(await tryLockFile(`${folder}/./lock`, options), undefined);
      using other = await tryLockFile(join(folder, "other"), options);
      ok(other);
    }
    using one = await tryLockFile(path, { ...options, isShared: true });
    using two = await tryLockFile(path, { ...options, isShared: true });
    ok(one && two);
    equal(await tryLockFile(path, options), undefined);
  });
}

test("locks: if no file can be locked, a required lock names the file and the remedy", async (folder) => {
  const path = join(folder, "worker.lock");
  const options = failingLocks("linux", 38);
  await rejects(tryLockFile(path, options), /worker\.lock.*no locks.*SLEAP_RTC_HOME/);
  using optional = await tryLockFile(path, { ...options, isOptional: true });
  ok(optional);
});

test("locks: a disk error is not mistaken for missing locks", async (folder) => {
  await rejects(tryLockFile(join(folder, "lock"), failingLocks("linux", 5)), /os error 5/);
});

const NO_LINKS: Record<string, LinkCalls> = {
  "refuses links": { link: failWith(1), symlink: failWith(1314) },
  "pretends to make links": { link: failWith(1), symlink: () => Promise.resolve() },
};

for (const [behavior, links] of Object.entries(NO_LINKS)) {
  test(`links: a mounted input is copied if the system ${behavior}`, async (folder) => {
    const bytes = new TextEncoder().encode("labels");
    const mounted = join(folder, "mounted.slp");
    await Deno.writeFile(mounted, bytes);
    const entry = { path: "a.slp", bytes: bytes.length, sha256: sha256OfBytes(bytes) };
    const destination = new FileDestination({
      folder: join(folder, "inputs"),
      partsFolder: join(folder, "parts"),
      locate: () => Promise.resolve(mounted),
      links,
    });
    destination.prepare();
    // A copy needs disk space, which is checked between these two calls.
    equal(await destination.find(entry, () => {}), false);
    equal(await destination.copyLocal(entry, () => {}), true);
    equal(await Deno.readTextFile(join(folder, "inputs", "a.slp")), "labels");
  });
}

test("links: a link is made without touching its target, whose mount may be away", async (folder) => {
  const isMade = await trySymlink(join(folder, "away", "a.mp4"), join(folder, "a.mp4"));
  equal(isMade, (await namesIn(folder)).includes("a.mp4"));
});

for (const [how, links] of [["with", Deno], ["without", NO_LINKS["refuses links"]]] as const) {
  test(`links: ${how} hard links, concurrent creators of a file all read the same content`, async (folder) => {
    const path = join(folder, "identity.json");
    const texts = await Promise.all(["a", "b", "c"].map(async (text) => {
      await createWhole(path, text, links);
      return await Deno.readTextFile(path);
    }));
    equal(new Set(texts).size, 1);
    await createWhole(path, "later", links);
    equal(await Deno.readTextFile(path), texts[0]);
  });
}

/** A rename that fails `times` times, and the pauses that were made. */
function scanner(number: number, times: number) {
  const pauses: number[] = [];
  const pause = (ms: number) => Promise.resolve(void pauses.push(ms));
  const rename: typeof Deno.rename = (from, to) =>
    pauses.length < times ? failWith(number)() : Deno.rename(from, to);
  return { pauses, pause, rename };
}

test("renames: Windows waits until the file is free", async (folder) => {
  for (const number of [5, 32, 33]) {
    const from = join(folder, "new");
    const to = join(folder, `${number}`);
    await Deno.writeTextFile(from, "");
    await renamePath(from, to, PLATFORMS.windows, scanner(number, 10));
    deepEqual([existsSync(from), existsSync(to)], [false, true]);
  }
});

test("renames: the wait ends, and is skipped if it cannot help", async (folder) => {
  const to = join(folder, "to");
  for (
    const [os, number, target, seconds] of [
      ["windows", 32, to, 20],
      ["windows", 5, folder, 0],
      ["windows", 112, to, 0],
      ["linux", 5, to, 0],
    ] as const
  ) {
    const calls = scanner(number, Infinity);
    await rejects(renamePath("from", target, PLATFORMS[os], calls), /os error/);
    equal(Math.ceil(calls.pauses.reduce((sum, ms) => sum + ms, 0) / 1000), seconds);
  }
});

Deno.test("removals: Windows waits for a scanner, but not for ever or for other errors", async () => {
  for (
    const [os, number, recursive, times, seconds, isRemoved] of [
      ["windows", 32, false, 6, 1, true],
      ["windows", 145, true, 6, 1, true],
      ["windows", 5, false, Infinity, 5, false],
      ["windows", 145, false, 1, 0, false],
      ["linux", 5, true, 1, 0, false],
    ] as const
  ) {
    const { pauses, pause } = scanner(number, times);
    const remove = () => pauses.length < times ? failWith(number)() : Promise.resolve();
    const removal = removePath("file", { recursive }, { platform: PLATFORMS[os], remove, pause });
    await (isRemoved ? removal : rejects(removal, /os error/));
    equal(Math.ceil(pauses.reduce((sum, ms) => sum + ms, 0) / 1000), seconds);
  }
});

test("removals: a temporary folder that stays is only a warning", async (folder) => {
  const warnings: string[] = [];
  const log: Log = { write: (level, text) => warnings.push(`${level}: ${text}`) };
  await Deno.mkdir(join(folder, "a", "b"), { recursive: true });
  for (const name of ["a", "missing", "in\0valid"]) await removeTemporary(join(folder, name), log);
  ok(!existsSync(join(folder, "a")));
  equal(warnings.length, 1);
  match(warnings.join(), /^warning: Cannot remove .*valid: .* You can delete it\.$/);
});

Deno.test("flushes: a share that cannot flush is accepted, and a failing disk is not", async () => {
  const file = (number: number) => ({
    syncData: failWith(number),
    syncDataSync() {
      throw new Error(`No (os error ${number})`);
    },
  });
  for (
    const [os, unsupported, full] of [
      ["darwin", 45, 28],
      ["darwin", 25, 69],
      ["linux", 22, 28],
      ["windows", 1, 112],
    ] as const
  ) {
    await flushFile(file(unsupported), PLATFORMS[os]);
    flushFileSync(file(unsupported), PLATFORMS[os]);
    await rejects(flushFile(file(full), PLATFORMS[os]), /os error/);
    throws(() => flushFileSync(file(full), PLATFORMS[os]), /os error/);
  }
});

Deno.test("modes: an invite file is called private only if it is", () => {
  equal(inviteReaders(0o100600, PLATFORMS.linux), "only you can read");
  ok(inviteReaders(0o100755, PLATFORMS.linux).startsWith("anyone"));
  ok(inviteReaders(0o100600, PLATFORMS.windows).startsWith("anyone"));
});

test("a new file does not appear if only its flush reports the quota", async (folder) => {
  using _quota = failFlushes();
  await rejects(createWhole(join(folder, "identity.json"), "key"), QUOTA_ERROR);
  deepEqual(await namesIn(folder), []);
});
