/** Tests what a worker's file cache stores, serves and evicts. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { BLOCK_BYTES } from "../../../lib/files/core/block.ts";
import { FileCache } from "../../../lib/files/transfer/file_cache.ts";
import { describeFolder, sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import type { FileEntry } from "../../../lib/protocol/job/manifest.ts";
import { needsRoot } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { mount, unmount } from "../../support/small_disk.ts";
import { begin, names, noise, outcome, write } from "./transfer_scene.ts";

const beat = () => {};
const refuse = () => Promise.reject(new Deno.errors.NotSupported());
const NO_LINKS = { link: refuse, symlink: refuse };

/** Writes a file of `bytes` bytes, and returns its manifest entry. */
async function fileOf(folder: string, path: string, bytes: number): Promise<FileEntry> {
  const data = noise(bytes, bytes);
  await write(folder, { [path]: data });
  return { path, bytes, sha256: sha256OfBytes(data) };
}

/** Returns whether the cache has each of `entries`. */
async function kept(cache: FileCache, entries: readonly FileEntry[]): Promise<boolean[]> {
  return await Promise.all(entries.map((entry) => cache.has(entry)));
}

Deno.test("cache: a stored file is served after a restart", () =>
  withFolder(async (folder) => {
    const entry = await fileOf(folder, "a", 1_000);
    await new FileCache(join(folder, "cache"), 10_000).add(entry, join(folder, "a"), 0);
    const cache = new FileCache(join(folder, "cache"), 10_000);
    equal(await cache.copyTo(entry, join(folder, "copy"), beat), true);
    deepEqual(await Deno.readFile(join(folder, "copy")), noise(1_000, 1_000));
    equal(await cache.copyTo({ ...entry, bytes: 999 }, join(folder, "no"), beat), false);
  }));

Deno.test("cache: a job's writes to its copy do not reach the cache", () =>
  withFolder(async (folder) => {
    const entry = await fileOf(folder, "a", 1_000);
    const cache = new FileCache(join(folder, "cache"), 10_000);
    await cache.add(entry, join(folder, "a"), 0);
    equal(await cache.copyTo(entry, join(folder, "first"), beat), true);
    await Deno.writeFile(join(folder, "first"), noise(10), { append: true });
    equal(await cache.copyTo(entry, join(folder, "copy"), beat), true);
    deepEqual(await Deno.readFile(join(folder, "copy")), noise(1_000, 1_000));
  }));

Deno.test("cache: an upload that its trainer has changed never reaches another job", () =>
  withFolder(async (folder) => {
    const entry = await fileOf(folder, "a", 1_000);
    const cache = new FileCache(join(folder, "cache"), 10_000);
    await cache.add(entry, join(folder, "a"), 0);
    await Deno.writeFile(join(folder, "a"), noise(1_000, 5));
    equal(await cache.copyTo(entry, join(folder, "copy"), beat), false);
    deepEqual(await names(join(folder, "cache")), []);
  }));

Deno.test("cache: an upload takes no space of its own while its job has it", () =>
  withFolder(async (folder) => {
    const entry = await fileOf(folder, "a", 1_000);
    const cache = new FileCache(join(folder, "cache"), 10_000);
    await cache.add(entry, join(folder, "a"), 1e18);
    await cache.refresh();
    await cache.makeRoom(1e18);
    deepEqual([await cache.has(entry), cache.reclaimableBytes], [true, 0]);
    await Deno.remove(join(folder, "a"));
    await cache.refresh();
    equal(cache.reclaimableBytes, 1_000);
    await cache.makeRoom(1e18);
    equal(await cache.has(entry), false);
  }));

