/** Tests that a listener's connections send small messages at once. */

import { deepEqual, throws } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { setListenerNoDelay } from "../../lib/os/no_delay.ts";

const ignore = Deno.build.os !== "linux";

/** Returns `TCP_NODELAY` of each of this process's sockets whose own port is `port`. */
function noDelaysAt(port: number): number[] {
  const libc = Deno.dlopen("libc.so.6", {
    getsockname: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
    getsockopt: { parameters: ["i32", "i32", "i32", "buffer", "buffer"], result: "i32" },
  });
  const values = readdirSync("/proc/self/fd").map(Number).flatMap((file) => {
    const address = new Uint8Array(128);
    const value = new Int32Array(1);
    libc.symbols.getsockname(file, address, Uint32Array.of(address.length));
    const isThere = new DataView(address.buffer).getUint16(2) === port &&
      libc.symbols.getsockopt(file, 6, 1, value, Uint32Array.of(4)) === 0;
    return isThere ? [...value] : [];
  });
  libc.close();
  return values;
}

Deno.test("no delay: accepted connections inherit it from their listener", { ignore }, async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  deepEqual(noDelaysAt(port), [0]);
  setListenerNoDelay(port);
  using client = await Deno.connect({ hostname: "127.0.0.1", port });
  using _accepted = await listener.accept();
  deepEqual(noDelaysAt(port), [1, 1]);
  throws(() => setListenerNoDelay(client.localAddr.port), /does not listen on port/);
});
