/** Formats a room's workers as a table with a footer. */

import { type GpuRow, type RoomGpus, roomGpus } from "../../client/view/room_gpus.ts";
import type { PeerId } from "../../base/id.ts";
import { count } from "../../text/amount.ts";
import { formatDuration } from "../../base/time.ts";
import { namesAmong } from "../../protocol/name/peer_name.ts";
import { cleanText, paint, wrapText } from "../../text/terminal_text.ts";
import { awaitsRestart } from "../../protocol/worker/fitness.ts";
import { ONLY_OWN_JOBS, takesOnlyOwnJobs } from "../../protocol/worker/own_jobs.ts";
import { announcementOf, poolText } from "../../protocol/worker/pool.ts";
import { propertyOf } from "../../protocol/worker/property.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import { slotsOf } from "../../protocol/worker/slots.ts";
import { timeLeftMs } from "../../protocol/worker/time_left.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import type { Screen } from "../terminal/io.ts";
import { freeGpusText, gpuColumns } from "./gpu_table.ts";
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

const SEEN: Column<GpuRow> = {
  head: "SEEN",
  droppedAt: 10,
  cell: ({ worker: { last_heard_ms: ms } }) => ms === null ? "-" : `${formatDuration(ms)} ago`,
};

/** Returns a table with a row per GPU, and its footer. An empty room has only the footer. */
export function workerLines(
  list: WorkerList,
  answered: Answered,
  screen: Screen,
  { showsAdmin = false }: { readonly showsAdmin?: boolean | undefined } = {},
): string[] {
  const nameOf = namesAmong(list.workers);
  const gpus = roomGpus(list, Date.now());
  const footer = footerOf(list, gpus, answered, nameOf, showsAdmin)
    .flatMap((line) => wrapText(line, screen.columns))
    .map((line) => paint(line, "dim", screen.isColored));
  if (list.workers.length === 0) return footer;
  const admins = list.workers.filter(({ is_admin }) => showsAdmin && is_admin);
  const worker = (id: PeerId) =>
    nameOf(id) + (admins.some(({ peer_id }) => peer_id === id) ? " *" : "");
  const columns = [...gpuColumns(gpus.rows, worker), ...versionColumn(list.workers, 8), SEEN];
  return [...tableLines(gpus.rows, columns, screen), "", ...footer];
}

/** Names the admin in a line of its own, which keeps the table's columns as scripts know them. */
export function adminLines({ admin_peer_id: admin, workers }: WorkerList): string[] {
  return admin === null ? [] : [cleanText(`Admin worker: ${namesAmong(workers)(admin)}`)];
}

function footerOf(
  list: WorkerList,
  gpus: RoomGpus,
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
  const summary = [room + shown, freeGpusText(gpus), ...showsAdmin ? [admin, answer] : []];
  const footer = [summary.join(", ")];
  if (showsAdmin && workers.some((view) => view.is_admin)) footer.push("* admin");
  footer.push(...versionNote(workers, answered.serverVersion).map(cleanText));
  footer.push(...trainerLines(workers, nameOf), ...faultLines(workers, nameOf));
  footer.push(...commandLines(workers, nameOf), ...poolLines(workers, nameOf));
  for (const { peer_id } of workers.filter((view) => view.alive && awaitsRestart(view))) {
    footer.push(`${nameOf(peer_id)}: restart this worker to finish its upgrade`);
  }
  for (const { peer_id } of workers.filter((view) => view.alive && takesOnlyOwnJobs(view))) {
    footer.push(`${nameOf(peer_id)} ${ONLY_OWN_JOBS}`);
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

/** A line for each pool, and one for all workers that have a time limit. */
export function poolLines(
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
