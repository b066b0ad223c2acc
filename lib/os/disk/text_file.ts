/** Reads text files up to a size limit, and explains why one cannot be used. */

import { Buffer } from "node:buffer";
import { setImmediate } from "node:timers/promises";
import { decodeUserText } from "./text_encoding.ts";

/** A smaller file is read at once, because a stream costs several times as much. */
const UNSTREAMED_BYTES_MAX = 64 * 1024;

/** The kind of file that is being read. */
export interface TextKind {
  /** Its name in messages, such as "video list". */
  readonly what: string;
  readonly bytesMax: number;
  /** Whether it may also be UTF-16 or Windows-1252, as people save it. Programs write UTF-8. */
  readonly anyEncoding?: boolean;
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
    const { isDirectory, isFile, size } = await Deno.stat(path);
    if (isDirectory) throw new Deno.errors.IsADirectory();
    if (size > kind.bytesMax) throw tooLarge(path, kind);
    if (isFile && size > 0 && size <= UNSTREAMED_BYTES_MAX) {
      return await readTextStream([await Deno.readFile(path)], path, kind);
    }
    return await readTextStream((await Deno.open(path)).readable, path, kind);
  } catch (cause) {
    throw explain(cause, `${kind.what} ${path}`);
  }
}

/** Inline reads in one turn of the event loop. Higher: a slow disk delays other work for longer. */
const INLINE_READS_MAX = 16;
let inlineReads = 0;

/**
 * {@linkcode readText} for each of thousands of files, where handing the calls to a thread would cost
 * more than the calls. Other work runs after every few files, but a share that hangs blocks it.
 */
export async function readTextInline(path: string, kind: TextKind): Promise<string> {
  if (++inlineReads % INLINE_READS_MAX === 0) await setImmediate();
  try {
    const { isFile, size } = Deno.statSync(path);
    if (!isFile || size > UNSTREAMED_BYTES_MAX) return await readText(path, kind);
    return toText(Deno.readFileSync(path), path, kind);
  } catch (cause) {
    throw explain(cause, `${kind.what} ${path}`);
  }
}

/** {@linkcode readText} for small files, in code that cannot wait. */
export function readTextSync(path: string, kind: TextKind): string {
  try {
    using file = Deno.openSync(path);
    const bytes = new Uint8Array(kind.bytesMax + 1);
    let size = 0;
    for (let count; (count = file.readSync(bytes.subarray(size)));) size += count;
    return toText(bytes.subarray(0, size), path, kind);
  } catch (cause) {
    throw explain(cause, `${kind.what} ${path}`);
  }
}

/**
 * Reads a stream, such as standard input, and stops as soon as it exceeds the limit.
 *
 * @param source Follows `what` in messages: a path, or words such as "on standard input".
 * @throws {TextFileError} If it is too large or not text.
 */
export async function readTextStream(
  stream: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  source: string,
  kind: TextKind,
): Promise<string> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of stream) {
    // A video given by mistake is refused at its first bytes, however high the limit is.
    if (size === 0 && Buffer.from(chunk).includes("\0\0\0\0")) throw notText(source, kind);
    chunks.push(chunk.slice());
    size += chunk.length;
    if (size > kind.bytesMax) throw tooLarge(source, kind);
  }
  return toText(Buffer.concat(chunks), source, kind);
}

function toText(bytes: Uint8Array, source: string, kind: TextKind): string {
  if (bytes.length > kind.bytesMax) throw tooLarge(source, kind);
  const text = kind.anyEncoding ? decodeUserText(bytes) : new TextDecoder().decode(bytes);
  if (text.includes("\0")) throw notText(source, kind);
  return text.replace(/\r\n?/g, "\n");
}

function notText(source: string, { what }: TextKind): TextFileError {
  return new TextFileError(`The ${what} ${source} is not plain text. Save it as UTF-8 text.`);
}

function tooLarge(source: string, { what, bytesMax }: TextKind): TextFileError {
  const limit = bytesMax < 2 ** 20 ? `${bytesMax / 1024} KiB` : `${bytesMax / 2 ** 20} MiB`;
  return new TextFileError(
    `The ${what} ${source} is larger than the limit of ${limit}. Check that it is the right file.`,
  );
}

function explain(cause: unknown, file: string): TextFileError {
  if (cause instanceof TextFileError) return cause;
  if (cause instanceof Deno.errors.NotFound) {
    return new TextFileError(`The ${file} does not exist. Check the path.`, { isMissing: true });
  }
  if (cause instanceof Deno.errors.IsADirectory) {
    return new TextFileError(`The ${file} is a folder. Give the path of a file.`);
  }
  if (cause instanceof Deno.errors.PermissionDenied) {
    return new TextFileError(`Cannot read the ${file}. Check its permissions.`);
  }
  return new TextFileError(`Cannot read the ${file}`, { cause });
}
