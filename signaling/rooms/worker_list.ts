/** Answers worker queries from the server's own records, for clients that cannot ask the admin. */

import { type Instant, msBetween } from "../../lib/base/time.ts";
import {
  type Filters,
  type WorkerList,
  WORKERS_LISTED_MAX,
} from "../../lib/protocol/worker/query.ts";
import { gpuMemoryMb, type WorkerView } from "../../lib/protocol/worker/worker.ts";
import { matchesPeer, reportedStatus } from "./match.ts";
import { isStandalone, type Member, type ServerRoom } from "./room.ts";

/**
 * Lists the matching workers, with the most GPU memory first. The list is marked stale while the
 * room has no admin, because workers may then be cut off from each other or from the server.
 */
export function listRoomWorkers(room: ServerRoom, filters: Filters, now: Instant): WorkerList {
  const workers = room.members.filter(isListed);
  const since = room.keepsRegistry ? room.vacantSince : undefined;
  return {
    workers: matchingViews(room, workers, filters, now).sort(byGpuMemory),
    total_count: workers.length,
    admin_peer_id: room.admin?.peer_id ?? null,
    term: room.term,
    stale: since !== undefined,
    stale_ms: since === undefined ? 0 : Math.max(0, msBetween(since, now)),
  };
}

/** Completes the admin's list with the standalone workers, which only the server knows. */
export function withStandaloneWorkers(
  list: WorkerList,
  room: ServerRoom,
  filters: Filters,
  now: Instant,
): WorkerList {
  const standalone = room.members.filter(isListed).filter(isStandalone);
  if (standalone.length === 0) return list;
  // The admin may remember one of them from a time when it was in the mesh.
  const ids = new Set(standalone.map(({ peer_id }) => peer_id));
  const meshed = list.workers.filter(({ peer_id }) => !ids.has(peer_id));
  const workers = [...meshed, ...matchingViews(room, standalone, filters, now)].sort(byGpuMemory);
  const leftOut = (list.left_out ?? 0) + Math.max(0, workers.length - WORKERS_LISTED_MAX);
  return {
    ...list,
    workers: workers.slice(0, WORKERS_LISTED_MAX),
    ...(leftOut > 0 && { left_out: leftOut }),
    total_count: list.total_count - (list.workers.length - meshed.length) + standalone.length,
  };
}

function isListed(member: Member): boolean {
  return member.role === "worker" && reportedStatus(member) !== "left";
}

function matchingViews(
  room: ServerRoom,
  workers: readonly Member[],
  filters: Filters,
  now: Instant,
): WorkerView[] {
  return workers.filter((worker) => matchesPeer(worker, filters)).map((worker) => ({
    peer_id: worker.peer_id,
    incarnation: worker.incarnation,
    status: reportedStatus(worker),
    // Only the room state, which the server lacks, has the current job.
    current_job: null,
    metadata: worker.metadata,
    is_admin: room.admin === worker,
    alive: true,
    last_heard_ms: Math.max(0, msBetween(worker.heardAt, now)),
  }));
}

function byGpuMemory(a: WorkerView, b: WorkerView): number {
  return gpuMemoryMb(b.metadata) - gpuMemoryMb(a.metadata) || (a.peer_id < b.peer_id ? -1 : 1);
}
