/** Reads the ZIP files that the dashboard sends. */

import { TextWriter, Uint8ArrayReader, ZipReader } from "@zip.js/zip.js";

/** Returns the files of a ZIP archive, with their content as text. */
export async function unzip(bytes: Uint8Array): Promise<Map<string, string>> {
  const reader = new ZipReader(new Uint8ArrayReader(bytes), { useWebWorkers: false });
  const files = new Map<string, string>();
  for (const entry of await reader.getEntries()) {
    if (entry.directory) continue;
    files.set(entry.filename, await entry.getData(new TextWriter(), { checkCrc32: true }));
  }
  return files;
}
