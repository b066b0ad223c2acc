/** Defines the columns and the count of the GPU table, which `status`, `top` and `discover` share. */

import type { PeerId } from "../../base/id.ts";
import { formatDuration } from "../../base/time.ts";
import { type GpuRow, isGpu, type RoomGpus } from "../../client/view/room_gpus.ts";
import { count, formatMemory } from "../../text/amount.ts";
import type { Column } from "./table.ts";

/**
 * Returns the columns. A view's own can be dropped in between, at 4 to 6, 8 or 10.
 *
 * @param nameOf Peer IDs are not shown, because they end in a long key digest.
 */
export function gpuColumns(
  rows: readonly GpuRow[],
  nameOf: (worker: PeerId) => string,
): Column<GpuRow>[] {
  const whileUsed: Column<GpuRow>[] = [
    { head: "USED BY", droppedAt: 1, widthMin: 21, cell: usersText },
    { head: "TIME LEFT", droppedAt: 3, align: "right", cell: timeLeftText },
    { head: "JOB", droppedAt: 7, cell: ({ job }) => job?.job_id ?? "-" },
  ];
  return [
    { head: "WORKER", droppedAt: 0, cell: ({ worker }) => nameOf(worker.peer_id) },
    { head: "GPU", droppedAt: 0, cell: ({ device }) => device === "pool" ? "-" : String(device) },
    { head: "MODEL", droppedAt: 9, cell: ({ model }) => model ?? "-" },
    { head: "MEMORY", droppedAt: 2, align: "right", cell: memoryText },
    { head: "STATUS", droppedAt: 0, cell: ({ status }) => status },
    ...withValues(rows, whileUsed),
  ];
}

/** Leaves out the columns that have only `-`. */
export function withValues(
  rows: readonly GpuRow[],
  columns: readonly Column<GpuRow>[],
): Column<GpuRow>[] {
  return columns.filter(({ cell }) => rows.some((row) => cell(row) !== "-"));
}

/** Returns `2 of 3 GPUs free`, or `no GPUs`. */
export function freeGpusText({ free, total, rows }: RoomGpus): string {
  if (total > 0) return `${free.length} of ${count(total, "GPU")} free`;
  return rows.some(isGpu) ? "no GPUs online" : "no GPUs";
}

/** Formats GPU memory as `3.1/24 GB`, or only the total if the worker does not report its use. */
function memoryText({ totalMb, usedMb }: GpuRow): string {
  if (totalMb <= 0 || usedMb === undefined || usedMb < 0) return formatMemory(totalMb);
  const unitMb = totalMb < 1_000 ? 1 : 1_000;
  return `${Number((usedMb / unitMb).toFixed(1))}/${formatMemory(totalMb)}`;
}

function usersText({ job, person, holder, others }: GpuRow): string {
  const hold = job && holder && `held by ${holder}`;
  return [person ?? holder, hold, others].filter((user) => user !== undefined).join(", ") || "-";
}

function timeLeftText({ leftMs }: GpuRow): string {
  if (leftMs === undefined) return "-";
  return leftMs === 0 ? "nearly done" : formatDuration(leftMs);
}
