/** Connects to the signaling server. HTTP requests and WebSockets share its proxy and trust rules. */

import { Buffer } from "node:buffer";
import { type IncomingHttpHeaders, type IncomingMessage, request as plainRequest } from "node:http";
import { request as secureRequest, type RequestOptions } from "node:https";
import { isIP, Socket } from "node:net";
import {
  connect as connectTls,
  type ConnectionOptions,
  rootCertificates,
  TLSSocket,
} from "node:tls";
import { Failure } from "../../base/failure.ts";
import { CAN_TAKE_OVER_SOCKETS, connectPreferringTls } from "../../os/tls/opportunistic_tls.ts";
import { SOFTWARE_VERSION } from "../../protocol/name/version.ts";
import { connectToProxy, openTunnel, ProxyError, proxyHeaders, tlsName } from "./proxy_tunnel.ts";
import { reverseProxyError } from "./reverse_proxy.ts";
import { endpointOf, type Proxy, proxyOf } from "./server_proxy.ts";
import { connectTcp } from "./tcp_connection.ts";

/** Maximum response size. Higher: a hostile server costs more memory; lower: long lists fail. */
const RESPONSE_BYTES_MAX = 1024 * 1024;
/** The statuses with which a proxy says that it offers no tunnel, or none to this port. */
const NO_TUNNEL_STATUSES: readonly (number | undefined)[] = [400, 403, 404, 405, 501];

/** Names the one `http://` server that gets no offer of TLS. */
export const PLAIN_SERVER_VARIABLE = "SLEAP_RTC_PLAIN_SERVER";

/**
 * The origins that have refused TLS. A proxy logs each offer as a bad request, and a tool such as
 * fail2ban bans an address after a few.
 */
const plainOrigins = new Set<string>();

/** A signaling server's URL, and a CA to trust for it, as PEM. */
export interface ServerAddress {
  readonly server: string;
  readonly authority?: string | undefined;
}

/** An HTTP request. It is a POST if it has a body. */
export interface ServerRequest {
  /** Below the server's URL. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Skips TLS at an `http://` address, whose handshake needs large packets. Only for requests without a secret. */
  readonly isPlain?: true;
  readonly signal: AbortSignal;
}

/** A complete HTTP response. */
export interface ServerResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** Options for one connection. */
export interface ConnectionChoices extends Pick<ConnectionOptions, "rejectUnauthorized"> {
  /** Skips TLS at an `http://` address. */
  readonly isPlain?: boolean | undefined;
  /** Called whenever TCP has connected, before a handshake. */
  readonly connected?: (() => void) | undefined;
}

/** The options that make `node:http` or `ws` reach the server. `signal` ends the attempt. */
export function connectionOptions(
  { server, authority }: ServerAddress,
  signal: AbortSignal,
  { connected, isPlain, ...tls }: ConnectionChoices = {},
): Pick<RequestOptions, "createConnection" | "rejectUnauthorized"> & { readonly ca?: string[] } {
  const proxy = proxyOf(server);
  const url = new URL(server);
  const target = endpointOf(url);
  const open = async () => {
    signal.throwIfAborted();
    const socket = proxy === undefined
      ? await connectTcp(target, signal)
      : await openTunnel(proxy, target);
    connected?.();
    return socket;
  };
  const isSecure = url.protocol === "https:";
  const trust = authority === undefined ? tls : { ...tls, ca: [authority, ...rootCertificates] };
  const isDirect = proxy === undefined && isIP(target.host) !== 0;
  if (isDirect && (isSecure || !CAN_TAKE_OVER_SOCKETS)) return trust;
  if (!isSecure) return connectWith(isPlain ? open : () => connectToHttp(url, open, signal));
  return connectWith(async () =>
    connectTls({ ...tlsName(target.host), ...trust, socket: await open() })
  );
}

