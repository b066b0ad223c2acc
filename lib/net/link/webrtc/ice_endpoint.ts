/** Parses STUN and TURN addresses (RFC 7064, 7065), and selects those that a backend can use. */

import { unescape } from "node:querystring";
import type { Log } from "../../../base/log.ts";
import type { IceServer, LinkOptions, WebRtcName } from "../lifecycle/link.ts";

/** A parsed STUN or TURN server. */
export interface IceEndpoint {
  readonly kind: "stun" | "turn";
  /** A name or an IP address, without brackets. */
  readonly host: string;
  readonly port: number;
  readonly transport: "udp" | "tcp" | "tls";
  readonly username: string;
  readonly credential: string;
}

/** The options of a link, with only the servers that its backend can use. */
export interface BackendLinkOptions extends Omit<LinkOptions, "iceServers"> {
  readonly iceServers: readonly IceEndpoint[];
}

/** Also accepts `//` and `user:password@` before the host, as libdatachannel does. */
const ICE_URL =
  /^(stun|turn)(s?):\/{0,2}(?:([^:@]*)(?::([^@]*))?@)?(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d+))?\/?(?:\?transport=(udp|tcp|tls))?$/i;
const PLAIN_PORT = 3478;
const TLS_PORT = 5349;
const PORT_MAX = 65_535;
/** The native library ignores further TURN servers. werift uses them all. */
const NATIVE_TURN_SERVERS_MAX = 2;
/** Distinct warnings per process. The signaling server may announce new entries at any time. */
const WARNINGS_MAX = 64;

/** Returns the parts of `server`, or `undefined` if its address is invalid. */
export function parseIceServer(server: IceServer): IceEndpoint | undefined {
  const [, scheme, secure, user = "", password = "", ipv6, name, portText, query = "udp"] =
    ICE_URL.exec(server.url) ?? [];
  const host = ipv6 ?? name;
  const wanted = query.toLowerCase();
  const transport = secure || wanted === "tls" ? "tls" : wanted === "tcp" ? "tcp" : "udp";
  const port = Number(portText ?? (transport === "tls" ? TLS_PORT : PLAIN_PORT));
  if (host === undefined || port < 1 || port > PORT_MAX) return undefined;
  return {
    kind: scheme?.toLowerCase() === "stun" ? "stun" : "turn",
    host,
    port,
    transport,
    username: server.username ?? unescape(user),
    credential: server.credential ?? unescape(password),
  };
}

/** Drops the servers that a backend would reject or silently ignore, and warns once about each. */
export class IceServerFilter {
  readonly #backend: WebRtcName;
  readonly #log: Log;
  readonly #warnings = new Set<string>();

  constructor(backend: WebRtcName, log: Log) {
    this.#backend = backend;
    this.#log = log;
  }

  /** The usable entries of `servers`, in order and without duplicates. */
  usable(servers: readonly IceServer[]): readonly IceEndpoint[] {
    const usable = new Map<string, IceEndpoint>();
    for (const server of servers) {
      const endpoint = parseIceServer(server);
      if (endpoint === undefined) {
        this.#warn(server, "the address must have the form stun:HOST:PORT or turn:HOST:PORT");
        continue;
      }
      const key = JSON.stringify(endpoint);
      if (usable.has(key)) continue;
      const problem = this.#problem(endpoint, [...usable.values()]);
      if (problem === undefined) usable.set(key, endpoint);
      else this.#warn(server, problem);
    }
    return [...usable.values()];
  }

  #problem(endpoint: IceEndpoint, earlier: readonly IceEndpoint[]): string | undefined {
    const { kind, transport, username, credential } = endpoint;
    if (kind === "stun") return transport === "udp" ? undefined : "STUN works only over UDP";
    if (username === "" || credential === "") return "TURN needs a username and a credential";
    if (this.#backend === "werift") return undefined;
    if (transport !== "udp") return "TURN over TCP or TLS needs --rtc werift";
    return earlier.filter((other) => other.kind === "turn").length < NATIVE_TURN_SERVERS_MAX
      ? undefined
      : `the native backend's limit of TURN servers is ${NATIVE_TURN_SERVERS_MAX}`;
  }

  #warn({ url }: IceServer, problem: string): void {
    const text = `Ignoring the ICE server ${url.replace(/:.*@/, ":")}: ${problem}`;
    if (this.#warnings.has(text) || this.#warnings.size >= WARNINGS_MAX) return;
    this.#warnings.add(text);
    this.#log.write("warning", text);
  }
}
