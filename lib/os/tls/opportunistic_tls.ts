/**
 * Encrypts a connection to a server's `http://` address, if the server offers that on the same port.
 *
 * This is opportunistic security (RFC 7435). It defeats somebody who only listens, and does not
 * authenticate the server, so a reinstalled one locks nobody out. Nothing is remembered between
 * connections: a server without TLS costs one more connection each time, and an upgraded one is
 * noticed at once.
 */

import type { Socket } from "node:net";
import { connect, type PeerCertificate, type TLSSocket } from "node:tls";
import { PORT_NAME } from "./port_certificate.ts";

/**
 * The second name is no protocol. It puts an empty line into our first message, so that an HTTP server
 * which reads up to the end of the headers refuses that message, and does not wait for more.
 */
const PROTOCOLS = ["http/1.1", "\r\n\r\n"];
/** The code for an answer that is not TLS. */
const NOT_TLS = "ERR_SSL_WRONG_VERSION_NUMBER";
/**
 * The alerts with which another TLS server turns down our offer, as rustls names them. Servers in Go
 * send `InternalError` if they have no certificate for a name. Any other alert may come from our own
 * server, after a damaged message. Deno gives alerts of both kinds the same code.
 */
const REFUSING_ALERTS = [
  "AccessDenied",
  "HandshakeFailure",
  "InsufficientSecurity",
  "InternalError",
  "NoApplicationProtocol",
  "ProtocolVersion",
  "UnrecognisedName",
];

/**
 * False in test builds. Their runtime, Deno 2.7, can neither start TLS on an open socket nor send a
 * request over one. Releases use a later one.
 */
export const CAN_TAKE_OVER_SOCKETS: boolean = !Deno.version.deno.startsWith("2.7.");

/**
 * Returns an encrypted connection, or a plain one if the other side has answered that it has no TLS
 * of ours. Silence, a broken connection and a damaged handshake never lead to a plain one.
 *
 * @param open Opens a TCP connection to the server. It is called again for the plain one.
 * @throws {Error} If a connection fails, or the reason of `signal`.
 */
export async function connectPreferringTls(
  open: () => Promise<Socket>,
  signal: AbortSignal,
): Promise<Socket> {
  const socket = await open();
  if (!CAN_TAKE_OVER_SOCKETS) return socket;
  // The fixed name keeps the server's own out of the handshake.
  const secure = connect({
    socket,
    servername: PORT_NAME,
    ALPNProtocols: PROTOCOLS,
    rejectUnauthorized: false,
  });
  let isOurs = false;
  try {
    isOurs = await isOwnTls(secure, signal);
  } finally {
    if (!isOurs) secure.destroy();
  }
  return isOurs ? secure : await open();
}

/** Whether a certificate is one that this program makes for itself. It says nothing about its holder. */
export function isPortCertificate(certificate: PeerCertificate | undefined): boolean {
  return certificate?.subjectaltname === `DNS:${PORT_NAME}`;
}

/**
 * Waits for the handshake. Another certificate belongs to an `https://` address, which must be
 * verified, or to a reverse proxy that answers TLS on every port but routes only plain requests.
 */
async function isOwnTls(secure: TLSSocket, signal: AbortSignal): Promise<boolean> {
  const { promise, resolve, reject } = Promise.withResolvers<boolean>();
  secure.once("secureConnect", () => resolve(isPortCertificate(secure.getPeerCertificate())));
  secure.on("error", (error) => isRefusal(error) ? resolve(false) : reject(error));
  secure.once("close", () => reject(new Error("The connection closed during the TLS handshake")));
  const abort = () => reject(signal.reason);
  signal.addEventListener("abort", abort);
  if (signal.aborted) abort();
  try {
    return await promise;
  } finally {
    signal.removeEventListener("abort", abort);
  }
}

function isRefusal(error: Error): boolean {
  return "code" in error && error.code === NOT_TLS ||
    REFUSING_ALERTS.some((name) => error.message.endsWith(`alert: ${name}`));
}
