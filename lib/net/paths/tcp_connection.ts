/** Opens a TCP connection to a host that may have both IPv4 and IPv6 addresses. */

import { connect, type Socket, type TcpNetConnectOpts } from "node:net";
import { errorMessage } from "../../base/error_message.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { Endpoint } from "./server_proxy.ts";

/** Time per address, in the first attempt. Higher: a network that drops IPv6 delays every command. */
const QUICK_MS = 500;
/** The same in the second attempt. Lower: slow links fail. */
const PATIENT_MS = 5 * SECOND_MS;

/**
 * Connects to any address of the host. The runtime abandons an address when it tries the next, which may
 * not work at all, so a slow first attempt gets a patient second one beside it.
 *
 * @throws {Error} The first attempt's error if all fail, or the reason of `signal`.
 */
export async function connectTcp(
  { host, port }: Endpoint,
  signal: AbortSignal,
  open: (options: TcpNetConnectOpts) => Socket = connect,
): Promise<Socket> {
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<Socket>();
  const pending = new Set<Socket>();
  const errors: Error[] = [];
  let isRepeated = false;
  const attempt = (autoSelectFamilyAttemptTimeout: number) => {
    const socket = open({ host, port, autoSelectFamilyAttemptTimeout, noDelay: true });
    pending.add(socket);
    socket.once("connect", () => resolve(socket));
    socket.on("error", (error) => {
      // The error for several addresses has no message of its own.
      if (error instanceof AggregateError) {
        error.message ||= error.errors.map(errorMessage).join("; ");
      }
      errors.push(error);
      pending.delete(socket);
      if (hasTimedOut(error)) repeat();
      if (pending.size === 0) reject(errors[0]);
    });
  };
  const repeat = () => {
    if (!isRepeated) attempt(PATIENT_MS);
    isRepeated = true;
  };
  const abort = () => reject(signal.reason);
  signal.addEventListener("abort", abort);
  const timer = setTimeout(repeat, 2 * QUICK_MS);
  try {
    attempt(QUICK_MS);
    const socket = await promise;
    pending.delete(socket);
    return socket;
  } finally {
    isRepeated = true;
    clearTimeout(timer);
    signal.removeEventListener("abort", abort);
    for (const socket of pending) socket.destroy();
  }
}

/** Returns the codes of a failed connection, one for each address that was tried. */
export function connectionCodes(error: unknown): unknown[] {
  const each: unknown[] = error instanceof AggregateError ? error.errors : [error];
  return each.map((one) => one instanceof Error && "code" in one ? one.code : undefined);
}

function hasTimedOut(error: Error): boolean {
  return connectionCodes(error).includes("ETIMEDOUT");
}
