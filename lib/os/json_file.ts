/** Reads and validates a small JSON file that may not exist. */

import type { z } from "zod";
import { decodeJson } from "../protocol/decoding/decode.ts";
import { unlessMissing, unlessMissingSync } from "./folder_content.ts";

/** The file was read, but its text is not what its schema describes. */
export class InvalidJsonFile extends Error {}

/**
 * Returns the decoded file, or `undefined` if it does not exist.
 *
 * @param description Describes the file in the error message, after "Cannot read".
 * @throws {Error} If the file is unreadable or does not match `schema`.
 */
export async function readJsonFile<T>(
  path: string,
  schema: z.ZodType<T>,
  description: string,
): Promise<T | undefined> {
  const text = await unlessMissing(Deno.readTextFile(path));
  return text === undefined ? undefined : decodeJsonFile(text, schema, description);
}

/**
 * The synchronous form, for the files that a worker reads at each task. Handing a call to a thread
 * costs several times as much as reading a small file.
 */
export function readJsonFileSync<T>(
  path: string,
  schema: z.ZodType<T>,
  description: string,
): T | undefined {
  return unlessMissingSync(() => decodeJsonFile(Deno.readTextFileSync(path), schema, description));
}

/** Decodes the text of a file, with the same error. */
export function decodeJsonFile<T>(text: string, schema: z.ZodType<T>, description: string): T {
  const decoded = decodeJson(text, schema);
  if (decoded.ok) return decoded.value;
  throw new InvalidJsonFile(`Cannot read ${description}: ${decoded.reason}`);
}
