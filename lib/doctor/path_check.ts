/** Tests each network path to one worker separately, and asks the worker about its disks. */

import { Failure } from "../base/failure.ts";
import type { PeerId } from "../base/id.ts";
import { formatDuration } from "../base/time.ts";
import { dialPort } from "../net/paths/direct_dial.ts";
import { diskAmount } from "../os/disk_space.ts";
import type { DiskReport } from "../protocol/link/disk_message.ts";
import { workerName } from "../protocol/name/peer_name.ts";
import type { LinkedSession } from "../remote/room/linked_session.ts";
import type { Figures, Finding, Part } from "./finding.ts";
import { checkLargePackets, MTU_ADVICE } from "./packet_check.ts";
import { LargePacketsLost } from "./path_speed.ts";
import { ProbeLink, type ProbeLinkOptions } from "./probe_link.ts";
import { disksOf } from "./worker_check.ts";

/** Tests the relay first, because the worker announces its direct port over that link. */
export async function* checkPaths(
  worker: PeerId,
  linked: LinkedSession,
  options: ProbeLinkOptions,
): AsyncGenerator<Finding> {
  const name = workerName(worker);
  let disks: DiskReport | undefined;
  let relayFault: Finding | undefined;
  try {
    await using tried = await ProbeLink.open("relay", worker, linked, options);
    yield await measurePath("relay", `Connected to ${name} through the server`, tried);
    yield await checkPort(name, tried);
    disks = await tried.disks();
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const lost = await checkLargePackets(options);
    if (lost !== undefined) return yield lost;
    relayFault = error instanceof LargePacketsLost
      ? packetsLost("relay", `${name} through the server`)
      : relayFailed(error);
  }
  try {
    await using tried = await ProbeLink.open("webrtc", worker, linked, options);
    // Blame the relay only now that the worker is known to respond.
    if (relayFault !== undefined) yield relayFault;
    yield await measurePath("webrtc", `Connected to ${name} directly over WebRTC`, tried);
    disks ??= await tried.disks();
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    if (error instanceof LargePacketsLost) yield packetsLost("webrtc", `${name} over WebRTC`);
    else yield relayFault === undefined ? webrtcBlocked(name) : workerUnreachable(name, error);
  }
  if (disks !== undefined) yield* disksOf(name, disks);
}

function relayFailed({ message: cause }: Failure): Finding {
  const next = "check that any proxy passes WebSockets for /relay as well as /ws, and " +
    "that the server runs the same version and has not reached its relay limit";
  const message = `The connection through the server failed: ${cause}`;
  return { part: "relay", result: "warning", message, next };
}

function packetsLost(part: Part, route: string): Finding {
  const message = `Small packets reach ${route}, but large packets are lost`;
  return { part, result: "warning", message, next: MTU_ADVICE };
}

function webrtcBlocked(name: string): Finding {
  const message = `Cannot connect to ${name} directly over WebRTC`;
  const next = "allow UDP in the firewall of this computer or the worker";
  return { part: "webrtc", result: "warning", message, next };
}

function workerUnreachable(name: string, { message: cause, kind }: Failure): Finding {
  const message = `Cannot reach ${name}, directly or through the server: ${cause}`;
  const next =
    "check the worker's computer; the worker may be frozen or disconnected from the server";
  return { part: "worker", result: "error", message, next, kind };
}

/** Tries to migrate the link to the TCP port that the worker announced, if any. */
async function checkPort(name: string, tried: ProbeLink): Promise<Finding> {
  const { port } = tried;
  const next = "transfers still work, but they are faster on the lab's network or VPN";
  const warning = (message: string): Finding => ({
    part: "direct",
    result: "warning",
    message,
    next,
  });
  if (port === undefined) return warning(`${name} has no open port for direct transfers`);
  const path = await dialPort(port);
  if (path === undefined) {
    return warning(`Cannot reach port ${port.port} on ${name} (${port.addresses.join(", ")})`);
  }
  if (!await tried.moveTo(path)) {
    return warning(`Port ${port.port} on ${name} is open, but the connection failed`);
  }
  try {
    return await measurePath("direct", `Connected to ${name} directly over TCP`, tried);
  } catch (error) {
    if (!(error instanceof LargePacketsLost)) throw error;
    return packetsLost("direct", `port ${port.port} on ${name}`);
  }
}

async function measurePath(part: Part, message: string, tried: ProbeLink): Promise<Finding> {
  const { rttMs, bytesPerSecond } = await tried.pace();
  const pace = `round trip ${formatDuration(rttMs)}, ${diskAmount(bytesPerSecond)}/s`;
  const figures: Figures = { rtt_ms: rounded(rttMs), mb_per_s: rounded(bytesPerSecond / 1e6) };
  return { part, result: "ok", message: `${message}, ${pace}`, figures };
}

function rounded(value: number): number {
  return Math.round(value * 10) / 10;
}