Deno.test("cache: the least recently used file is evicted first, across restarts", () =>
  withFolder(async (folder) => {
    const entries = await Promise.all(
      [100, 200, 300].map((bytes) => fileOf(folder, String(bytes), bytes)),
    );
    const [first, second, third] = entries;
    if (first === undefined || second === undefined || third === undefined) throw new Error();
    const before = new FileCache(join(folder, "cache"), 450);
    await before.add(first, join(folder, "100"), 0);
    await before.add(second, join(folder, "200"), 0);
    const past = new Date(Date.now() - 60_000);
    await Deno.utime(join(folder, "cache", second.sha256), past, past);
    const cache = new FileCache(join(folder, "cache"), 450);
    await cache.add(third, join(folder, "300"), 0);
    deepEqual(await kept(cache, entries), [true, false, true]);
    equal(await cache.copyTo(first, join(folder, "copy"), beat), true);
    await cache.add(second, join(folder, "200"), 0);
    deepEqual(await kept(cache, entries), [true, true, false]);
    equal((await names(join(folder, "cache"))).length, 2);
  }));

Deno.test("cache: a file that exceeds the quota or the free space is not stored", () =>
  withFolder(async (folder) => {
    const entry = await fileOf(folder, "a", 1_000);
    const cache = new FileCache(join(folder, "cache"), 999);
    await cache.add(entry, join(folder, "a"), 0);
    equal(await cache.has(entry), false);
    const roomy = new FileCache(join(folder, "cache"), 10_000, NO_LINKS);
    await roomy.add(entry, join(folder, "a"), 1e18);
    equal(await roomy.has(entry), false);
  }));

Deno.test("cache: without hard links, changed files are neither stored nor served", () =>
  withFolder(async (folder) => {
    const entry = await fileOf(folder, "a", 1_000);
    const cache = new FileCache(join(folder, "cache"), 10_000, NO_LINKS);
    await write(folder, { b: noise(1_000, 5) });
    await cache.add(entry, join(folder, "b"), 0);
    deepEqual(await names(join(folder, "cache")), []);
    await cache.add(entry, join(folder, "a"), 0);
    equal(await cache.copyTo(entry, join(folder, "intact"), beat), true);
    await write(folder, { [`cache/${entry.sha256}`]: noise(1_000, 5) });
    equal(await cache.copyTo(entry, join(folder, "copy"), beat), false);
    deepEqual(await names(join(folder, "cache")), []);
  }));

Deno.test("cache: partial files from a crash are removed, and unknown files are left alone", () =>
  withFolder(async (folder) => {
    const entry = await fileOf(folder, "a", 1_000);
    await write(folder, { [`cache/${entry.sha256}.0.new`]: noise(7), "cache/notes.new": noise(7) });
    await new FileCache(join(folder, "cache"), 10_000).has(entry);
    deepEqual(await names(join(folder, "cache")), ["notes.new"]);
  }));

Deno.test("transfer: cached files are not sent, unless the cache is bypassed", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    await write(from, { "big.bin": noise(2 * BLOCK_BYTES), "small.bin": noise(900, 2) });
    const manifest = await describeFolder(from);
    const cache = new FileCache(join(folder, "cache"), 1e9);
    const bytes = 2 * BLOCK_BYTES + 900;
    const expected = [["first", bytes], ["second", 0], ["fresh", bytes]] as const;
    for (const [place, arrived] of expected) {
      const transfer = await begin(manifest, {
        from,
        to: join(folder, place),
        receive: place === "fresh" ? {} : { cache },
      });
      deepEqual(await outcome(transfer), ["done", "done"]);
      equal(transfer.arrived(), arrived, place);
      deepEqual(await describeFolder(join(folder, place, "files")), manifest);
      deepEqual(await names(join(folder, place, "parts")), []);
    }
  }));

