/** Reads and writes files in full, repeating partial reads and writes. */

/** The size of each read. Higher: more memory. Lower: more system calls. */
const PART_BYTES = 1024 * 1024;

export interface PartsOptions {
  /** The offset of the first part. Default: 0. */
  readonly at?: number;
  /** The maximum number of parts. */
  readonly partsMax?: number;
  /** Two buffers that are filled alternately. Their length is the part size. Default: new ones. */
  readonly buffers?: readonly [Uint8Array, Uint8Array];
}

/**
 * Yields a file in parts, of which only the last may be shorter. The next part is read ahead, and
 * each part's buffer is reused as soon as the caller asks for the next.
 */
export async function* readParts(
  path: string,
  { at = 0, partsMax = Infinity, buffers }: PartsOptions = {},
): AsyncGenerator<Uint8Array> {
  using file = await Deno.open(path);
  if (at > 0) await file.seek(at, Deno.SeekMode.Start);
  let [buffer, other] = buffers ?? buffersFor((await file.stat()).size - at);
  let reading = readFully(file, buffer);
  for (let part = 1; part <= partsMax; part++) {
    const bytes = buffer.subarray(0, await reading);
    if (bytes.length === 0) return;
    const isLast = part === partsMax || bytes.length < buffer.length;
    reading = isLast ? Promise.resolve(0) : readFully(file, other);
    // Marks a failed read as handled. It is thrown only if the caller asks for the next part.
    const settled = Promise.allSettled([reading]);
    try {
      yield bytes;
    } finally {
      // The file must not be closed during a read.
      await settled;
    }
    [buffer, other] = [other, buffer];
  }
}

/** Allocates no more than the file needs, since thousands of small files may be read in a row. */
function buffersFor(bytes: number): [Uint8Array, Uint8Array] {
  // With one extra byte, the first read already shows the end of the file.
  const buffer = () => new Uint8Array(Math.min(PART_BYTES, Math.max(0, bytes) + 1));
  return [buffer(), buffer()];
}

/**
 * Reads from the current position until `into` is full or the file ends. Returns the byte count.
 */
export async function readFully(
  file: Pick<Deno.FsFile, "read">,
  into: Uint8Array,
): Promise<number> {
  let length = 0;
  while (length < into.length) {
    const read = await file.read(into.subarray(length));
    if (read === null) break;
    length += read;
  }
  return length;
}

/** Fills `into` from offset `at`. If the file is missing or too short, the rest stays unchanged. */
export async function readIfPresent(path: string, at: number, into: Uint8Array): Promise<void> {
  try {
    using file = await Deno.open(path);
    await file.seek(at, Deno.SeekMode.Start);
    await readFully(file, into);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}

/** Writes all of `bytes` at the current position. */
export async function writeFully(
  file: Pick<Deno.FsFile, "write">,
  bytes: Uint8Array,
): Promise<void> {
  for (let length = 0; length < bytes.length;) {
    length += await file.write(bytes.subarray(length));
  }
}

/** Reads up to `bytes` from offset `offset`, or fewer at the end of the file, whose `size` may be known. */
export function readAtSync(
  file: Deno.FsFile,
  offset: number,
  bytes: number,
  size = file.statSync().size,
): Uint8Array {
  const buffer = new Uint8Array(Math.max(0, Math.min(bytes, size - offset)));
  if (buffer.length === 0) return buffer;
  file.seekSync(offset, Deno.SeekMode.Start);
  let length = 0;
  while (length < buffer.length) {
    const read = file.readSync(buffer.subarray(length));
    if (read === null) break;
    length += read;
  }
  return buffer.subarray(0, length);
}
