/** Copies a file from disk to disk over plain TCP, as a baseline for transfer benchmarks. */

import { readFully, readParts, writeFully } from "../../../../../lib/os/file_bytes.ts";

const PART_BYTES = 1024 * 1024;

/**
 * Sends the file at `path` to `port` on loopback. Resolves when the receiver has written all of it.
 */
export async function sendPlain(path: string, port: number): Promise<void> {
  using connection = await Deno.connect({ hostname: "127.0.0.1", port });
  for await (const part of readParts(path)) await writeFully(connection, part);
  await connection.closeWrite();
  if (await readFully(connection, new Uint8Array(1)) === 0) {
    throw new Error("Expected the other end to have the file, got the end of the connection");
  }
}

/**
 * Receives one file into `path`. Returns the port at once; `taken` resolves when the file is
 * written.
 */
export function takePlain(path: string): { readonly port: number; readonly taken: Promise<void> } {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  return { port: listener.addr.port, taken: take(listener, path) };
}

async function take(listener: Deno.TcpListener, path: string): Promise<void> {
  using _listener = listener;
  using connection = await listener.accept();
  using file = await Deno.open(path, { write: true, create: true, truncate: true });
  const part = new Uint8Array(PART_BYTES);
  for (let length = await connection.read(part); length !== null;) {
    await writeFully(file, part.subarray(0, length));
    length = await connection.read(part);
  }
  await connection.write(new Uint8Array(1));
}
