/**
 * The properties that announce a pool. A pool is listed as a worker in permanent maintenance, so
 * jobs wait for it, and none is sent to it (docs/dev/jobs.md#pools).
 */

import { z } from "zod";
import { isPeerId, type PeerId } from "../../base/id.ts";
import { SLOTS_MAX, WORKERS_MAX } from "../../base/limits.ts";
import { bindingIn, haveOneKey } from "../name/identity.ts";
import { workerName } from "../name/peer_name.ts";
import type { Listed } from "./match.ts";
import { propertyOf } from "./property.ts";

/**
 * Every possible seat number, including those of an earlier run of the pool with a higher limit.
 */
export const SEATS: readonly number[] = Array.from({ length: WORKERS_MAX - 1 }, (_, at) => at + 1);

/** The properties that a pool must have, with their limits. */
const announcementSchema = z.object({
  pool: z.string(),
  pool_status: z.string(),
  pool_start_at_ms: z.number().min(0).max(8e15).nullable(),
  pool_reason: z.string().nullable(),
  pool_gpus: z.int().min(1).max(SLOTS_MAX),
  pool_gpu_memory_mb: z.number().nullable(),
});
export type PoolAnnouncement = z.infer<typeof announcementSchema>;

/** Returns a pool's announcement, or `undefined` if `member` is not a pool. */
export function announcementOf(member: Pick<Listed, "metadata">): PoolAnnouncement | undefined {
  const { properties } = member.metadata;
  return "pool" in properties ? announcementSchema.safeParse(properties).data : undefined;
}

/** Whether `member` starts workers instead of running jobs. */
export function isPool(member: Pick<Listed, "metadata">): boolean {
  return announcementOf(member) !== undefined;
}

/** The pool that started `worker`. Only a worker that has the pool's key can claim one. */
export function poolOf(worker: Pick<Listed, "peer_id" | "metadata">): PeerId | undefined {
  const pool = propertyOf(worker.metadata, "started_by");
  const isOwn = pool !== undefined && isPeerId(pool) && haveOneKey(pool, worker.peer_id);
  return isOwn ? pool : undefined;
}

/** The name of the worker in a pool's seat. */
export function seatName(pool: string, seat: number): string {
  return `${pool}-${seat}`;
}

/** Every worker that `member` may have started; none if it is not a pool. */
export function seatsOf(member: Pick<Listed, "peer_id" | "metadata">): readonly PeerId[] {
  if (!isPool(member)) return [];
  const { peer_id: id } = member;
  return SEATS.map((seat) => seatName(workerName(id), seat) + bindingIn(id)).filter(isPeerId);
}

/** Returns the worker that a pool would start. Any other member is returned unchanged. */
export function prospectiveWorker(member: Listed): Listed {
  const pool = announcementOf(member);
  if (pool === undefined) return member;
  // The only way to learn of an unknown GPU is to start a worker.
  const gpu_memory_mb = pool.pool_gpu_memory_mb ?? Number.MAX_SAFE_INTEGER;
  const { metadata } = member;
  const slot = { status: "available", current_job: null, properties: {} } as const;
  return {
    ...member,
    metadata: { ...metadata, properties: { ...metadata.properties, gpu_memory_mb } },
    ...(pool.pool_gpus > 1 && { slots: Array.from({ length: pool.pool_gpus }, () => slot) }),
  };
}

/** Returns a pool's status, as a phrase to follow its name. Times are in the reader's time zone. */
export function poolText(pool: PoolAnnouncement, nowMs: number): string {
  const { pool_status: status, pool_start_at_ms: atMs, pool_reason: reason } = pool;
  const when = atMs === null || atMs < nowMs ? "" : `, about ${timeOfDay(atMs, nowMs)}`;
  return `${status}${when}${reason === null ? "" : ` (${reason})`}`;
}

/** `14:20`, or `Dec 27 14:20` on another day. */
function timeOfDay(atMs: number, nowMs: number): string {
  const at = new Date(atMs);
  const today = new Date(nowMs).toDateString();
  const time = at.toTimeString().slice(0, 5);
  return at.toDateString() === today ? time : `${at.toDateString().slice(4, 10)} ${time}`;
}
