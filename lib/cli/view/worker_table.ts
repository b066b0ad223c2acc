/** Formats a room's workers as a table with a footer. */

import { isAvailable } from "../../client/view/room_gpus.ts";
import type { PeerId } from "../../base/id.ts";
import { count, formatMemory } from "../../text/amount.ts";
import { formatDuration } from "../../base/time.ts";
import { namesAmong, ownerName, shownOwner } from "../../protocol/name/peer_name.ts";
import { cleanText, paint, wrapText } from "../../text/terminal_text.ts";
import { awaitsRestart, isTryingTrainer } from "../../protocol/worker/fitness.ts";
import { isLockedByOthers, isUsedByOthers } from "../../protocol/worker/gpu_fit.ts";
import { holdOn } from "../../protocol/worker/hold.ts";
import { announcementOf, isPool, poolText } from "../../protocol/worker/pool.ts";
import { type PropertyName, propertyOf } from "../../protocol/worker/property.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import { slotsOf } from "../../protocol/worker/slots.ts";
import { timeLeftMs } from "../../protocol/worker/time_left.ts";
import { gpuMemoryMb, type WorkerView } from "../../protocol/worker/worker.ts";
import { trainerLines } from "./room_trainers.ts";
import { versionColumn, versionNote } from "./room_version.ts";
import { type Column, tableLines } from "./table.ts";

/** Who answered a query, and how long it took. */
export type Answered =
  & {
    readonly tookMs: number;
    /** The room's name, if it has one. */
    readonly roomName?: string | undefined;
    /** The server's version, if known. */
    readonly serverVersion?: string | undefined;
  }
  & (
    | { readonly via: "admin" | "server" }
    /** A single worker, or a local replica of its room state. */
    | { readonly via: "worker" | "replica"; readonly worker: PeerId }
  );

/** The terminal's width and colour support. */
export interface Screen {
  readonly columns: number;
  readonly isColored: boolean;
}

const columnsFor = (workers: readonly WorkerView[]): readonly Column<WorkerView>[] => [
  { head: "STATUS", droppedAt: 0, cell: statusText },
  {
    head: "GPU MEMORY",
    droppedAt: 1,
    align: "right",
    cell: (view) => formatMemory(gpuMemoryMb(view.metadata)),
  },
  { head: "MODEL", droppedAt: 5, cell: (view) => property(view, "gpu_model") },
  { head: "JOB", droppedAt: 2, cell: (view) => view.current_job?.job_id ?? "-" },
  ...ownerColumn(workers),
  ...versionColumn(workers, 3),
  {
    head: "SEEN",
    droppedAt: 6,
    cell: (view) => view.last_heard_ms === null ? "-" : `${formatDuration(view.last_heard_ms)} ago`,
  },
];

/** Returns the column of job owners, or none if all workers are idle. */
function ownerColumn(workers: readonly WorkerView[]): readonly Column<WorkerView>[] {
  const cell = ({ current_job: job }: WorkerView) =>
    job === null ? "-" : shownOwner(ownerName(job));
  const isIdle = workers.every(({ current_job: job }) => job === null);
  return isIdle ? [] : [{ head: "OWNER", droppedAt: 4, cell }];
}

/**
 * Returns the column of worker names. Peer IDs are not shown, because they end in a long key
 * digest.
 */
export function nameColumn(
  nameOf: (peerId: PeerId) => string,
  showsAdmin = false,
): Column<WorkerView> {
  const cell = ({ peer_id, is_admin }: WorkerView) =>
    `${nameOf(peer_id)}${showsAdmin && is_admin ? " *" : ""}`;
  return { head: "WORKER", droppedAt: 0, cell };
}

/** Returns the column of GPU indexes, or none if no worker has several GPUs. */
export function gpuColumn(workers: readonly WorkerView[]): readonly Column<WorkerView>[] {
  if (workers.every(({ slots }) => slots === undefined)) return [];
  return [{ head: "#", droppedAt: 0, align: "right", cell: (slot) => property(slot, "gpu_index") }];
}

/** Returns `2 available`, or `2 of 8 GPUs available` if a worker has several. */
export function availableText(workers: readonly WorkerView[]): string {
  const slots = workers.flatMap(slotsOf);
  const of = slots.length === workers.length ? "" : ` of ${slots.length} GPUs`;
  return `${slots.filter(isAvailable).length}${of} available`;
}

/** Returns a table with a row per GPU, and its footer. An empty room has only the footer. */
export function workerLines(
  list: WorkerList,
  answered: Answered,
  screen: Screen,
  { showsAdmin = false }: { readonly showsAdmin?: boolean | undefined } = {},
): string[] {
  const nameOf = namesAmong(list.workers);
  const footer = footerOf(list, answered, nameOf, showsAdmin)
    .flatMap((line) => wrapText(line, screen.columns))
    .map((line) => paint(line, "dim", screen.isColored));
  if (list.workers.length === 0) return footer;
  const slots = list.workers.flatMap(slotsOf);
  const columns = [
    nameColumn(nameOf, showsAdmin),
    ...gpuColumn(list.workers),
    ...columnsFor(slots),
  ];
  return [...tableLines(slots, columns, screen), "", ...footer];
}

/** Names the admin in a line of its own, which keeps the table's columns as scripts know them. */
export function adminLines({ admin_peer_id: admin, workers }: WorkerList): string[] {
  return admin === null ? [] : [cleanText(`Admin worker: ${namesAmong(workers)(admin)}`)];
}

