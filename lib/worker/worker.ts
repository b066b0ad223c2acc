/** A worker's life: it takes its folder, recovers its jobs, joins the mesh, serves and leaves. */

import { DirectPort } from "../net/paths/direct_port.ts";
import { MeshPeer } from "../net/room/mesh_peer.ts";
import { systemClock } from "../os/clock.ts";
import { dropScratch, isAllocationFolder } from "./allocation_folder.ts";
import { JobHost } from "./job_host.ts";
import { watchMaintenance } from "./maintenance_watch.ts";
import { Management } from "./management.ts";
import { PublishedEntry } from "./published_entry.ts";
import { jobHandlers, queryHandlers } from "./room_requests.ts";
import { takeFolder, type WorkerBase } from "./worker_base.ts";
import type { WorkerOptions, WorkerReady } from "./worker_options.ts";
import { WorkerShutdown } from "./worker_shutdown.ts";

/**
 * Runs a worker until `signal` is aborted.
 *
 * @throws {Failure} If the server refuses it, or another worker is using its folder.
 */
export async function runWorker(options: WorkerOptions): Promise<void> {
  const serving = new AbortController();
  await using base = await takeFolder(options);
  // Recover before joining the room, so that no recovered job's slot is leased to another.
  await using jobs = await JobHost.recover(options, base, serving.signal);
  const entry = new PublishedEntry(options, base.backend.name, jobs);
  const shutdown = new WorkerShutdown(options, { base, jobs }, serving.signal);
  using port = await openPort(options, base);
  const management = new Management(options, { jobs, entry, shutdown });

  // The mesh starts here. The peer registers with the signaling server, connects to every other
  // worker, takes part in the election of the admin, and replicates the room state.
  const peer: MeshPeer = new MeshPeer(base.backend, {
    room: options.room,
    identity: options.identity,
    iceServers: options.iceServers,
    peerId: base.peerId,
    incarnation: base.folder.incarnation,
    meshBackend: base.meshBackend,
    log: base.log,
    port,
    metadata: entry.metadata,
    gpus: jobs.slots.properties,
    doing: jobs.slots.work,
    handlers: {
      registered: (roomName, workersMax) => {
        management.begin(peer, workersMax);
        jobs.tested.then(() => options.ready(readyInfo(options, base, roomName)));
      },
      failed: (failure) => shutdown.failAfterJobs(failure),
      ...jobHandlers(base, jobs),
      ...queryHandlers(options, base, jobs),
    },
  });
  entry.publishTo(peer);
  base.books.enter(peer, (hold) => entry.setHold(hold));
  jobs.failover.watch(peer);

  const watching = watchMaintenance(options, { base, jobs, entry, shutdown }, serving.signal);
  try {
    await shutdown.wait();
  } finally {
    serving.abort();
    await shutdown.reportLastCopies(watching);
    const { leavesJobs } = shutdown;
    // Stop the jobs before leaving, so that their clients get the verdicts.
    await jobs.stop(leavesJobs ? "leave_job" : "end_job");
    entry.close();
    await options.waits.step("its connections to close", peer.leave());
    await management.end();
    await releaseFolder(options, base, leavesJobs);
  }
}

async function openPort(
  { directPort: port }: WorkerOptions,
  { folder, log }: WorkerBase,
): Promise<DirectPort | undefined> {
  if (port === undefined) return undefined;
  return await DirectPort.open({ port, folder: folder.path, clock: systemClock, log });
}

function readyInfo(
  { room }: WorkerOptions,
  { peerId, backend }: WorkerBase,
  roomName: string | undefined,
): WorkerReady {
  const named = roomName === undefined ? {} : { room_name: roomName };
  return { peer_id: peerId, room_id: room.roomId, ...named, rtc: backend.name };
}

/** A trainer that keeps running needs the folder's cache and its claim. */
async function releaseFolder(
  { waits }: WorkerOptions,
  { folder, renewals, log }: WorkerBase,
  leavesJobs: boolean,
): Promise<void> {
  if (isAllocationFolder(folder.path) && !leavesJobs) {
    await waits.step("its cache to be removed", dropScratch(folder.path, log));
  }
  renewals[Symbol.dispose]();
  if (!leavesJobs) await waits.step("its folder to be released", folder.claim.release(log));
}