/**
 * Sends one request on its own connection. A redirect is an error: following it would pass on secrets.
 *
 * @throws {Failure} If the response is too large, or the proxy setting is invalid.
 * @throws {Error} If the connection fails. `explainConnectionError` describes it.
 */
export async function requestServer(
  address: ServerAddress,
  request: ServerRequest,
): Promise<ServerResponse> {
  const { server } = address;
  try {
    const { signal, isPlain } = request;
    return await send(server, request, connectionOptions(address, signal, { isPlain }));
  } catch (error) {
    const proxy = proxyOf(server);
    const hasNoTunnel = error instanceof ProxyError && NO_TUNNEL_STATUSES.includes(error.status);
    if (proxy === undefined || !hasNoTunnel || server.startsWith("https:")) throw error;
    return await forward(server, request, proxy);
  }
}

async function connectToHttp(
  { origin }: URL,
  open: () => Promise<Socket>,
  signal: AbortSignal,
): Promise<Socket> {
  const isChosen = URL.parse(Deno.env.get(PLAIN_SERVER_VARIABLE) ?? "")?.origin === origin;
  try {
    if (isChosen || plainOrigins.has(origin)) return await open();
    const socket = await connectPreferringTls(open, signal);
    if (!(socket instanceof TLSSocket)) plainOrigins.add(origin);
    return socket;
  } catch (error) {
    // A server that was down may come back with TLS.
    plainOrigins.delete(origin);
    throw error;
  }
}

/** Lets a proxy forward a plain request. Many proxies allow tunnels only to port 443. */
async function forward(
  server: string,
  request: ServerRequest,
  proxy: Proxy,
): Promise<ServerResponse> {
  const headers = { ...request.headers, ...proxyHeaders(proxy) };
  const response = await send(server, { ...request, headers }, {
    ...connectWith(() => connectToProxy(proxy)),
    path: new URL(`${server}${request.path}`).href,
  });
  if (response.status !== 407) return response;
  throw new ProxyError(proxy, "refused the request (HTTP 407)", response.status);
}

async function send(
  server: string,
  { path, body, signal, ...request }: ServerRequest,
  route: RequestOptions,
): Promise<ServerResponse> {
  const url = new URL(`${server}${path}`);
  const headers = {
    ...request.headers,
    host: url.host,
    connection: "close",
    "user-agent": `sleap-rtc/${SOFTWARE_VERSION}`,
  };
  const options = { ...route, headers, method: body === undefined ? "GET" : "POST" };
  signal.throwIfAborted();
  const sent = (url.protocol === "https:" ? secureRequest : plainRequest)(url, options);
  const { promise, resolve, reject } = Promise.withResolvers<ServerResponse>();
  const abort = () => reject(signal.reason);
  signal.addEventListener("abort", abort);
  sent.on("error", reject);
  sent.on("response", (response) => readResponse(response, server).then(resolve, reject));
  sent.end(body);
  try {
    const response = await promise;
    const problem = reverseProxyError(response.status, response.headers, url, server);
    if (problem !== undefined) throw problem;
    return response;
  } finally {
    signal.removeEventListener("abort", abort);
    sent.destroy();
  }
}

function connectWith(open: () => Promise<Socket>): Pick<RequestOptions, "createConnection"> {
  return {
    createConnection(_, done) {
      // The callback's type requires a socket even with an error. It is not used.
      open().then((socket) => done(null, socket), (error) => done(error, new Socket()));
      return undefined;
    },
  };
}

async function readResponse(response: IncomingMessage, server: string): Promise<ServerResponse> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of response) {
    bytes += piece.length;
    if (bytes > RESPONSE_BYTES_MAX) {
      const message = `The response from ${server} is larger than ${RESPONSE_BYTES_MAX} bytes`;
      throw new Failure("protocol", message);
    }
    pieces.push(piece);
  }
  const { statusCode: status = 0, headers } = response;
  return { status, headers, text: Buffer.concat(pieces).toString() };
}
