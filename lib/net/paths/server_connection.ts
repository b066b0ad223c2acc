/** Connects to the signaling server. HTTP requests and WebSockets share its proxy and trust rules. */

import { Buffer } from "node:buffer";
import { type IncomingHttpHeaders, type IncomingMessage, request as plainRequest } from "node:http";
import { request as secureRequest, type RequestOptions } from "node:https";
import { isIP, Socket } from "node:net";
import { connect as connectTls, type ConnectionOptions, rootCertificates } from "node:tls";
import { Failure } from "../../base/failure.ts";
import { SOFTWARE_VERSION } from "../../protocol/name/version.ts";
import {
  connectToProxy,
  isHttpProxy,
  openTunnel,
  ProxyError,
  proxyHeaders,
  tlsName,
} from "./proxy_tunnel.ts";
import { reverseProxyError } from "./reverse_proxy.ts";
import { endpointOf, proxyOf } from "./server_proxy.ts";
import { connectTcp } from "./tcp_connection.ts";

/** Maximum response size. Higher: a hostile server costs more memory; lower: long lists fail. */
const RESPONSE_BYTES_MAX = 1024 * 1024;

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
  readonly signal: AbortSignal;
}

/** A complete HTTP response. */
export interface ServerResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** The options that make `node:http` or `ws` reach the server. `signal` ends the attempt. */
export function connectionOptions(
  { server, authority }: ServerAddress,
  signal: AbortSignal,
  tls: Pick<ConnectionOptions, "rejectUnauthorized"> = {},
): Pick<RequestOptions, "createConnection" | "rejectUnauthorized"> & { readonly ca?: string[] } {
  const trust = authority === undefined ? tls : { ...tls, ca: [authority, ...rootCertificates] };
  const proxy = proxyOf(server);
  const url = new URL(server);
  const target = endpointOf(url);
  if (proxy === undefined && isIP(target.host) !== 0) return trust;
  return connectWith(async () => {
    const socket = proxy === undefined
      ? await connectTcp(target, signal)
      : await openTunnel(proxy, target);
    if (url.protocol !== "https:") return socket;
    return connectTls({ ...tlsName(target.host), ...trust, socket });
  });
}

/**
 * Sends one request on its own connection. A redirect is an error: following it would pass on secrets.
 *
 * @throws {Failure} If the response is too large, or the proxy setting is invalid.
 * @throws {Error} If the connection fails. `explainConnectionError` describes it.
 */
export async function requestServer(
  address: ServerAddress,
  { path, body, signal, ...request }: ServerRequest,
): Promise<ServerResponse> {
  const url = new URL(`${address.server}${path}`);
  const proxy = proxyOf(address.server);
  const isSecure = url.protocol === "https:";
  const headers = {
    ...request.headers,
    host: url.host,
    connection: "close",
    "user-agent": `sleap-rtc/${SOFTWARE_VERSION}`,
  };
  // Like curl, ask for no tunnel for plain HTTP: many proxies allow tunnels only to port 443.
  const isForwarded = !isSecure && proxy !== undefined && isHttpProxy(proxy);
  const route = isForwarded
    ? {
      ...connectWith(() => connectToProxy(proxy)),
      path: url.href,
      headers: { ...headers, ...proxyHeaders(proxy) },
    }
    : { ...connectionOptions(address, signal), headers };
  const options = { ...route, method: body === undefined ? "GET" : "POST" };
  signal.throwIfAborted();
  const sent = (isSecure ? secureRequest : plainRequest)(url, options);
  const { promise, resolve, reject } = Promise.withResolvers<ServerResponse>();
  const abort = () => reject(signal.reason);
  signal.addEventListener("abort", abort);
  sent.on("error", reject);
  sent.on("response", (response) => readResponse(response, address.server).then(resolve, reject));
  sent.end(body);
  try {
    const response = await promise;
    if (isForwarded && response.status === 407) {
      throw new ProxyError(proxy, "refused the request (HTTP 407)", response.status);
    }
    const problem = reverseProxyError(response.status, response.headers, url, address.server);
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
