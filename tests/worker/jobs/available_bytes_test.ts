/** Tests how many bytes of a job's inputs a worker reports as already present. */

import { equal } from "node:assert/strict";
import { join } from "node:path";
import { FileCache } from "../../../lib/files/transfer/file_cache.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import type { FileEntry } from "../../../lib/protocol/job/manifest.ts";
import { mountLabelSchema } from "../../../lib/protocol/job/mount.ts";
import { bytesHad } from "../../../lib/worker/jobs/available_bytes.ts";
import { withFolder } from "../../support/condition.ts";

const MIB = 1024 * 1024;

Deno.test("cached bytes include earlier jobs, partial transfers and mounts, but not small files", () =>
  withFolder(async (folder) => {
    const partsFolder = join(folder, "parts");
    await Deno.mkdir(partsFolder);
    const cache = new FileCache(join(folder, "cache"), 1e9);
    const entryOf = async (name: string, bytes: number): Promise<FileEntry> => {
      const path = join(folder, name);
      await Deno.writeFile(path, crypto.getRandomValues(new Uint8Array(16)));
      await Deno.truncate(path, bytes);
      return { path: name, ...await digestFile(path) };
    };
    const cached = await entryOf("cached", 3 * MIB);
    const small = await entryOf("small", MIB - 1);
    const aside = await entryOf("aside", 5 * MIB);
    const other = await entryOf("other", 7 * MIB);
    for (const entry of [cached, small]) await cache.add(entry, join(folder, entry.path), 0);
    await Deno.rename(join(folder, "aside"), join(partsFolder, `${aside.sha256}.whole`));
    const videos = mountLabelSchema.parse("videos");
    const seen = { ...other, shared: { mount: videos, path: "mouse.mp4" } };
    const had = (files: FileEntry[], labels: string[] = []) =>
      bytesHad({ files }, { cache, partsFolder, mounts: { labels } });
    equal(await had([cached, small, aside, other]), 8 * MIB);
    equal(await had([small]), 0);
    equal(await had([seen]), 0);
    equal(await had([seen], [videos]), 7 * MIB);
  }));
