/**
 * Lays out a room's summary, workers, queue and links to fit one screen. `top_screen.ts` draws them.
 */

import type { PeerId } from "../../base/id.ts";
import { shortPhaseText } from "../../client/view/phase_text.ts";
import { type GpuRow, type RoomGpus, roomGpus } from "../../client/view/room_gpus.ts";
import { count, formatBytes, formatLoss, formatMemory } from "../../text/amount.ts";
import { formatDuration } from "../../base/time.ts";
import type { LinkRates } from "../../remote/room/link_rates.ts";
import { personOf } from "../../protocol/member/person.ts";
import { clientName, namesAmong } from "../../protocol/name/peer_name.ts";
import { cleanText, fitText, paint } from "../../text/terminal_text.ts";
import { ownerOf, type Waiting } from "../../protocol/worker/queue_message.ts";
import type { LiveScreen } from "../terminal/io.ts";
import { freeGpusText, gpuColumns, withValues } from "../view/gpu_table.ts";
import { linkPathText } from "../view/link_text.ts";
import { versionColumn } from "../view/room_version.ts";
import { type Column, fitName, tableLines } from "../view/table.ts";
import type { TopProgress, TopView } from "./top_view.ts";

/** The width that run names are truncated to. */
const RUN_COLUMNS = 26;
/** The same on a narrow screen, before any column is dropped. */
const RUN_COLUMNS_MIN = 12;

/** Returns a peer's display name. */
type NameOf = (peerId: PeerId) => string;

/** A heading and its rows, which may be truncated. */
interface Section {
  readonly head: string;
  readonly rows: readonly string[];
}

/** A section needs a blank line, its heading and one row. With less space it is omitted. */
const SECTION_ROWS_MIN = 3;

/** Renders the view in at most `rows` lines of at most `columns` characters. */
export function topLines(view: TopView, { columns, rows, isColored }: LiveScreen): string[] {
  const fit = (text: string) => fitText(cleanText(text), columns);
  const gpus = roomGpus(view.list, Date.now());
  const lines = stateLines(view, gpus).map((text, index) =>
    paint(fit(text), index === 0 ? "bold" : "yellow", isColored)
  );
  const sections = sectionsOf(view, gpus, columns);
  let left = rows - lines.length;
  sections.forEach((section, index) => {
    const later = sections.length - index - 1;
    // Reserve the minimum for each later section, so that a long one cannot push them out.
    const allotted = Math.max(SECTION_ROWS_MIN, left - later * SECTION_ROWS_MIN);
    const shown = Math.min(allotted, left) < SECTION_ROWS_MIN
      ? []
      : cut(section, Math.min(allotted, left) - 2);
    if (shown.length === 0) return;
    lines.push("", paint(fit(section.head), "bold", isColored), ...shown.map(fit));
    left -= shown.length + 2;
  });
  return lines.slice(0, rows);
}

/** Truncates a section to `max` lines, the last of which counts the omitted rows. */
function cut({ rows }: Section, max: number): readonly string[] {
  if (rows.length <= max) return rows;
  return [...rows.slice(0, max - 1), `… ${rows.length - max + 1} more`];
}

/** Returns the room's summary line, followed by any problems. */
function stateLines(view: TopView, gpus: RoomGpus): string[] {
  const { list, watched, trouble, roomName } = view;
  const nameOf = namesIn(view);
  if (watched === undefined) return [`Looking for a worker${reasonText(trouble)}`];
  const { workers, waiting = [], stale, stale_ms: staleMs } = list;
  const state = [
    count(workers.length, "worker"),
    freeGpusText(gpus),
    `${waiting.length} queued`,
    `reported by ${nameOf(watched)}`,
  ];
  const isWatching = trouble === undefined;
  return [
    `${roomName === undefined ? "" : `${roomName}: `}${state.join(", ")}`,
    ...(isWatching ? [] : [`Looking for another worker${reasonText(trouble)}`]),
    ...(stale
      ? [
        isWatching
          ? `Stale for ${formatDuration(staleMs)}: ${nameOf(watched)} is disconnected from the ` +
            "other workers or not responding"
          : `Stale for ${formatDuration(staleMs)}`,
      ]
      : []),
  ];
}

/** Names workers by their own names, and clients by their computers. */
function namesIn({ list: { workers }, links }: TopView): NameOf {
  const ids = new Set(workers.map(({ peer_id }) => peer_id));
  const clients = links.flatMap(({ from, to }) => [from, to]).filter((peerId) => !ids.has(peerId));
  const worker = namesAmong(workers);
  const client = namesAmong(clients, clientName);
  return (peerId) => ids.has(peerId) ? worker(peerId) : client(peerId);
}

