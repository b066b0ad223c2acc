/** Runs the checks of `doctor`, from the server to a worker, in dependency order. */

import { Failure } from "../base/failure.ts";
import { WEBSOCKET_ADVICE } from "../net/paths/reverse_proxy.ts";
import { clientName } from "../protocol/name/peer_name.ts";
import type { WorkerView } from "../protocol/worker/worker.ts";
import { LinkedSession } from "../remote/room/linked_session.ts";
import { namedWorker } from "../remote/room/named_worker.ts";
import type { Finding } from "./finding.ts";
import { checkLargePackets } from "./packet_check.ts";
import { checkPaths } from "./path_check.ts";
import type { ProbeLinkOptions } from "./probe_link.ts";
import { checkServer } from "./server_check.ts";
import { checkUdp } from "./udp_check.ts";
import { healthOf, shortcutsOf } from "./worker_check.ts";

/**
 * Yields each finding as soon as it is known. Skips the checks that depend on a failed one.
 *
 * @param wanted The name of the worker to check. Defaults to any live worker.
 * @throws The signal's reason, if it is aborted.
 */
export async function* diagnose(
  options: ProbeLinkOptions,
  wanted: string | undefined,
): AsyncGenerator<Finding> {
  for await (const finding of checkServer(options)) {
    yield finding;
    if (finding.result === "error") return;
  }
  let linked: LinkedSession;
  try {
    linked = await LinkedSession.open({ ...options, needsServer: true });
  } catch (error) {
    options.signal.throwIfAborted();
    if (!(error instanceof Failure)) throw error;
    const isSilent = error.kind === "server_unreachable";
    const lost = isSilent ? await checkLargePackets(options) : undefined;
    return yield lost ?? joinFailure(error, options.room.server);
  }
  await using _linked = linked;
  const { session } = linked;
  const room = session.roomName ?? options.room.roomId;
  const message = `Joined room ${room} as ${clientName(session.peerId)}`;
  yield { part: "room", result: "ok", message };
  yield await checkUdp([...options.iceServers, ...session.iceServers]);
  let workers: readonly WorkerView[];
  try {
    workers = (await session.discover({})).list.workers;
  } catch (error) {
    const isSilent = error instanceof Failure && error.kind === "server_unreachable";
    const lost = isSilent ? await checkLargePackets(options) : undefined;
    if (lost === undefined) throw error;
    return yield lost;
  }
  const present = workers.filter(({ status }) => status !== "left");
  const view = selectWorker(wanted, present);
  if (view === undefined) {
    const next = "run `sleap-rtc worker` on a computer with a GPU";
    const message = `Room ${room} has no workers`;
    return yield { part: "workers", result: "error", message, next, kind: "no_worker" };
  }
  if (view instanceof Failure) {
    const next = "run `sleap-rtc discover` to list the workers";
    return yield { part: "workers", result: "error", message: view.message, next, kind: view.kind };
  }
  yield healthOf(view);
  if (!view.alive) return;
  yield* shortcutsOf(view);
  yield* checkPaths(view.peer_id, linked, options);
}

/** Returns the named worker. Without a name, prefers a live one. */
function selectWorker(
  wanted: string | undefined,
  workers: readonly WorkerView[],
): WorkerView | Failure | undefined {
  if (wanted === undefined) return workers.find(({ alive }) => alive) ?? workers[0];
  const peerId = namedWorker(wanted, workers);
  return peerId instanceof Failure ? peerId : workers.find(({ peer_id }) => peer_id === peerId);
}

/** Explains a failure to join the room after the server has passed the HTTP health check. */
function joinFailure({ kind, message: cause }: Failure, server: string): Finding {
  if (kind !== "server_unreachable") {
    const next =
      "ask the room's owner for a new invite, or create a room with `sleap-rtc create-room`";
    return { part: "room", result: "error", message: cause, next, kind };
  }
  const message = `${server} responds, but the WebSocket connection failed`;
  return { part: "server", result: "error", message, next: WEBSOCKET_ADVICE, kind };
}
