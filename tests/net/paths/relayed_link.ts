/** Links a client to a worker through a real server's relay. */

import { SILENT_LOG } from "../../../lib/base/log.ts";
import { Session } from "../../../lib/remote/room/session.ts";
import { WorkerClient } from "../../../lib/remote/room/worker_client.ts";
import type { RoomAccess } from "../../../lib/settings/config.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { OfferingBackend } from "../../remote/room/memory_room.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { until } from "../../support/condition.ts";
import { Process } from "../room/worker_process.ts";

interface RelayedLink {
  readonly worker: Process;
  readonly session: Session;
  readonly link: WorkerClient;
  /** Gets the reason when the link ends. */
  readonly lost: readonly string[];
}

/** Starts the worker `name` and connects to it. */
export async function relayedLink(room: RoomAccess, name: string): Promise<RelayedLink> {
  await automergeReady();
  const identity = temporaryIdentity();
  const worker = new Process(room, new OfferingBackend(), identity, name, 1);
  await until("the worker", () => worker.isRegistered);
  const { signal } = new AbortController();
  const options = { room, identity: temporaryIdentity(), iceServers: [], log: SILENT_LOG, signal };
  const session = await Session.open(options);
  // Links of different in-memory backends never connect, so only the relay remains.
  const reach = { backend: new OfferingBackend(), session, options };
  const lost: string[] = [];
  const link = await WorkerClient.open(identity.peerIdOf(name), reach, {
    lost: ({ message }) => void lost.push(message),
  });
  return { worker, session, link, lost };
}