function footerOf(
  list: WorkerList,
  answered: Answered,
  nameOf: (peerId: PeerId) => string,
  showsAdmin: boolean,
): string[] {
  const { workers } = list;
  const shown = workers.length === list.total_count
    ? count(workers.length, "worker")
    : `${workers.length} of ${count(list.total_count, "worker")}`;
  const admin = list.admin_peer_id === null ? "no admin" : `admin ${nameOf(list.admin_peer_id)}`;
  const answer = `answered by ${answererOf(answered, nameOf)} in ${answered.tookMs.toFixed(1)} ms`;
  const room = answered.roomName === undefined ? "" : `${cleanText(answered.roomName)}: `;
  const summary = [room + shown, availableText(workers), ...showsAdmin ? [admin, answer] : []];
  const footer = [summary.join(", ")];
  if (showsAdmin && workers.some((view) => view.is_admin)) footer.push("* admin");
  footer.push(...versionNote(workers, answered.serverVersion).map(cleanText));
  footer.push(...trainerLines(workers, nameOf), ...faultLines(workers, nameOf));
  footer.push(...commandLines(workers, nameOf), ...poolLines(workers, nameOf));
  for (const { peer_id } of workers.filter((view) => view.alive && awaitsRestart(view))) {
    footer.push(`${nameOf(peer_id)}: restart this worker to finish its upgrade`);
  }
  if (list.stale) {
    const age = formatDuration(list.stale_ms);
    footer.push(
      answered.via === "server"
        ? `Stale: the workers have not reported to the server for ${age}`
        : `Stale: the worker that answered has been disconnected from the others for ${age}`,
    );
  }
  return footer;
}

/** Returns a line for each trainer and GPU that is out of service, with the reason. */
export function faultLines(
  workers: readonly WorkerView[],
  nameOf: (peerId: PeerId) => string,
): string[] {
  return workers.filter(({ alive }) => alive).flatMap((worker) => {
    const fault = propertyOf(worker.metadata, "trainer_fault");
    const runner = propertyOf(worker.metadata, "tried_runner");
    const gpus = slotsOf(worker).flatMap(({ metadata }) => {
      const index = propertyOf(metadata, "gpu_index");
      const reason = propertyOf(metadata, "gpu_fault");
      return reason === undefined ? [] : `GPU ${index} is out of service: ${reason}`;
    });
    const trainer = fault !== undefined ? [`${runner} failed its self-test: ${fault}`] : [];
    return [...trainer, ...gpus].map((text) => `${nameOf(worker.peer_id)}: ${cleanText(text)}`);
  });
}

/** Lists the custom commands that each worker offers. */
function commandLines(
  workers: readonly WorkerView[],
  nameOf: (peerId: PeerId) => string,
): string[] {
  return workers.flatMap(({ peer_id, alive, metadata }) => {
    const commands = propertyOf(metadata, "commands");
    if (!alive || commands === undefined) return [];
    return [cleanText(`${nameOf(peer_id)} offers \`sleap-rtc run\`: ${commands.join(", ")}`)];
  });
}

function answererOf(answered: Answered, nameOf: (peerId: PeerId) => string): string {
  switch (answered.via) {
    case "admin":
    case "server":
      return answered.via;
    case "worker":
      return nameOf(answered.worker);
    case "replica":
      return `the local copy on ${nameOf(answered.worker)}`;
  }
  return answered satisfies never;
}

/** Returns a worker's status, with any problem that affects it. */
export function statusText(view: WorkerView): string {
  if (isPool(view)) return view.alive ? "pool" : "pool (not responding)";
  if (!view.alive && view.status === "available") return "offline";
  if (!view.alive && view.status !== "left") return `${view.status} (offline)`;
  if (isTryingTrainer(view)) return `${view.status} (self-test running)`;
  const { metadata } = view;
  if (propertyOf(metadata, "gpu_fault") !== undefined) return `${view.status} (GPU failed)`;
  if (propertyOf(metadata, "trainer_fault") !== undefined) return `${view.status} (trainer failed)`;
  if (isLockedByOthers(metadata.properties)) return `${view.status} (locked by another program)`;
  const hold = holdOn(view);
  if (hold !== undefined) {
    return `${view.status === "available" ? "" : `${view.status}, `}held by ${hold.person}`;
  }
  return isUsedByOthers(metadata.properties) ? `${view.status} (in use by others)` : view.status;
}

function property(view: WorkerView, name: PropertyName): string {
  return String(propertyOf(view.metadata, name) ?? "-");
}

/** A line for each pool, and one for all workers that have a time limit. */
function poolLines(
  workers: readonly WorkerView[],
  nameOf: (peerId: PeerId) => string,
): readonly string[] {
  const lines: string[] = [];
  const times: string[] = [];
  for (const worker of workers.filter(({ alive }) => alive)) {
    const name = nameOf(worker.peer_id);
    const pool = announcementOf(worker);
    const leftMs = timeLeftMs(worker);
    if (pool !== undefined) lines.push(`${name} ${poolText(pool, Date.now())}`);
    else if (leftMs < Infinity && worker.status !== "draining") {
      times.push(`${name} ${formatDuration(leftMs)}`);
    }
  }
  if (times.length > 0) lines.push(`Minimum time left: ${times.join(", ")}`);
  return lines.map(cleanText);
}
