/**
 * Finds a route that carries small packets and silently drops large ones. A VPN or tunnel does that if its
 * MTU is too high and the ICMP messages that would say so are blocked (RFC 2923).
 */

import { randomBytes } from "node:crypto";
import { SECOND_MS } from "../base/time.ts";
import {
  requestServer,
  type ServerAddress,
  type ServerRequest,
} from "../net/paths/server_connection.ts";
import type { Finding } from "./finding.ts";

/** Twice this many characters fill more than an Ethernet packet, and stay within any proxy's header limit. */
const PADDING_BYTES = 1_500;
/** Higher: the server closes the incomplete request first, which passes for another fault. */
const ANSWER_MS = 5 * SECOND_MS;
/** How much longer the 80 kB of the response may take. Lower: a slow line passes for one that loses packets. */
const DOWNLOAD_FACTOR = 5;

/** The remedy if large packets vanish. */
export const MTU_ADVICE =
  "lower the MTU of the VPN or network interface, for example to 1280, or ask the network's " +
  "administrator to clamp the TCP MSS and to let ICMP through";

interface PacketCheck {
  readonly room: ServerAddress;
  readonly signal: AbortSignal;
  readonly answerMs?: number;
}

/**
 * Returns a finding if the server answers a small request, but a large request or response never arrives.
 *
 * @throws The signal's reason, if it is aborted.
 */
export async function checkLargePackets(options: PacketCheck): Promise<Finding | undefined> {
  const { room, answerMs = ANSWER_MS } = options;
  const headers = { "x-padding": randomBytes(PADDING_BYTES).toString("hex") };
  const sent = await ask({ path: "/health", headers }, options);
  const received = await ask({ path: "/openapi.json" }, {
    ...options,
    answerMs: DOWNLOAD_FACTOR * answerMs,
  });
  if (sent !== "silent" && received !== "silent") return undefined;
  // The server may have stopped answering altogether.
  if (!await answersSmallRequest(options)) return undefined;
  const direction = sent !== "silent" ? "from" : received !== "silent" ? "to" : "to and from";
  return {
    part: "server",
    result: "error",
    message: `Small packets reach ${room.server}, but large packets ${direction} it are lost`,
    next: MTU_ADVICE,
    kind: "server_unreachable",
  };
}

/** @throws The signal's reason, if it is aborted. */
export async function answersSmallRequest(options: PacketCheck): Promise<boolean> {
  return await ask({ path: "/health" }, options) === "answered";
}

async function ask(
  request: Pick<ServerRequest, "path" | "headers">,
  { room, signal, answerMs = ANSWER_MS }: PacketCheck,
): Promise<"answered" | "silent" | "failed"> {
  const late = AbortSignal.timeout(answerMs);
  const either = AbortSignal.any([signal, late]);
  const outcome = await requestServer(room, { ...request, isPlain: true, signal: either })
    .then(() => "answered" as const, () => late.aborted ? "silent" as const : "failed" as const);
  signal.throwIfAborted();
  return outcome;
}
