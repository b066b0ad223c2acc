/**
 * Checks a signaling server's DNS name, port, certificate and health endpoint, and the clock skew.
 */

import { lookup } from "node:dns/promises";
import { formatDuration, msBetween, SECOND_MS } from "../base/time.ts";
import { requestServer } from "../net/paths/server_connection.ts";
import { type Endpoint, endpointOf, proxyOf, throughProxy } from "../net/paths/server_proxy.ts";
import {
  explainBlockedNetwork,
  explainConnectionError,
  NEW_ADDRESS_ADVICE,
} from "../net/paths/connection_error.ts";
import { connectionCodes, connectTcp } from "../net/paths/tcp_connection.ts";
import { healthSchema, skewText } from "../net/room/server_clock.ts";
import { systemClock } from "../os/clock.ts";
import { decodeJson } from "../protocol/decoding/decode.ts";
import { SOFTWARE_VERSION } from "../protocol/name/version.ts";
import type { RoomAccess } from "../settings/config.ts";
import type { Finding } from "./finding.ts";
import { answersSmallRequest, checkLargePackets, MTU_ADVICE } from "./packet_check.ts";

/** Timeout for connecting and receiving the response. */
const ANSWER_MS = 5 * SECOND_MS;
/** Tolerated clock skew. Invites and sign-ins expire by the clock. */
const CLOCK_SKEW_MAX_MS = 60 * SECOND_MS;

export interface ServerCheckOptions {
  readonly room: Pick<RoomAccess, "server" | "authority">;
  readonly signal: AbortSignal;
  /** Overrides {@linkcode ANSWER_MS}. */
  readonly answerMs?: number;
}

/** Runs the checks in order, and stops at the first failure. */
export async function* checkServer(
  { room: { server, authority }, signal, answerMs = ANSWER_MS }: ServerCheckOptions,
): AsyncGenerator<Finding> {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(answerMs)]);
  const startedAt = systemClock.now();
  const proxy = proxyOf(server);
  const fault = proxy === undefined
    ? await portFault(endpointOf(new URL(server)), deadline)
    : await proxyFault(proxy, deadline);
  signal.throwIfAborted();
  if (fault !== undefined) return yield fault;
  const by = throughProxy(server);
  const answer = await requestServer({ server, authority }, { path: "/health", signal: deadline })
    .then(({ text }) => text, (error: unknown) => error);
  signal.throwIfAborted();
  if (typeof answer !== "string") {
    const fault = await explainConnectionError(answer, { server, authority }, signal);
    const check = { room: { server, authority }, signal, answerMs };
    const mayLosePackets = fault === undefined && server.startsWith("http:") &&
      await answersSmallRequest(check);
    const lost = mayLosePackets ? await checkLargePackets(check) : undefined;
    return yield lost ?? broken(
      fault === undefined
        ? `Connected to ${server}${by}, but received no response`
        : `Cannot connect to ${server}: ${fault.reason}`,
      fault?.next ?? silenceAdvice(server),
    );
  }
  const health = decodeJson(answer, healthSchema);
  if (!health.ok) {
    return yield broken(
      `The server at ${server}${by} is not a sleap-rtc signaling server`,
      "check the address in your invite",
    );
  }
  const { version, timestamp } = health.value;
  const tookMs = msBetween(startedAt, systemClock.now());
  const differs = version === SOFTWARE_VERSION ? "" : `, this computer has ${SOFTWARE_VERSION}`;
  const message = `${server} responded in ${
    formatDuration(tookMs)
  } (version ${version}${differs})${by}`;
  yield { part: "server", result: "ok", message };
  const aheadMs = systemClock.wallMs() - Date.parse(timestamp);
  if (Math.abs(aheadMs) <= CLOCK_SKEW_MAX_MS) return;
  yield {
    part: "clock",
    result: "warning",
    message: `This computer's clock is ${skewText(aheadMs)}`,
    next: "correct the clock or turn on automatic time; invites and sign-ins depend on it",
  };
}

/** A TLS handshake needs large packets, so their loss looks like a frozen server. */
function silenceAdvice(server: string): string {
  const advice = "check whether the server is frozen or a proxy is blocking the request";
  if (!server.startsWith("https:")) return advice;
  return `${advice}; if it works from other networks, this one may lose large packets: ${MTU_ADVICE}`;
}

/** Returns why a TCP connection fails, or `undefined` if it succeeds. */
async function portFault(
  { host: name, port }: Endpoint,
  signal: AbortSignal,
): Promise<Finding | undefined> {
  if (!await lookup(name).then(() => true, () => false)) {
    return broken(
      `Cannot find the host ${name} (DNS lookup failed)`,
      "check the name and your internet connection; you may need a VPN",
    );
  }
  try {
    (await connectTcp({ host: name, port }, signal)).destroy();
    return undefined;
  } catch (error) {
    const blocked = explainBlockedNetwork(error);
    if (blocked !== undefined) {
      return broken(`Cannot connect to ${name}: ${blocked.reason}`, blocked.next);
    }
    return connectionCodes(error).includes("ECONNREFUSED")
      ? broken(
        `${name} is reachable, but nothing is listening on port ${port}`,
        "run `sleap-rtc signal` on that computer; " + NEW_ADDRESS_ADVICE,
      )
      : broken(
        `${name} is not responding on port ${port}`,
        "check that it is running and that firewalls allow this TCP port; you may need a VPN; " +
          NEW_ADDRESS_ADVICE,
      );
  }
}

/** Like {@linkcode portFault}, with advice for a proxy, which the user does not operate. */
async function proxyFault(proxy: Endpoint, signal: AbortSignal): Promise<Finding | undefined> {
  const fault = await portFault(proxy, signal);
  if (fault === undefined) return undefined;
  const next = "check that HTTPS_PROXY, HTTP_PROXY and NO_PROXY are correct for this network";
  return broken(`Cannot reach the proxy: ${fault.message}`, next);
}

function broken(message: string, next: string): Finding {
  return { part: "server", result: "error", message, next, kind: "server_unreachable" };
}