Deno.test("transfer: videos on a shared mount are verified and then linked", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    const share = join(folder, "share");
    const files = { "same.mp4": noise(900), "other.bin": noise(900, 2), "none.bin": noise(900, 3) };
    await write(from, files);
    await write(share, { ...files, "other.bin": noise(900, 4) });
    const { files: entries } = await describeFolder(from);
    const manifest = {
      files: entries.map((entry) => ({ ...entry, shared: { mount: "lab", path: entry.path } })),
    };
    const asked: string[] = [];
    const transfer = await begin(manifest, {
      from,
      to,
      receive: {
        locate: ({ shared }) => {
          asked.push(`${shared?.mount}:${shared?.path}`);
          const isKnown = shared !== undefined && shared.path !== "none.bin";
          return Promise.resolve(isKnown ? join(share, shared.path) : undefined);
        },
      },
    });
    deepEqual(await outcome(transfer), ["done", "done"]);
    deepEqual(asked.toSorted(), ["lab:none.bin", "lab:other.bin", "lab:same.mp4"]);
    equal(transfer.arrived(), 2 * 900);
    equal(await Deno.readLink(join(to, "files", "same.mp4")), join(share, "same.mp4"));
    for (const [path, bytes] of Object.entries(files)) {
      deepEqual(await Deno.readFile(join(to, "files", path)), bytes);
    }
  }));

Deno.test("transfer: too little disk space is reported with sizes before any data is sent", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    await write(from, { "a.bin": noise(2_000_000) });
    const manifest = await describeFolder(from);
    const transfer = await begin(manifest, { from, to, receive: { reserveBytes: 1e18 } });
    const [sent, received] = await outcome(transfer);
    match(received, /^Not enough disk space for .*files: 2\.0 MB plus 1000000000000 MB/);
    match(received, /in reserve needed, \d+(\.\d)? MB free; free some space and try again$/);
    match(sent, /stopped the transfer: Not enough disk space .* 2\.0 MB/);
    equal(transfer.arrived(), 0);
    await rejects(transfer.receiver.done, { kind: "job_refused" });
  }));

Deno.test(
  needsRoot(
    "transfer: a disk that fills up is reported, and the transfer resumes once there is space",
  ),
  async (test) => {
    await withFolder(async (folder) => {
      const from = join(folder, "from");
      const to = join(folder, "to");
      await write(from, { "big.bin": noise(3 * BLOCK_BYTES) });
      await Deno.mkdir(to);
      mount(to, "13m");
      try {
        await test.step("on a small disk", async () => {
          const manifest = await describeFolder(from);
          let isFilled = false;
          const full = await begin(manifest, {
            from,
            to,
            onData: (_index, offset, data) => {
              if (!isFilled && offset >= BLOCK_BYTES) {
                isFilled = true;
                Deno.writeFileSync(join(to, "of others"), new Uint8Array(4 * 1024 * 1024));
              }
              return data;
            },
          });
          const [sent, received] = await outcome(full);
          match(received, /^The disk for .*parts is full \(.* free\); free some space/);
          match(sent, /stopped the transfer: The disk for/);
          await Deno.remove(join(to, "of others"));
          const resumed = await begin(manifest, { from, to });
          deepEqual(await outcome(resumed), ["done", "done"]);
          ok(resumed.arrived() <= 2 * BLOCK_BYTES, `${resumed.arrived()} bytes`);
          deepEqual(await describeFolder(join(to, "files")), manifest);
        });
      } finally {
        await unmount(to);
      }
    });
  },
);

Deno.test("transfer: uploads of jobs that never ran are evicted when space is needed", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    await write(from, { "a.bin": noise(2_000) });
    await Deno.mkdir(join(to, "parts"), { recursive: true });
    const whole = join(to, "parts", `${"b".repeat(64)}.whole`);
    const manifest = await describeFolder(from);
    for (const [reserveBytes, isKept] of [[0, true], [1e18, false]] as const) {
      await Deno.writeTextFile(whole, "of another job");
      await outcome(await begin(manifest, { from, to, receive: { reserveBytes } }));
      const names = (await Array.fromAsync(Deno.readDir(join(to, "parts")))).map(({ name }) =>
        name
      );
      equal(names.some((name) => name.endsWith(".whole")), isKept);
      await Deno.remove(join(to, "files"), { recursive: true });
    }
  }));
