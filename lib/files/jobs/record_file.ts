/** Reads and writes the small, unflushed JSON files in a job's folder. */

import { statSync } from "node:fs";
import { z } from "zod";
import { writeWholeSync } from "../../os/disk/whole_file.ts";
import { unlessMissingSync } from "../../os/folder_content.ts";
import { decodeJsonFile } from "../../os/json_file.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";

/** The files kept in memory. Lower: a worker with many GPUs reads its own records again. */
const REMEMBERED_MAX = 128;
/** Larger files, such as the manifest of thousands of images, are not kept in memory. */
const REMEMBERED_LENGTH_MAX = 64 * 1024;

interface Remembered {
  readonly version: string | undefined;
  readonly text: string;
  readonly decoded: Map<z.ZodType, unknown>;
}

/** The latest files that this process has written, oldest first. */
const remembered = new Map<string, Remembered>();

/** Replaces a record atomically. A power cut may leave it empty, cut short or full of zeros. */
export function writeRecord(path: string, text: string): void {
  remembered.delete(path);
  writeWholeSync(path, text, { isFlushed: false });
  if (text.length > REMEMBERED_LENGTH_MAX) return;
  remembered.set(path, { version: versionOf(path), text, decoded: new Map() });
  for (const old of remembered.keys()) {
    if (remembered.size <= REMEMBERED_MAX) break;
    remembered.delete(old);
  }
}

/** Returns a record's text, or `undefined` if it is missing or a power cut has damaged it. */
export function recordText(path: string): string | undefined {
  const version = versionOf(path);
  const known = remembered.get(path);
  if (version === undefined) return undefined;
  if (known?.version === version) return known.text;
  remembered.delete(path);
  const text = unlessMissingSync(() => Deno.readTextFileSync(path));
  // Some file systems keep the size of a file whose data they have lost, and fill it with zeros.
  return text === undefined || text.includes("\0") || isCutShort(text) ? undefined : text;
}

/**
 * Decodes {@linkcode recordText}. Callers may share the result, and must not change it.
 *
 * @param kind Precedes the path in an error message.
 * @throws {Error} If the file is unreadable or does not match `schema`.
 */
export function readRecordFile<T>(path: string, schema: z.ZodType<T>, kind: string): T | undefined {
  const text = recordText(path);
  if (text === undefined) return undefined;
  const decoded = remembered.get(path)?.decoded;
  const value = decoded?.get(schema) as T | undefined ??
    decodeJsonFile(text, schema, `the ${kind} file ${path}`);
  decoded?.set(schema, value);
  return value;
}

/** Any other invalid text is not a power cut's work, and is reported when it is decoded. */
function isCutShort(text: string): boolean {
  return /^([{["]|$)/.test(text) && !/^(.*|[^]*\n\})\n$/.test(text) &&
    !decodeJson(text, z.unknown()).ok;
}

/** Other processes replace and remove these files too, so memory is trusted only while this is equal. */
function versionOf(path: string): string | undefined {
  const info = statSync(path, { throwIfNoEntry: false });
  return info && `${info.ino} ${info.size} ${info.mtimeMs}`;
}
