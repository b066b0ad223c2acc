/** Joins a worker to its room, and passes the requests of clients and keepers on to its jobs. */

import { join } from "node:path";
import { MINUTE_MS } from "../base/time.ts";
import { DiskProbe } from "../files/mounts/disk_probe.ts";
import { DirectPort } from "../net/paths/direct_port.ts";
import { sendToPeer } from "../net/room/link_sending.ts";
import { MeshPeer } from "../net/room/mesh_peer.ts";
import type { MeshPeerHandlers } from "../net/room/mesh_peer_handlers.ts";
import { systemClock } from "../os/clock.ts";
import type { JobHost } from "./job_host.ts";
import { ProgressReports } from "./jobs/progress_reports.ts";
import { Management } from "./management.ts";
import type { PublishedEntry } from "./published_entry.ts";
import type { WorkerBase } from "./worker_base.ts";
import type { WorkerOptions } from "./worker_options.ts";
import type { WorkerShutdown } from "./worker_shutdown.ts";

/** Only a pool's manager has work left at the end, and each Slurm command may take a minute. */
const MANAGER_END_MS = 2 * MINUTE_MS;

interface ServedParts {
  readonly base: WorkerBase;
  readonly jobs: JobHost;
  readonly entry: PublishedEntry;
  readonly shutdown: Pick<WorkerShutdown, "over" | "begin" | "failAfterJobs">;
}

export class RoomService implements Disposable {
  readonly #options: WorkerOptions;
  readonly #parts: ServedParts;
  readonly #port: DirectPort | undefined;
  readonly #management: Management;
  readonly #peer: MeshPeer;

  private constructor(options: WorkerOptions, parts: ServedParts, port: DirectPort | undefined) {
    const { room, identity, iceServers } = options;
    const { base, jobs, entry, shutdown } = parts;
    const { peerId, meshBackend, log, books } = base;
    this.#options = options;
    this.#parts = parts;
    this.#port = port;
    this.#management = new Management(options.manager, shutdown.over);
    this.#peer = new MeshPeer(base.backend, {
      room,
      identity,
      peerId,
      incarnation: base.folder.incarnation,
      metadata: entry.metadata,
      gpus: jobs.slots.properties,
      doing: jobs.slots.work,
      iceServers,
      meshBackend,
      port,
      log,
      handlers: {
        registered: (roomName, workersMax) => this.#onRegistered(roomName, workersMax),
        failed: (failure) => shutdown.failAfterJobs(failure),
        ...jobHandlers(base, jobs),
        ...queryHandlers(options, base, jobs),
      },
    });
    entry.publishTo(this.#peer);
    jobs.addListener({ active: () => this.#management.noteActivity() });
    books.enter(this.#peer, (hold) => entry.setHold(hold));
    jobs.failover.watch(this.#peer);
  }

  /** Opens the worker's port, and starts to connect. `options.ready` is called once it is in the room. */
  static async join(options: WorkerOptions, parts: ServedParts): Promise<RoomService> {
    const { folder, log } = parts.base;
    using untilJoined = new DisposableStack();
    const port = options.directPort === undefined ? undefined : untilJoined.use(
      await DirectPort.open({
        port: options.directPort,
        folder: folder.path,
        clock: systemClock,
        log,
      }),
    );
    const service = new RoomService(options, parts, port);
    untilJoined.move();
    return service;
  }

  /** Publishes the last entry, says goodbye, and waits for the worker's manager. */
  async leave(): Promise<void> {
    const { waits } = this.#options;
    this.#parts.entry.close();
    await waits.step("its connections to close", this.#peer.leave());
    await waits.step("Slurm to cancel the pending workers", this.#management.end(), MANAGER_END_MS);
  }

  [Symbol.dispose](): void {
    this.#port?.[Symbol.dispose]();
  }

  #onRegistered(roomName: string | undefined, workersMax: number | undefined): void {
    const { room, ready } = this.#options;
    const { base, jobs, entry, shutdown } = this.#parts;
    this.#management.begin({
      peer: this.#peer,
      workersMax,
      describe: () => entry.changed(),
      drain: (notice, drainMs) => shutdown.begin(notice, { job: "ends", drainMs }),
    });
    const named = roomName === undefined ? {} : { room_name: roomName };
    const info = { peer_id: base.peerId, room_id: room.roomId, ...named, rtc: base.backend.name };
    jobs.tested.then(() => ready(info));
  }
}

/** The keeper sees each message and each piece of data first, and takes those of its copies. */
function jobHandlers(
  { books }: WorkerBase,
  { service, failover }: JobHost,
): Omit<MeshPeerHandlers, "registered" | "failed"> {
  return {
    records: books,
    tasks: failover,
    stepped: () => failover.keeper.stepped(),
    clientCame: (client, link) => service.onConnect(client, link),
    clientSaid: (client, message, link) => {
      if (failover.admits(client, link, message)) service.onMessage(client, message);
    },
    copyAsked: (client, link, request) => failover.onCopyRequest(client, link, request),
    clientSent: (client, index, offset, bytes) => {
      const isCopy = failover.keeper.intake.data(client, index, offset, bytes);
      if (!isCopy) service.data(client, index, offset, bytes);
    },
    clientLeft: (client, link) => service.leave(client, link),
    removed: (isRevoked) => {
      service.cancelRevoked(isRevoked);
      failover.keeper.cancelRevoked(isRevoked);
      books.endRemovedHold();
    },
  };
}

function queryHandlers(
  { folder, mounts }: WorkerOptions,
  { log }: WorkerBase,
  { service, failover }: JobHost,
): Pick<MeshPeerHandlers, "progress" | "disksAsked"> {
  const progress = new ProgressReports(join(folder, "jobs"), log);
  const disks = new DiskProbe({
    folder,
    mounts,
    evictableBytes: () => service.spareableBytes(),
    isOverQuota: () => service.cleaner.isOverQuota(),
    keepableBytes: () => failover.keeper.intake.keepableBytes(),
  });
  return {
    progress: (link, query) => progress.answer(query).then((report) => sendToPeer(link, report)),
    disksAsked: (link) => {
      disks.report().then((report) => sendToPeer(link, report), (error: unknown) => {
        log.write("warning", "Cannot check the disks", { error: String(error) });
      });
    },
  };
}
