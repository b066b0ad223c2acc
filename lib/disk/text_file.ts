/** Reads the text files that users write, in any common encoding and up to a size limit. */

import { Buffer } from "node:buffer";
import { decodeText } from "../base/text.ts";

/** The kind of file that is being read. */
export interface TextKind {
  /** Its name in messages, such as "video list". */
  readonly what: string;
  readonly bytesMax: number;
}

/** A text file that cannot be used. The message is complete and never quotes the file's content. */
export class TextFileError extends Error {
  override readonly name = "TextFileError";
  readonly isMissing: boolean;

  constructor(message: string, options: ErrorOptions & { readonly isMissing?: boolean } = {}) {
    super(message, options);
    this.isMissing = options.isMissing ?? false;
  }
}

/**
 * Reads a file or a pipe. Lines of the result end in LF.
 *
 * @throws {TextFileError} If it is missing, unreadable, too large or not text.
 */
export async function readText(path: string, kind: TextKind): Promise<string> {
  try {
    if ((await Deno.stat(path)).isDirectory) {
      throw new TextFileError(`The ${kind.what} ${path} is a folder. Give the path of a file.`);
    }
    return await readTextStream((await Deno.open(path)).readable, path, kind);
  } catch (cause) {
    if (cause instanceof TextFileError) throw cause;
    if (cause instanceof Deno.errors.NotFound) {
      const message = `The ${kind.what} ${path} does not exist. Check the path.`;
      throw new TextFileError(message, { isMissing: true });
    }
    if (cause instanceof Deno.errors.PermissionDenied) {
      throw new TextFileError(`Cannot read the ${kind.what} ${path}. Check its permissions.`);
    }
    throw new TextFileError(`Cannot read the ${kind.what} ${path}`, { cause });
  }
}

/**
 * Reads a stream, such as standard input, and stops as soon as it exceeds the limit.
 *
 * @param source Follows `what` in messages: a path, or words such as "on standard input".
 * @throws {TextFileError} If it is too large or not text.
 */
export async function readTextStream(
  stream: AsyncIterable<Uint8Array>,
  source: string,
  { what, bytesMax }: TextKind,
): Promise<string> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of stream) {
    size += chunk.length;
    if (size > bytesMax) {
      const limit = `${bytesMax / 1024} KiB`;
      throw new TextFileError(
        `The ${what} ${source} is larger than the limit of ${limit}. Check that it is the right file.`,
      );
    }
    chunks.push(chunk.slice());
  }
  const text = decodeText(Buffer.concat(chunks));
  if (text !== undefined) return text;
  throw new TextFileError(`The ${what} ${source} is not plain text. Save it as UTF-8 text.`);
}
