/** Passes the requests of a room's clients and keepers on to the parts of a worker. */

import { join } from "node:path";
import { DiskProbe } from "../files/mounts/disk_probe.ts";
import { sendToPeer } from "../net/room/link_sending.ts";
import type { MeshPeerHandlers } from "../net/room/mesh_peer_handlers.ts";
import type { JobHost } from "./job_host.ts";
import { ProgressReports } from "./jobs/progress_reports.ts";
import type { WorkerBase } from "./worker_base.ts";
import type { WorkerOptions } from "./worker_options.ts";

/** The keeper sees each message and each piece of data first, and takes those of its copies. */
export function jobHandlers(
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

export function queryHandlers(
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
