/** Tests recognizing a full disk from an error's code or text, and the resulting message. */

import { equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { Failure } from "../../lib/base/failure.ts";
import { explainDiskError, freeBytes, isFullDisk } from "../../lib/os/disk_space.ts";
import { PLATFORM, PLATFORMS } from "../../lib/os/platform/platform.ts";
import { withFolder } from "../support/condition.ts";

const words = { kind: "no_place", folder: "results", next: "run `again`" } as const;
const withCode = (code: string) => Object.assign(new Error("write failed"), { code });
const numbered = (number: number | undefined) => new Error(`No (os error ${number})`);

const faults: [what: string, error: Error, said: RegExp][] = [
  ["a full disk", withCode("ENOSPC"), /^The disk for results is full .* free some space/],
  ["a quota", numbered(PLATFORM.errors.full_disk.at(-1)), /^The disk for results is full/],
  ["a read-only disk", new Error("Read-only (os error 30)"), /^Cannot write to results/],
  ["a disk that was taken out", withCode("ENOENT"), /^Cannot write to results/],
  ["a disk that breaks", withCode("EIO"), /^Cannot write to results: write failed/],
];
for (const [what, error, said] of faults) {
  Deno.test(`disk: ${what} is reported with advice, and says that nothing is lost`, () =>
    withFolder(async (folder) => {
      const failure = await explainDiskError(error, join(folder, "not", "there"), words);
      ok(failure instanceof Failure);
      equal(failure.kind, "no_place");
      match(failure.message, said);
      match(failure.message, /run `again` \(the transfer will resume where it stopped\)$/);
    }));
}

Deno.test("disk: any other error is passed on unchanged", async () => {
  const error = new Error("Expected block 1, got 2");
  equal(await explainDiskError(error, "/", words), error);
});

Deno.test("disk: a folder that does not exist yet has the free space of its disk", () =>
  withFolder(async (folder) => {
    ok(await freeBytes(join(folder, "a", "b")) > 0);
  }));

Deno.test("disk: an error number means a full disk only on its own system", () => {
  const cases = [
    ["linux", [28, 122], [39, 69, 112]],
    ["darwin", [28, 69], [112, 122]],
    ["windows", [39, 112, 1295], [28, 122]],
  ] as const;
  for (const [os, full, other] of cases) {
    for (const number of full) ok(isFullDisk(numbered(number), PLATFORMS[os]), `${os} ${number}`);
    for (const number of other) ok(!isFullDisk(numbered(number), PLATFORMS[os]), `${os} ${number}`);
  }
});
