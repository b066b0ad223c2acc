/** Workers, pools and waiting jobs for tests of pools. */

import type { PeerId } from "../../../lib/base/id.ts";
import { instant } from "../../../lib/base/time.ts";
import type { RoomWorker } from "../../../lib/pool/core/demand.ts";
import { Pool, type PoolSettings } from "../../../lib/pool/core/pool.ts";
import { jobIdSchema, peerIdSchema } from "../../../lib/protocol/name/name.ts";
import type { Needs, Waiting } from "../../../lib/protocol/worker/queue_message.ts";
import type { Metadata } from "../../../lib/protocol/worker/worker.ts";

/** Returns a peer ID for `name`, with a fingerprint made by repeating `key`. */
export function idOf(name: string, key = "a"): PeerId {
  return peerIdSchema.parse(`${name}-${key.repeat(20)}`);
}

/** A pool called `slurm` with eight seats, four of which it may use. */
export const POOL: PoolSettings = {
  self: idOf("slurm"),
  scheduler: "Slurm",
  seats: Array.from({ length: 8 }, (_, at) => idOf(`slurm-${at + 1}`)),
  workersMax: 4,
  gpus: 1,
  gpuMemoryMb: undefined,
};

/** Returns an available worker, by default with 16 GB. */
export function worker(
  name: string,
  properties: Metadata["properties"] = {},
  rest: Partial<RoomWorker> = {},
): RoomWorker {
  return {
    peer_id: idOf(name),
    incarnation: 1,
    status: "available",
    current_job: null,
    alive: true,
    metadata: { tags: [], properties: { gpu_memory_mb: 16_000, runners: ["demo"], ...properties } },
    ...rest,
  };
}

/** Returns the room entry of `POOL`. */
export function poolEntry(properties: Metadata["properties"] = {}): RoomWorker {
  const announced = { gpu_memory_mb: 0, ...new Pool(POOL).announcement(instant(0)), ...properties };
  return worker("slurm", announced, { status: "maintenance" });
}

/** Returns a queued job whose client is connected. */
export function request(ticket: number, needs: Partial<Needs> = {}): Waiting {
  return {
    job_id: jobIdSchema.parse(`job-number0${ticket}`),
    client_id: idOf("laptop", "b"),
    needs: { runner: "demo", min_gpu_memory_mb: 0, worker: null, ...needs },
    ticket,
    queued_at_ms: 0,
    is_present: true,
  };
}
