/** Writes a ZIP archive as a stream. Does not compress: videos and weights hardly shrink. */

import { TextReader, ZipWriter } from "@zip.js/zip.js";

/** A text, a stream, or an empty folder if it has no content. */
export interface ZipMember {
  readonly path: string;
  readonly content:
    | string
    | { readonly readable: ReadableStream<Uint8Array>; readonly size?: number }
    | undefined;
}

/** Returns the archive. It takes each member when it is needed, and fails if one of them does. */
export function zipStream(members: AsyncIterable<ZipMember>): ReadableStream<Uint8Array> {
  let fail: (error: unknown) => void;
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>({
    start: (queue) => void (fail = (error) => queue.error(error)),
  });
  const write = async () => {
    const zip = new ZipWriter(writable, { level: 0, useWebWorkers: false });
    for await (const { path, content } of members) {
      if (content === undefined) await zip.add(`${path}/`, undefined, { directory: true });
      else await zip.add(path, typeof content === "string" ? new TextReader(content) : content);
    }
    await zip.close();
  };
  write().catch((error: unknown) => fail(error));
  return readable;
}
