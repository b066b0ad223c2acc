/** Writes the ZIP files in which the Python original sends packages and results. */

import { readdir } from "node:fs/promises";
import { join, relative } from "node:path";
import { isSystemFile } from "../base/system_file.ts";
import { blankedContent } from "../files/transfer/sent_content.ts";
import { withSlashes } from "../os/platform/paths.ts";
import { type ZipMember, zipStream } from "../os/disk/zip_stream.ts";

/** A file from disk, a text, or an empty folder if it has neither. */
export interface ZipEntry {
  readonly path: string;
  readonly local?: string;
  readonly text?: string;
}

/** Streams the entries into a new file. */
export async function writeZip(target: string, entries: readonly ZipEntry[]): Promise<void> {
  const file = await Deno.open(target, { write: true, createNew: true, mode: 0o600 });
  await zipStream(membersOf(entries)).pipeTo(file.writable);
}

async function* membersOf(entries: readonly ZipEntry[]): AsyncGenerator<ZipMember, void> {
  for (const { path, local, text } of entries) {
    const blanked = local === undefined ? undefined : await blankedContent(local);
    if (local === undefined) yield { path, content: text };
    else if (blanked !== undefined) {
      yield { path, content: { readable: ReadableStream.from([blanked]), size: blanked.length } };
    } else {
      const source = await Deno.open(local);
      yield { path, content: { readable: source.readable, size: (await source.stat()).size } };
    }
  }
}

/** The regular files below `folder`, except system files, with paths that use `/`. */
export async function filesIn(folder: string): Promise<{ path: string; local: string }[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name)).sort()
    .map((local) => ({ path: withSlashes(relative(folder, local)), local }))
    .filter(({ path }) => !path.split("/").some(isSystemFile));
}
