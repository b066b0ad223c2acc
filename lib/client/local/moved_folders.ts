/**
 * Finds a job's results after the user has moved or renamed their folder. They are recognized by their
 * provenance, which names the job, and their new place is noted in the job's record.
 */

import { dirname, join, relative, sep } from "node:path";
import { isJobId, type JobId } from "../../base/id.ts";
import { isVisibleSync, mayExistSync } from "../../os/disk/existence.ts";
import { isFullDisk } from "../../os/disk_space.ts";
import { ancestorsOf, isWithin } from "../../os/platform/paths.ts";
import { startFolder } from "../../os/start_folder.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { JobRecords } from "../../results/job_records.ts";
import { trackingRecord } from "../../results/provenance.ts";
import type { FolderMove } from "../../results/task_notes.ts";
import { sharedTail } from "../../sleap/runner/foreign_path.ts";

/** Results that are looked for below the current folder. The first videos of a job may have failed. */
const PROBES_MAX = 4;

/** Returns the present path of a recorded one. */
export type Relocation = (path: string) => string;

/** The place at which a task was to save its predictions. */
export interface ExpectedResult {
  readonly task: JobId;
  readonly predictions: string;
}

/** Returns the relocation for a job, after looking for the folders of its results, if they have gone. */
export async function findRelocation(
  records: JobRecords,
  job: JobId,
  results: readonly ExpectedResult[],
): Promise<Relocation | undefined> {
  const { tasks } = records.read(job);
  const moves = (tasks.get(job)?.moves ?? []).filter(isValid);
  let probes = 0;
  for (const [folder, own] of Map.groupBy(results, ({ predictions }) => dirname(predictions))) {
    const isGone = !mayExistSync(folder);
    for (const { task, predictions } of own) {
      const sighted = tasks.get(task)?.sighting?.predictions;
      const known = relocationOf(moves)?.(folder) ?? folder;
      const elsewhere = sighted === undefined || dirname(sighted) === known ? [] : [sighted];
      if (mayExistSync(known) && elsewhere.length === 0) break;
      // A folder that is still there may be a new one, in which another job has tracked the video.
      if (!isGone && (await makerOf(predictions) ?? job) === job) break;
      const isSearched = !mayExistSync(known) && probes++ < PROBES_MAX;
      const near = isSearched ? belowStartFolder(predictions) : [];
      const found = await firstResultOf(job, [...elsewhere, ...near]);
      if (found === undefined) continue;
      const move = { ...moveBetween(folder, dirname(found)), is_reused: !isGone };
      moves.unshift(move);
      saveMove(records, job, move, moves);
      break;
    }
  }
  return relocationOf(moves);
}

/** Returns the relocation by those of a job's moves that have not been undone, if there are any. */
export function relocationOf(moves: readonly FolderMove[] = []): Relocation | undefined {
  const valid = moves.filter(isValid);
  if (valid.length === 0) return undefined;
  return (path) => {
    const move = valid.find((one) => applies(one, path));
    return move === undefined ? path : join(move.to, relative(move.from, path));
  };
}

/** Jobs are also read on a full disk. The next command then finds the move again. */
function saveMove(records: JobRecords, id: JobId, move: FolderMove, moves: FolderMove[]): void {
  try {
    records.add([{ id, moves }]);
    if (!move.is_reused) takeAlong(records, move);
  } catch (error) {
    if (!isFullDisk(error)) throw error;
  }
}

/**
 * Notes a move for the other jobs in its folder, because those without results cannot be recognized.
 * `jobs` reports the records that cannot be read.
 */
function takeAlong(records: JobRecords, move: FolderMove): void {
  for (const [id, { entries, runs, tasks }] of records.readAll(() => {}, () => true)) {
    const moves = (tasks.get(id)?.moves ?? []).filter(isValid);
    const isLeftBehind = (path: string | undefined) =>
      path !== undefined && applies(move, path) && !moves.some((one) => applies(one, path));
    const paths = [...entries.values(), ...runs].flatMap((one) => [one.package, one.output_folder]);
    if (paths.some(isLeftBehind)) records.add([{ id, moves: [...moves, move] }]);
  }
}

function applies({ from }: FolderMove, path: string): boolean {
  return path.startsWith(from) && isWithin(from, path);
}

function isValid({ from, to, is_reused }: FolderMove): boolean {
  return (is_reused || !isVisibleSync(from)) && mayExistSync(to);
}

/**
 * The folder that was moved is the highest one that has gone, and that holds the same subfolders.
 *
 *     old     /data/mice/day1/predictions
 *     found   /archive/2026/day1/predictions
 *     move    /data/mice -> /archive/2026, or only day1 if /data/mice is still there
 */
function moveBetween(old: string, found: string): Pick<FolderMove, "from" | "to"> {
  const before = ancestorsOf(old);
  const after = ancestorsOf(found);
  const shared = sharedTail(old.split(sep), found.split(sep));
  const level = before.slice(0, shared + 1).findLastIndex((folder) => !mayExistSync(folder));
  return { from: before[level] ?? old, to: after[level] ?? found };
}

function belowStartFolder(path: string): string[] {
  const parts = path.split(sep).slice(1);
  return parts.map((_, at) => join(startFolder(), ...parts.slice(at)));
}

async function firstResultOf(job: JobId, paths: readonly string[]): Promise<string | undefined> {
  for (const path of paths) if (await makerOf(path) === job) return path;
  return undefined;
}

/** Returns the job that the provenance of some predictions names. */
async function makerOf(path: string): Promise<JobId | undefined> {
  const run = isVisibleSync(dirname(path)) ? (await trackingRecord(path))?.job_id : undefined;
  return run !== undefined && isJobId(run) ? parentJobId(run) : undefined;
}
