/**
 * Disables Nagle's algorithm for the connections of a TLS listener, for which Deno has no API. With it,
 * the second of two small messages waits 40 ms for the peer's delayed acknowledgement.
 */

import { readdirSync } from "node:fs";
import { PLATFORM } from "./platform/platform.ts";

/** The constants of socket(7) and tcp(7) on Linux. */
const SOL_SOCKET = 1;
const SO_ACCEPTCONN = 30;
const IPPROTO_TCP = 6;
const TCP_NODELAY = 1;
const INTERNET_FAMILIES: readonly (number | undefined)[] = [2, 10];
/** The size of `sockaddr_storage`. */
const ADDRESS_BYTES = 128;

/**
 * Sets `TCP_NODELAY` on this process's listener at `port`, whose connections inherit it. Does nothing
 * except on Linux, or after the process has dropped its permissions.
 *
 * @throws {Error} If the C library cannot be loaded, or the option cannot be set.
 */
export function setListenerNoDelay(port: number): void {
  if (!PLATFORM.hasProc || Deno.permissions.querySync({ name: "ffi" }).state !== "granted") return;
  const libc = Deno.dlopen("libc.so.6", {
    getsockname: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
    getsockopt: { parameters: ["i32", "i32", "i32", "buffer", "buffer"], result: "i32" },
    setsockopt: { parameters: ["i32", "i32", "i32", "buffer", "u32"], result: "i32" },
  });
  const { getsockname, getsockopt, setsockopt } = libc.symbols;
  const isListener = (file: number) => {
    const address = new Uint16Array(ADDRESS_BYTES / 2);
    const accepts = new Int32Array(1);
    return getsockname(file, address, Uint32Array.of(ADDRESS_BYTES)) === 0 &&
      INTERNET_FAMILIES.includes(address[0]) &&
      new DataView(address.buffer).getUint16(2) === port &&
      getsockopt(file, SOL_SOCKET, SO_ACCEPTCONN, accepts, Uint32Array.of(4)) === 0 &&
      accepts[0] === 1;
  };
  try {
    const file = readdirSync("/proc/self/fd").map(Number).find(isListener);
    if (file === undefined) throw new Error(`This process does not listen on port ${port}`);
    if (setsockopt(file, IPPROTO_TCP, TCP_NODELAY, Int32Array.of(1), 4) !== 0) {
      throw new Error(`Cannot set TCP_NODELAY on port ${port}`);
    }
  } finally {
    libc.close();
  }
}
