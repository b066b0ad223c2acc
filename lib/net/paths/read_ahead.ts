/** Buffers reads from a connection, so that small reads share a system call. */

/** Higher: more of each large frame is copied twice; lower: more messages take two system calls. */
const AHEAD_BYTES = 4 * 1024;

type Reader = Pick<Deno.Conn, "read">;

/** Wraps `source`, which nothing else may read afterwards. Reads must not overlap. */
export function readAhead(source: Reader): Reader {
  const buffer = new Uint8Array(AHEAD_BYTES);
  let start = 0;
  let end = 0;
  return {
    async read(into) {
      if (start === end) {
        if (into.length >= AHEAD_BYTES) return await source.read(into);
        const read = await source.read(buffer);
        if (read === null) return null;
        [start, end] = [0, read];
      }
      const bytes = Math.min(into.length, end - start);
      into.set(buffer.subarray(start, start + bytes));
      start += bytes;
      return bytes;
    },
  };
}
