/** Checks whether a room has converged, and describes why it has not. */

import { isDeepStrictEqual } from "node:util";
import { electAdmin } from "../../../../lib/mesh/election/candidate.ts";
import { slotsOf } from "../../../../lib/protocol/worker/slots.ts";
import { gpuMemoryMb } from "../../../../lib/protocol/worker/worker.ts";
import type { SimTime } from "../base/timeline.ts";
import type { WorkerLife } from "../world/worker_life.ts";
import type { World } from "../world/world.ts";

/** Returns the worker that must lead: the highest ranked live one. */
export function bestOf(lives: readonly WorkerLife[]): string | undefined {
  return electAdmin(
    lives.map(({ peerId, metadata }) => ({ peerId, gpuMemoryMb: gpuMemoryMb(metadata) })),
  );
}

/**
 * Describes a worker that believes a dead one to be alive, if any. Workers that died, started or
 * recovered after `before` are ignored.
 */
export function unnoticedDeathIn(world: World, before: SimTime = Infinity): string | undefined {
  const spared = new Set<string>(
    world.machines.flatMap(({ life }) =>
      life !== undefined && (life.state !== "dead" || life.unsettledAt > before)
        ? [life.peerId]
        : []
    ),
  );
  for (const { name, view, unsettledAt } of world.lives) {
    if (unsettledAt > before) continue;
    for (const [peerId, liveness] of view.liveness) {
      if (!spared.has(peerId) && (liveness === "alive" || liveness === "suspect")) {
        return `${name} holds the dead ${peerId} for ${liveness}`;
      }
    }
  }
  return undefined;
}

/** Describes why the room has not converged, or returns `undefined` if it has. */
export function pending(world: World): string | undefined {
  const lives = world.lives;
  const best = bestOf(lives);
  const unnoticed = unnoticedDeathIn(world);
  if (unnoticed !== undefined) return unnoticed;
  let heads: string | undefined;
  for (const life of lives) {
    const view = life.view;
    const name = life.name;
    if (view.partitioned) return `${name} believes that it is partitioned`;
    // The liveness referee limits how long a worker may trust a dead socket.
    if (life.serverLine.soundSince === Infinity) return `${name} has no working socket`;
    if (view.quorum === "witness") return `${name} needs the server as its witness`;
    if (view.admin !== best) return `${name} follows ${view.admin ?? "nobody"}, not ${best}`;
    if (view.leads !== (name === best)) {
      return `${name} ${view.leads ? "leads" : "does not lead"}, but ${best} is the best`;
    }
    for (const other of lives) {
      if (other === life) continue;
      const liveness = view.liveness.get(other.peerId) ?? "not known";
      if (liveness !== "alive") return `${name} holds the living ${other.name} for ${liveness}`;
      if (!view.links.includes(other.peerId)) return `${name} has no link to ${other.name}`;
      const seen = view.entries.get(other.peerId);
      const [is, was] = [shownBy(other), seen && slotsOf(seen)].map(statusesOf);
      if (was !== is || seen?.incarnation !== other.incarnation) {
        return `${name} sees ${other.name} as ${was}, not ${is}`;
      }
    }
    const wrong = lives.map((other) => misreading(view, other)).find((word) => word !== undefined);
    if (wrong !== undefined) return `${name} ${wrong}`;
    const unserved = view.waiting.find(({ is_present }) => is_present);
    if (unserved !== undefined) return `${unserved.job_id} still waits, says ${name}`;
    const [held] = view.held.values();
    if (held !== undefined) return `${name} is held for ${held.job_id}`;
    if (view.dialling > 0) return `${name} still dials`;
    const [again] = view.retries.keys();
    if (again !== undefined) return `${name} will dial ${again} again`;
    heads ??= view.heads.join();
    if (view.heads.join() !== heads) return `${name} has another room state than ${lives[0]?.name}`;
  }
  for (const { name, request } of world.queuers) {
    if (request !== undefined) return `${name} waits for ${request.jobId}`;
  }
  const runs = lives.find(({ jobService }) => jobService?.jobs[0] !== undefined);
  if (runs !== undefined) return `${runs.name} has ${runs.jobService?.jobs[0]?.jobId}`;
  const { peerId, term } = world.server.admin;
  if (lives.length > 0 && peerId !== best) {
    return `The server holds ${peerId ?? "nobody"} for the admin, not ${best}`;
  }
  for (const { name, view } of lives) {
    if (view.term !== term) return `${name} is in term ${view.term}, the server in ${term}`;
  }
  return staleMetadataIn(world);
}

/** Describes the first worker whose status or metadata is outdated on the server. */
function staleMetadataIn({ lives, server }: World): string | undefined {
  for (const { name, peerId, node: { serverMetadata } } of lives) {
    const listed = server.metadataOf(peerId);
    if (isDeepStrictEqual(listed, serverMetadata)) continue;
    return `The server lists ${name} as ${JSON.stringify(listed)}, not ${
      JSON.stringify(serverMetadata)
    }`;
  }
  return undefined;
}

/**
 * Returns the slots that a worker's entry must show. A free slot that is held for a queued job
 * shows as reserved.
 */
export function shownBy({ slots, view: { held } }: WorkerLife): WorkerLife["slots"] {
  return slots.map((work, slot) => {
    const job = held.get(slot);
    return job === undefined ? work : { status: "reserved", current_job: job };
  });
}

/** Joins the statuses of the slots into one string. */
export function statusesOf(slots: WorkerLife["slots"] | undefined): string {
  return slots?.map(({ status }) => status).join() ?? "absent";
}

/** Describes how a view's copy of `other`'s entry is wrong, other than in its status. */
function misreading({ entries }: WorkerLife["view"], other: WorkerLife): string | undefined {
  const seen = entries.get(other.peerId);
  if (seen === undefined) return `has no entry of ${other.name}`;
  for (const [slot, { current_job: job }] of shownBy(other).entries()) {
    const read = slotsOf(seen)[slot]?.current_job;
    if (isDeepStrictEqual(read, job)) continue;
    return `sees ${other.name} with job ${read?.job_id}, not ${job?.job_id}`;
  }
  return isDeepStrictEqual(seen.metadata, other.metadata)
    ? undefined
    : `sees other metadata of ${other.name} than it has`;
}
