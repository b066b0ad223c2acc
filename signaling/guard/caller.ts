/** Derives a request's rate-limit address and program name. */

import { isIP } from "node:net";

/** The origin of a request. Neither field authenticates it. */
export interface Caller {
  /** An IPv4 address or an IPv6 /64 prefix, since one host can use every address in its prefix. */
  readonly address: string;
  /** The first word of `User-Agent`, or `unknown`. */
  readonly program: string;
}

/**
 * Identifies the caller.
 *
 * @param remote The remote address of the TCP connection.
 * @param isProxied Whether that is a trusted proxy, which appends the caller's address to
 *   `X-Forwarded-For`. Earlier entries can be forged and are ignored.
 */
export function identifyCaller(headers: Headers, remote: string, isProxied: boolean): Caller {
  const last = headers.get("x-forwarded-for")?.split(",").at(-1)?.trim() ?? "";
  // Some proxies include the caller's port.
  const forwarded = /^(\d+\.\d+\.\d+\.\d+):\d+$/.exec(last)?.[1] ??
    /^\[([^\]]+)\](:\d+)?$/.exec(last)?.[1] ?? last;
  const address = isProxied && isIP(forwarded) !== 0 ? forwarded : remote;
  const program = /^[A-Za-z][A-Za-z0-9._-]{0,31}/.exec(headers.get("user-agent") ?? "")?.[0];
  return { address: addressPrefix(address), program: program ?? "unknown" };
}

/** Returns the /64 prefix of an IPv6 address (RFC 6177), or an IPv4 address unchanged. */
export function addressPrefix(address: string): string {
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(address)?.[1];
  if (mapped !== undefined) return mapped;
  if (isIP(address) !== 6) return address;
  const [head = "", tail = ""] = (address.split("%")[0] ?? "").split("::");
  const before = head === "" ? [] : head.split(":");
  const after = tail === "" ? [] : tail.split(":");
  const zeros = Array.from({ length: Math.max(0, 8 - before.length - after.length) }, () => "0");
  const groups = address.includes("::") ? [...before, ...zeros, ...after] : before;
  return `${
    groups.slice(0, 4).map((group) => Number.parseInt(group, 16).toString(16)).join(":")
  }::`;
}
