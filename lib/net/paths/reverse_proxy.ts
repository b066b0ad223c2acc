/** Recognizes the answers that a reverse proxy gives in place of the signaling server. */

import type { IncomingHttpHeaders } from "node:http";

const GATEWAY_ERRORS = [502, 503, 504];
/** The answers to a handshake that has lost its headers on the way. */
const PLAIN_REQUEST_STATUSES = [200, 400, 404, 405, 426];
/** A longer address is not shown. */
const TARGET_LENGTH_MAX = 300;

/** The remedy if HTTP reaches the server, but a WebSocket does not. */
export const WEBSOCKET_ADVICE =
  "make sure that proxies and firewalls allow WebSockets over HTTP/1.1, " +
  "and pass on the Upgrade and Connection headers for /ws and /relay";

/** A redirect, or a request that a proxy did not pass on. The message is a clause about the address. */
export class ReverseProxyError extends Error {
  override readonly name = "ReverseProxyError";
  readonly next: string;

  constructor(reason: string, next: string) {
    super(reason);
    this.next = next;
  }
}

/** Returns the problem if the response to `asked` is not the server's own. */
export function reverseProxyError(
  status: number,
  headers: IncomingHttpHeaders,
  asked: URL,
  server: string,
): ReverseProxyError | undefined {
  // The server's own 503 says when to retry, and has its reason as JSON.
  const isOwn = status === 503 && headers["content-type"]?.startsWith("application/json");
  if (GATEWAY_ERRORS.includes(status) && !isOwn) {
    return new ReverseProxyError(
      `a proxy in front of it cannot reach it (HTTP ${status})`,
      "try again later, or ask its administrator whether it is running",
    );
  }
  if (status < 300 || status >= 400) return undefined;
  const target = headers.location === undefined ? null : URL.parse(headers.location, asked);
  // The query of a sign-in page may have a token.
  const page = target === null ? "" : target.origin + target.pathname;
  if (!/^https?:/.test(page) || page.length > TARGET_LENGTH_MAX) {
    return new ReverseProxyError(`it sent a redirect (HTTP ${status})`, "check its address");
  }
  const route = asked.pathname.slice(new URL(server).pathname.replace(/\/$/, "").length);
  const address = (page.endsWith(route) ? page.slice(0, -route.length) : page).replace(/\/$/, "");
  return new ReverseProxyError(
    `it redirects to ${address}`,
    "if that is your lab's server, give that address with --server",
  );
}

/** Returns the problem if a WebSocket handshake was answered like an ordinary request. */
export function droppedUpgradeError(
  status: number,
  headers: IncomingHttpHeaders,
): ReverseProxyError | undefined {
  // The server refuses a handshake in JSON, such as for a ticket or a limit.
  const isJson = headers["content-type"]?.startsWith("application/json");
  if (status === 429 || (isJson && !PLAIN_REQUEST_STATUSES.includes(status))) return undefined;
  return new ReverseProxyError(
    `it answers, but did not open a WebSocket (HTTP ${status})`,
    `if the address is right, ${WEBSOCKET_ADVICE}`,
  );
}