function reasonText(trouble: string | undefined): string {
  return trouble === undefined ? "" : `: ${trouble}`;
}

function sectionsOf(view: TopView, gpus: RoomGpus, columns: number): readonly Section[] {
  const { list, links, watched } = view;
  if (watched === undefined) return [];
  const plain = { columns, isColored: false };
  const section = <Row>(rows: readonly Row[], spec: readonly Column<Row>[]): Section[] => {
    if (rows.length === 0) return [];
    const [head = "", ...body] = tableLines(rows, spec, plain);
    return [{ head, rows: body }];
  };
  const nameOf = namesIn(view);
  return [
    ...section(gpus.rows, workerColumns(view, gpus.rows, nameOf)),
    ...section(queueRows(list.waiting ?? []), queueColumns(nameOf)),
    ...section(links, linkColumns(nameOf)),
  ];
}

function workerColumns(
  { list, progress, reported }: TopView,
  rows: readonly GpuRow[],
  nameOf: NameOf,
): readonly Column<GpuRow>[] {
  const jobOf = ({ job }: GpuRow): TopProgress | undefined =>
    job && (reported.get(job.job_id) ?? progress.get(job.job_id));
  return [
    ...gpuColumns(rows, nameOf),
    ...versionColumn(list.workers, 8),
    ...withValues(rows, [
      {
        head: "RUN",
        droppedAt: 4,
        widthMin: RUN_COLUMNS_MIN,
        cell: (row) => fitName(jobOf(row)?.runName ?? "-", RUN_COLUMNS),
      },
      { head: "PROGRESS", droppedAt: 2, cell: (row) => phaseCell(jobOf(row)) },
      {
        head: "EPOCH",
        droppedAt: 5,
        align: "right",
        cell: (row) => String(jobOf(row)?.epochs || "-"),
      },
      {
        head: "LOSS",
        droppedAt: 6,
        align: "right",
        cell: (row) => formatLoss(jobOf(row)?.lastLoss),
      },
    ]),
  ];
}

function phaseCell(progress: TopProgress | undefined): string {
  return progress?.phase ? shortPhaseText(progress.phase) : "-";
}

type QueueRow = Waiting & { readonly place: string };

/** Numbers the queue. A job whose submitter is away keeps its place but gets no number. */
function queueRows(waiting: readonly Waiting[]): readonly QueueRow[] {
  let position = 0;
  return waiting.map((one) => ({ ...one, place: one.is_present ? String(++position) : "away" }));
}

function queueColumns(nameOf: NameOf): readonly Column<QueueRow>[] {
  return [
    { head: "QUEUED", droppedAt: 0, cell: ({ job_id }) => job_id },
    { head: "PLACE", droppedAt: 0, align: "right", cell: ({ place }) => place },
    { head: "NEEDS", droppedAt: 1, cell: (row) => needsText(row, nameOf) },
    { head: "OWNER", droppedAt: 2, cell: (row) => personOf(ownerOf(row)) },
  ];
}

function needsText({ needs }: Waiting, nameOf: NameOf): string {
  const { min_gpu_memory_mb: memoryMb, gpus = 1, runner, worker } = needs;
  return [
    runner,
    ...(gpus > 1 ? [`${gpus} GPUs`] : []),
    ...(memoryMb > 0 ? [`${formatMemory(memoryMb)} or more`] : []),
    ...(worker === null ? [] : [`on ${nameOf(worker)}`]),
  ].join(", ");
}

function linkColumns(nameOf: NameOf): readonly Column<LinkRates>[] {
  return [
    { head: "LINK TO", droppedAt: 0, cell: ({ to }) => nameOf(to) },
    { head: "PATH", droppedAt: 0, cell: ({ path }) => linkPathText(path) },
    {
      head: "RTT",
      droppedAt: 0,
      align: "right",
      cell: ({ rttMs }) =>
        rttMs === undefined ? "-" : rttMs < 1 ? "< 1 ms" : `${Math.round(rttMs)} ms`,
    },
    { head: "SENT", droppedAt: 1, align: "right", cell: ({ sentPerS }) => rateText(sentPerS) },
    {
      head: "RECEIVED",
      droppedAt: 1,
      align: "right",
      cell: ({ receivedPerS }) => rateText(receivedPerS),
    },
    { head: "FROM", droppedAt: 2, cell: ({ from }) => nameOf(from) },
    { head: "RTC", droppedAt: 3, cell: ({ rtc }) => rtc },
  ];
}

function rateText(bytesPerS: number | undefined): string {
  return bytesPerS === undefined ? "-" : `${formatBytes(Math.round(bytesPerS))}/s`;
}
