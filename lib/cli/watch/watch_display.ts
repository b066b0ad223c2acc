/** Formats the changes in a watched room as text or JSON. `watch_screen.ts` prints them. */

import type { PeerId } from "../../base/id.ts";
import { formatDuration } from "../../base/time.ts";
import type { RoomChange } from "../../remote/room/room_change.ts";
import type { WatchEvent } from "../../remote/room/room_watch.ts";
import { personOf } from "../../protocol/member/person.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { propertyOf } from "../../protocol/worker/property.ts";
import { slotsOf } from "../../protocol/worker/slots.ts";
import type { CurrentJob, WorkerView } from "../../protocol/worker/worker.ts";
import { localTime } from "../terminal/local_time.ts";

/** A change in the room, or in the connection that watches it. */
export type WatchUpdate = RoomChange | Exclude<WatchEvent, { readonly type: "changed" }>;

/** The time of an update, and how stale the room state was then. */
export interface WatchUpdateTime {
  /** Unix time in milliseconds. */
  readonly wallMs: number;
  readonly stale: boolean;
  readonly staleMs: number;
}

/** The keys that only some updates have. */
interface WatchFacts {
  readonly worker?: WorkerView;
  readonly before?: Pick<WorkerView, "status" | "current_job" | "slots" | "alive">;
  readonly admin_peer_id?: PeerId | null;
  readonly before_peer_id?: PeerId | null;
  readonly term?: number;
  readonly epoch?: number;
  readonly peer_id?: PeerId;
  readonly rtc?: string;
  readonly took_ms?: number;
  readonly reason?: string;
}

/** One line of `discover --watch --json`. */
export interface WatchUpdateJson extends WatchFacts {
  readonly event: WatchUpdate["type"];
  readonly time: string;
  readonly via: "replica";
  readonly stale: boolean;
  readonly stale_ms: number;
}

/** Returns a worker's display name. */
type NameOf = (peerId: PeerId) => string;

/** Returns a line such as `12:03:04 gpu-a available → busy (job-… from ann)`. */
export function watchUpdateLine(
  update: WatchUpdate,
  { wallMs, stale, staleMs }: WatchUpdateTime,
  nameOf: NameOf,
): string {
  const age = stale && update.type.startsWith("worker_")
    ? ` [stale for ${formatDuration(staleMs)}]`
    : "";
  return `${localTime(wallMs, "second").slice(-8)} ${cleanText(textOf(update, nameOf))}${age}`;
}

/** Returns an update as a `--json` object. */
export function watchUpdateJson(
  update: WatchUpdate,
  { wallMs, stale, staleMs }: WatchUpdateTime,
): WatchUpdateJson {
  return {
    event: update.type,
    time: new Date(wallMs).toISOString(),
    via: "replica",
    stale,
    stale_ms: staleMs,
    ...factsOf(update),
  };
}

function textOf(update: WatchUpdate, nameOf: NameOf): string {
  switch (update.type) {
    case "worker_came":
      return `${nameOf(update.worker.peer_id)} ${stateOf(update.worker)}`;
    case "worker_left":
      return `${nameOf(update.worker.peer_id)} left`;
    case "worker_changed":
      return `${nameOf(update.worker.peer_id)} ${differenceOf(update.before, update.worker)}`;
    case "admin_changed":
      return update.admin === null
        ? "no admin"
        : `admin is ${nameOf(update.admin)} (term ${update.term})`;
    case "staleness_changed":
      return update.stale
        ? `stale: no updates from the room for ${formatDuration(update.staleMs)}`
        : "up to date again";
    case "watching":
      return `watching ${nameOf(update.worker)} (${update.rtc} connection, ${
        update.tookMs.toFixed(0)
      } ms)`;
    case "lost":
      return `lost ${nameOf(update.worker)}, looking for another worker: ${update.reason}`;
    case "waiting":
      return `trying again: ${update.reason}`;
  }
  return update satisfies never;
}

function factsOf(update: WatchUpdate): WatchFacts {
  switch (update.type) {
    case "worker_came":
    case "worker_left":
      return { worker: update.worker };
    case "worker_changed": {
      const { status, current_job, slots, alive } = update.before;
      return {
        worker: update.worker,
        before: { status, current_job, ...(slots && { slots }), alive },
      };
    }
    case "admin_changed":
      return {
        admin_peer_id: update.admin,
        before_peer_id: update.before,
        term: update.term,
        epoch: update.term,
      };
    case "staleness_changed":
      return {};
    case "watching":
      return { peer_id: update.worker, rtc: update.rtc, took_ms: update.tookMs };
    case "lost":
      return { peer_id: update.worker, reason: update.reason };
    case "waiting":
      return { reason: update.reason };
  }
  return update satisfies never;
}

function stateOf(worker: WorkerView): string {
  const states = slotsOf(worker).map((slot) =>
    `${gpuText(worker, slot)}${slot.status}${jobText(slot.current_job)}`
  );
  return `${states.join(", ")}${worker.alive ? "" : ", offline"}`;
}

/** Returns a prefix such as `GPU 2 ` if the worker has several GPUs. */
function gpuText({ slots }: WorkerView, { metadata }: WorkerView): string {
  return slots === undefined ? "" : `GPU ${propertyOf(metadata, "gpu_index") ?? "?"} `;
}

function differenceOf(before: WorkerView, after: WorkerView): string {
  const differences = slotsOf(after).flatMap((slot, position) => {
    const { status, current_job } = slotsOf(before)[position] ?? slot;
    if (status === slot.status && current_job?.job_id === slot.current_job?.job_id) return [];
    const from = status === slot.status ? "" : `${status} → `;
    return [`${gpuText(after, slot)}${from}${slot.status}${jobText(slot.current_job)}`];
  });
  if (before.alive !== after.alive) {
    differences.push(after.alive ? "is responding again" : "is not responding");
  }
  if (before.incarnation !== after.incarnation) differences.push("has restarted");
  else if (differences.length === 0) differences.push("has updated its properties");
  return differences.join(", ");
}

function jobText(job: CurrentJob | null): string {
  return job === null ? "" : ` (${job.job_id} from ${personOf(job)})`;
}
