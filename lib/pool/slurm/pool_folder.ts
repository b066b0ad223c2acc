/**
 * Manages the files that a pool shares with its workers: the invite, logs and a folder per seat.
 */

import { dirname, join } from "node:path";
import type { JobId } from "../../base/id.ts";
import { DAY_MS } from "../../base/time.ts";
import { advanced, hasExpired } from "../../files/core/clock_gaps.ts";
import { readClock } from "../../files/jobs/clock_file.ts";
import { JobFolder } from "../../files/jobs/job_folder.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { readFully } from "../../os/file_bytes.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { datedEntries, modifiedMs } from "../../os/folder_content.ts";
import { SEATS } from "../../protocol/worker/pool.ts";

/** How long a log is kept after its last line. */
const LOG_KEPT_MS = 30 * DAY_MS;
/** How much of a log's end is searched for its error. */
const LOG_TAIL_BYTES = 8 * 1024;

/** The folder of one pool. */
export class PoolFolder {
  readonly inviteFile: string;
  /** The folder with one file `ID.log` per allocation. */
  readonly logs: string;
  readonly #claims: string;
  readonly #path: string;

  /** Both paths are absolute, and the same on every node. */
  constructor(path: string, inviteFile: string) {
    this.#path = path;
    this.inviteFile = inviteFile;
    this.logs = join(path, "logs");
    this.#claims = join(path, ".own-logs");
  }

  /** The folder of a seat's worker. */
  seatFolder(seat: number): string {
    return join(this.#path, "workers", String(seat));
  }

  /**
   * Creates the folders and writes the invite.
   *
   * @throws {Error} If they cannot be written.
   */
  async prepare(invite: string): Promise<void> {
    await Deno.mkdir(this.logs, { recursive: true, mode: 0o700 });
    await Deno.mkdir(dirname(this.inviteFile), { recursive: true, mode: 0o700 });
    await writeWhole(this.inviteFile, `${invite}\n`);
  }

  /** Marks an allocation's log as the pool's. People give their own Slurm logs the same names. */
  async claimLog(id: string): Promise<void> {
    await Deno.mkdir(this.#claims, { recursive: true, mode: 0o700 });
    await Deno.writeTextFile(join(this.#claims, `${id}.log`), "");
  }

  /** Removes the pool's old logs. @throws {Error} If they cannot be listed or removed. */
  async sweepLogs(nowMs: number): Promise<void> {
    const time = advanced(await readClock(this.#path), nowMs);
    for (const claim of await datedEntries(this.#claims)) {
      const path = join(this.logs, claim.name);
      const writtenMs = await modifiedMs(path) ?? claim.sinceMs;
      if (!hasExpired(time, writtenMs, writtenMs + LOG_KEPT_MS)) continue;
      await removeIfPresent(path);
      await removeIfPresent(claim.path);
    }
  }

  /** Returns why an allocation failed: the worker's error in its log, or else the last line. */
  async lastError(id: string): Promise<string> {
    const path = join(this.logs, `${id}.log`);
    try {
      using file = await Deno.open(path);
      const from = Math.max(0, (await file.stat()).size - LOG_TAIL_BYTES);
      await file.seek(from, Deno.SeekMode.Start);
      const bytes = new Uint8Array(LOG_TAIL_BYTES);
      const tail = new TextDecoder().decode(bytes.subarray(0, await readFully(file, bytes)));
      const lines = tail.split("\n").filter((line) => line.trim() !== "");
      const error = lines.findLast((line) => line.startsWith("Error: "));
      return error?.slice("Error: ".length) ?? lines.at(-1) ?? "its log is empty";
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) return `its log cannot be read: ${error}`;
      return `it wrote no log; check that the nodes can write to ${this.logs}`;
    }
  }

  /**
   * Returns the jobs folder of the worker on which a job finished, or `undefined` if there is none.
   *
   * @throws {Error} If a job's record cannot be read.
   */
  async findJob(jobId: JobId): Promise<string | undefined> {
    for (const seat of SEATS) {
      const jobs = join(this.seatFolder(seat), "jobs");
      const folder = new JobFolder(jobs, jobId);
      if (await folder.owner() === undefined) continue;
      if (await folder.events.verdict() !== undefined) return jobs;
    }
    return undefined;
  }
}
