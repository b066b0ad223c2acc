/**
 * Follows the folders that the user has moved or renamed, so that a job's recorded paths lead to its
 * study again.
 *
 * A move is accepted only if the old folder has gone, and the new one has a provenance record of the job.
 * It then applies to all earlier jobs below that folder, including those that have no results yet.
 */

import { dirname, join, relative, sep } from "node:path";
import { z } from "zod";
import { isJobId, type JobId } from "../../base/id.ts";
import { isVisibleSync, mayExistSync, pathExistsSync } from "../../os/disk/existence.ts";
import { trackingRecord } from "../../results/provenance.ts";
import { CACHE_FOLDER } from "../../files/stamped_cache.ts";
import { systemClock } from "../../os/clock.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { isFullDisk } from "../../os/disk_space.ts";
import { ancestorsOf, isWithin } from "../../os/platform/paths.ts";
import { startFolder } from "../../os/start_folder.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import type { JobRecords } from "../../results/job_records.ts";
import { sharedTail } from "../../sleap/runner/foreign_path.ts";

/** Higher: a computer that has seen many moves reads its jobs more slowly. */
const MOVES_MAX = 64;
/** Results that are looked for below the current folder. The first videos of a job may have failed. */
const PROBES_MAX = 4;

const movesSchema = z.array(
  z.object({
    from: z.string(),
    to: z.string(),
    found_at_ms: z.number(),
    /** Identifies the job whose results have shown it. */
    submitted_at_ms: z.number().optional(),
  }),
);
type Move = z.infer<typeof movesSchema>[number];

/** Returns the present path of a recorded one. */
export type Relocation = (path: string) => string;

/** The place at which a task was to save its predictions. */
export interface ExpectedResult {
  readonly task: JobId;
  readonly predictions: string;
}

export class MovedFolders {
  readonly #path: string;
  readonly #records: JobRecords;

  constructor(records: JobRecords) {
    this.#path = join(records.folder, CACHE_FOLDER, "moves.json");
    this.#records = records;
  }

  /** Returns a function that gives the relocation for a job of some date, if any known move applies. */
  known(): (submittedAtMs: number) => Relocation | undefined {
    const valid = this.#read().filter(isValid);
    return (submittedAtMs) => relocationOf(valid, submittedAtMs);
  }

  /** Returns the relocation for a job, after looking for the folders of its results, if they have gone. */
  async find(
    job: JobId,
    submittedAtMs: number,
    results: readonly ExpectedResult[],
  ): Promise<Relocation | undefined> {
    const moves = this.#read().filter(isValid);
    const gone = [...Map.groupBy(results, ({ predictions }) => dirname(predictions))]
      .filter(([folder]) => !mayExistSync(folder));
    let probes = 0;
    for (const [folder, own] of gone) {
      for (const { task, predictions } of own) {
        const sighted = this.#records.notesOn(task).sighting?.predictions;
        const known = relocationOf(moves, submittedAtMs)?.(folder) ?? folder;
        // One move may explain several folders, but two jobs may also have used one folder in turn.
        const isExplained = mayExistSync(known) &&
          (!sighted || dirname(sighted) === known || !await firstResultOf(job, [sighted]));
        if (isExplained) break;
        const near = probes++ < PROBES_MAX ? belowStartFolder(predictions) : [];
        const found = await firstResultOf(job, [...sighted ? [sighted] : [], ...near]);
        if (found === undefined) continue;
        const found_at_ms = Math.max(systemClock.wallMs(), submittedAtMs);
        const move = moveBetween(folder, dirname(found));
        moves.unshift({ ...move, found_at_ms, submitted_at_ms: submittedAtMs });
        await this.#save(moves.slice(0, MOVES_MAX));
        break;
      }
    }
    return relocationOf(moves, submittedAtMs);
  }

  #read(): Move[] {
    if (!pathExistsSync(this.#path)) return [];
    const moves = decodeJson(Deno.readTextFileSync(this.#path), movesSchema);
    return moves.ok ? moves.value : [];
  }

  /** Jobs are also read on a full disk. The next command then finds the move again. */
  async #save(moves: readonly Move[]): Promise<void> {
    try {
      await Deno.mkdir(dirname(this.#path), { recursive: true, mode: 0o700 });
      await writeWhole(this.#path, JSON.stringify(moves));
    } catch (error) {
      if (!isFullDisk(error)) throw error;
    }
  }
}

/** A move that was undone no longer applies. */
function isValid({ from, to }: Move): boolean {
  return !isVisibleSync(from) && mayExistSync(to);
}

/**
 * A job's own moves come first, and then the newest. A later job may have been given the old folder's
 * name on purpose.
 */
function relocationOf(moves: readonly Move[], submittedAtMs: number): Relocation | undefined {
  const own = moves.filter(({ submitted_at_ms }) => submitted_at_ms === submittedAtMs);
  const valid = [...own, ...moves.filter(({ found_at_ms }) => submittedAtMs <= found_at_ms)];
  if (valid.length === 0) return undefined;
  return (path) => {
    const move = valid.find(({ from }) => path.startsWith(from) && isWithin(from, path));
    return move === undefined ? path : join(move.to, relative(move.from, path));
  };
}

/**
 * The folder that was moved is the highest one that has gone, and that holds the same subfolders.
 *
 *     old     /data/mice/day1/predictions
 *     found   /archive/2026/day1/predictions
 *     move    /data/mice -> /archive/2026, or only day1 if /data/mice is still there
 */
function moveBetween(old: string, found: string): Pick<Move, "from" | "to"> {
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
  for (const path of paths.filter((one) => isVisibleSync(dirname(one)))) {
    const run = (await trackingRecord(path))?.job_id;
    if (run !== undefined && isJobId(run) && parentJobId(run) === job) return path;
  }
  return undefined;
}
