/**
 * Encrypts a connection to a server's `http://` address, if the server offers that on the same port.
 *
 * This is opportunistic security (RFC 7435). It defeats somebody who only listens, and does not
 * authenticate the server, so a reinstalled one locks nobody out.
 */

import type { Buffer } from "node:buffer";
import { addAbortListener } from "node:events";
import type { Socket } from "node:net";
import { connect, type PeerCertificate, type TLSSocket } from "node:tls";
import { PORT_NAME } from "./port_certificate.ts";

/**
 * The second name is no protocol. It puts an empty line into our first message, so that an HTTP server
 * which reads up to the end of the headers refuses that message, and does not wait for more.
 */
const PROTOCOLS = ["http/1.1", "\r\n\r\n"];
/** The code for an answer that does not begin like TLS. A damaged one has it too. */
const NOT_TLS = "ERR_SSL_WRONG_VERSION_NUMBER";
/** A handshake record that holds only an empty line. Every kind of server refuses it at once. */
const EMPTY_OFFER = Uint8Array.of(22, 3, 1, 0, 4, 13, 10, 13, 10);
/** The length of a record's header, of which at least three bytes are not text. */
const HEADER_BYTES = 5;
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

/** The other side has closed the connection during the handshake, as some proxies without TLS do. */
export class HandshakeClosed extends Error {
  constructor(options?: ErrorOptions) {
    super("The connection closed during the TLS handshake", options);
  }
}

/** How the other side has answered an offer that it did not accept with a certificate of ours. */
type Refusal = "not_tls" | "other_tls";

/**
 * Returns an encrypted connection, or a plain one if the other side has answered on two connections
 * that it has no TLS of ours. Silence, a closed connection or one damaged message does not lead to a
 * plain one. Somebody who rewrites the traffic can force it.
 *
 * @param open Opens a TCP connection to the server. It is called again for each further one.
 * @throws {Error} If a connection fails, or the reason of `signal`.
 */
export async function connectPreferringTls(
  open: () => Promise<Socket>,
  signal: AbortSignal,
): Promise<Socket> {
  if (!CAN_TAKE_OVER_SOCKETS) return await open();
  const first = await offerTls(await open(), signal);
  if (typeof first !== "string") return first;
  if (first === "not_tls" && await answersInText(await open(), signal)) return await open();
  const second = await offerTls(await open(), signal);
  if (typeof second !== "string") return second;
  if (first === "other_tls" && second === "other_tls") return await open();
  throw new Error("The server's answers to the TLS handshake are damaged");
}

/** Whether a certificate is one that this program makes for itself. It says nothing about its holder. */
export function isPortCertificate(certificate: PeerCertificate | undefined): boolean {
  return certificate?.subjectaltname === `DNS:${PORT_NAME}`;
}

/**
 * Waits for the handshake. Another certificate belongs to an `https://` address, which must be
 * verified, or to a reverse proxy that answers TLS on every port but routes only plain requests.
 */
async function offerTls(socket: Socket, signal: AbortSignal): Promise<TLSSocket | Refusal> {
  // The fixed name keeps the server's own out of the handshake.
  const secure = connect({
    socket,
    servername: PORT_NAME,
    ALPNProtocols: PROTOCOLS,
    rejectUnauthorized: false,
  });
  const { promise, resolve, reject } = Promise.withResolvers<TLSSocket | Refusal>();
  secure.once("secureConnect", () => {
    resolve(isPortCertificate(secure.getPeerCertificate()) ? secure : "other_tls");
  });
  secure.on("error", (cause) => {
    const code = "code" in cause ? cause.code : undefined;
    const isRefused = REFUSING_ALERTS.some((name) => cause.message.endsWith(`alert: ${name}`));
    if (code === NOT_TLS) resolve("not_tls");
    else if (isRefused) resolve("other_tls");
    else reject(code === "ECONNRESET" ? new HandshakeClosed({ cause }) : cause);
  });
  secure.once("close", () => reject(new HandshakeClosed()));
  using _abort = addAbortListener(signal, () => reject(signal.reason));
  let answer: TLSSocket | Refusal | undefined;
  try {
    return answer = await promise;
  } finally {
    if (answer !== secure) secure.destroy();
  }
}

/** Tells an HTTP server's refusal from a damaged record, whose bytes the TLS library does not show. */
async function answersInText(socket: Socket, signal: AbortSignal): Promise<boolean> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  let answer = "";
  socket.on("data", (data: Buffer) => {
    answer += data.toString("latin1", 0, HEADER_BYTES);
    if (answer.length >= HEADER_BYTES) resolve(answer);
  });
  socket.on("error", () => resolve(answer)).once("close", () => resolve(answer));
  socket.resume().write(EMPTY_OFFER);
  using _abort = addAbortListener(signal, () => reject(signal.reason));
  const start = (await promise.finally(() => socket.destroy())).slice(0, HEADER_BYTES);
  return start.length === HEADER_BYTES && /^[\s -~]+$/.test(start);
}
