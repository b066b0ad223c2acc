/** Saves the results of a split job's parts in the layout of an unsplit job, and joins them. */

import { basename, dirname, join, relative, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import type { FinishedRun } from "../../remote/run/following.ts";
import type { SavedResults } from "../../results/result_folder.ts";
import { placeOfResult } from "../../results/result_layout.ts";
import { saveWithoutOverwriting } from "../../results/safe_move.ts";
import type { SweepRow } from "../../results/sweep_row.ts";
import { sha256OfBytes } from "../../files/transfer/file_digest.ts";
import { commonFolder, withSlashes } from "../../os/platform/paths.ts";
import type { TaskInfo } from "../../protocol/job/task.ts";
import { decodeFileName } from "../../text/name_encoding.ts";
import type { SweepRun } from "../../planning/sweep_table.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import type { ResultTarget } from "../local/local_tasks.ts";

/**
 * Returns the destination of one of `count` delivered parts. Each model's folder appears
 * atomically.
 */
export function partTarget(
  { kind, run_name }: Pick<TaskInfo, "kind" | "run_name">,
  { outputFolder, layout }: ResultTarget,
  count: number,
): ResultTarget {
  const { trains } = kindTraits(kind);
  if (count === 1 || (layout !== undefined && !trains)) return { outputFolder, layout };
  const own = resolve(outputFolder);
  const [folder, prefix] = layout === undefined ? [dirname(own), `${basename(own)}/`] : [own, ""];
  if (!trains) return { outputFolder: folder, layout: [{ from: "", to: prefix }] };
  const from = `${run_name}/`;
  const to = layout === undefined ? prefix + decodeFileName(from) : placeOfResult(from, layout);
  // Some runners write a model without a folder.
  return { outputFolder: folder, layout: [{ from, to }, { from: "", to }] };
}

/** Returns the results of all parts as those of job `id`, with the outcome of the last model. */
export function joinResults(
  id: JobId,
  parts: readonly FinishedRun[],
  ...more: readonly SavedResults[]
): FinishedRun {
  const last = parts.findLast(({ epochs }) => epochs > 0) ?? parts.at(-1);
  if (last === undefined) throw new Error(`${id} has no results`);
  const all = [...parts, ...more];
  const folder = commonFolder(all.map((part) => part.folder)) ?? last.folder;
  const files = all.flatMap((part) =>
    part.files.map((file) => ({
      ...file,
      path: withSlashes(relative(folder, join(part.folder, file.path))),
    }))
  );
  const stopped = parts.some(({ isStoppedEarly }) => isStoppedEarly) && { isStoppedEarly: true };
  return { ...last, ...stopped, jobId: id, folder, files };
}

/**
 * Ranks a sweep's runs, and saves the table among its results. A different file is never replaced.
 *
 * @throws {Failure} If the table cannot be written.
 */
export async function saveSweep(
  id: JobId,
  runs: readonly SweepRun[],
  { outputFolder, layout = [] }: ResultTarget,
  log: Log,
): Promise<{ rows: SweepRow[]; table: SavedResults }> {
  const { rankSweep, SWEEP_TABLE, sweepCsv } = await import("../../planning/sweep_table.ts");
  const rows = await rankSweep(runs, (reason) => log.write("warning", reason));
  const text = sweepCsv(rows);
  const wanted = resolve(outputFolder, placeOfResult(SWEEP_TABLE, layout));
  try {
    const path = await saveWithoutOverwriting(wanted, id, text);
    const bytes = new TextEncoder().encode(text);
    const file = { path: basename(path), bytes: bytes.length, sha256: sha256OfBytes(bytes) };
    return { rows, table: { folder: dirname(path), files: [file] } };
  } catch (cause) {
    throw new Failure("no_place", `Cannot write ${wanted}: ${errorMessage(cause)}`, { cause });
  }
}
