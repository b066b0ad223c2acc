/** Writes text to a stream or file without buffering. */

/** A standard stream or an open file. */
interface SyncWriter {
  writeSync(bytes: Uint8Array): number;
}

/** Writes all of `text`, which one call of `writeSync` may not. */
export function writeTextSync(stream: SyncWriter, text: string): void {
  let rest = new TextEncoder().encode(text);
  while (rest.length > 0) rest = rest.subarray(stream.writeSync(rest));
}

/** Returns a function that prints one line to `stream`. */
export function lineWriter(stream: SyncWriter): (line: string) => void {
  return (line) => writeTextSync(stream, `${line}\n`);
}
