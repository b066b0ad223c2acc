/**
 * Stores one record for each job that this computer has submitted, followed or downloaded. A record is a
 * file of JSON lines that only grows, so several commands can add to it at once.
 */

import { join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import type { JobId } from "../base/id.ts";
import { memoized } from "../base/memoized.ts";
import {
  indexJobFiles,
  JOB_FILE_ENDING,
  jobFileIds,
  jobFileStamps,
  type JobStamps,
  untilFolderChanges,
} from "../files/job_file_index.ts";
import { cacheFormat, StampedCache } from "../files/stamped_cache.ts";
import { fileStampSync } from "../os/disk/file_stamp.ts";
import { writeWholeSync } from "../os/disk/whole_file.ts";
import { readAtSync } from "../os/file_bytes.ts";
import { unlessMissingSync } from "../os/folder_content.ts";
import { appendFlushedSync } from "../os/platform/flushing.ts";
import { compiledForMany, decodeJson } from "../protocol/decoding/decode.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { parentJobId } from "../protocol/job/task.ts";
import { convertOldFiles } from "./compat/old_job_files.ts";
import {
  type RecordSummary,
  recordSummarySchema,
  type RunOutline,
  summarizeRecord,
} from "./record_summary.ts";
import {
  JobNotes,
  type RecordLine,
  recordLineSchema,
  type RunNotes,
  type TaskNotes,
} from "./task_notes.ts";

/** The folder of the records, within the folder of the jobs. */
export const RECORDS_FOLDER = "records";

/** Of the records that stay in memory, besides the last one. Lower: a long list reads each several times. */
const LOADED_BYTES_MAX = 8 * 1024 * 1024;

const SUMMARIES = cacheFormat("records", recordSummarySchema);
const nextLineSchema = compiledForMany(recordLineSchema);

/** A record as far as this process has read it. */
interface LoadedRecord {
  readonly notes: JobNotes;
  readonly inode: number | null;
  bytes: number;
}

export class JobRecords {
  /** The folder of the jobs. */
  readonly folder: string;
  readonly #records: string;
  readonly #stamps: () => JobStamps;
  readonly #stampReader: () => (jobId: JobId) => string | undefined;
  readonly #summaries: StampedCache<RecordSummary>;
  /** The most recently used comes last. */
  readonly #loaded = new Map<JobId, LoadedRecord>();
  #loadedBytes = 0;
  #unconverted: ReadonlyMap<JobId, string> | undefined;

  constructor(jobsFolder: string) {
    this.folder = jobsFolder;
    this.#records = join(jobsFolder, RECORDS_FOLDER);
    this.#stamps = untilFolderChanges(this.#records, () => jobFileStamps(this.#records));
    this.#stampReader = untilFolderChanges(
      this.#records,
      () => memoized((id: JobId) => fileStampSync(this.#pathOf(id))),
    );
    this.#summaries = new StampedCache(jobsFolder, SUMMARIES);
  }

  /**
   * Returns the record of the job that a job, task or run belongs to. It is empty if there is none.
   *
   * @throws {Error} If it is damaged, or from a later release.
   */
  read(id: JobId): JobNotes {
    const jobId = parentJobId(id);
    const fault = this.#convert().get(jobId);
    if (fault !== undefined) throw new Error(fault);
    return this.#load(jobId);
  }

  /** Returns the notes on a task, or on the task of a run. @throws {Error} Like {@linkcode read}. */
  notesOn(id: JobId): TaskNotes {
    return this.read(id).tasks.get(jobOfRunId(id)) ?? {};
  }

  /**
   * Adds lines to the records of their jobs.
   *
   * @throws {Error} If the disk fails.
   */
  add(lines: readonly RecordLine[]): void {
    this.#convert();
    for (const [jobId, own] of Map.groupBy(lines, ({ id }) => parentJobId(id))) {
      this.#append(jobId, own);
    }
  }

  /** Replaces the run of a task. @throws {Error} If the disk fails. */
  saveRun(run: RunNotes): void {
    this.add([{ id: jobOfRunId(run.job_id), run }]);
  }

  /** Returns the stamp of each record. It is the same map for as long as none changes. */
  stamps(): JobStamps {
    this.#convert();
    return this.#stamps();
  }

  /** Returns a function that gives the stamp of one job's record, without listing the others. */
  stampReader(): (jobId: JobId) => string | undefined {
    this.#convert();
    return this.#stampReader();
  }

  /** Returns a summary of each record. Only those that have changed are read. */
  summaries(onUnreadable: (reason: string) => void): Promise<Map<JobId, RecordSummary>> {
    for (const fault of this.#convert().values()) onUnreadable(fault);
    return indexJobFiles({
      stamps: this.stamps(),
      cache: this.#summaries,
      summarize: (id) => this.#convert().has(id) ? undefined : summarizeRecord(this.read(id)),
    }, onUnreadable);
  }

  /** Returns the outlines of all runs, newest first. */
  async runOutlines(onUnreadable: (reason: string) => void): Promise<RunOutline[]> {
    return [...(await this.summaries(onUnreadable)).values()].flatMap(({ runs }) => runs)
      .sort((one, other) => other.started_at_ms - one.started_at_ms);
  }

  /** Returns the wanted records, one at a time. */
  *readAll(
    onUnreadable: (reason: string) => void,
    isWanted: (jobId: JobId) => boolean,
  ): Generator<[JobId, JobNotes]> {
    const ids = [...this.#convert().keys(), ...jobFileIds(this.#records)];
    for (const jobId of new Set(ids.filter(isWanted))) {
      try {
        yield [jobId, this.read(jobId)];
      } catch (error) {
        onUnreadable(errorMessage(error));
      }
    }
  }

  /** Deletes all of a record except its runs and moves, which still lead to its results. */
  keepOnlyRuns(jobId: JobId): void {
    const lines = [...this.read(jobId).tasks].map(([id, { run, moves }]) => (
      { id, ...run && { run }, ...moves && { moves } }
    ));
    writeWholeSync(this.#pathOf(jobId), textOfLines(lines));
  }

  #load(jobId: JobId): JobNotes {
    const path = this.#pathOf(jobId);
    const { size = 0, ino: inode = null } = unlessMissingSync(() => Deno.statSync(path)) ?? {};
    const known = this.#forget(jobId);
    const isSameFile = known?.inode === inode && known.bytes <= size;
    const loaded = isSameFile ? known : { notes: new JobNotes(), inode, bytes: 0 };
    if (loaded.bytes < size) readNewLines(path, loaded, size);
    this.#remember(jobId, loaded);
    return loaded.notes;
  }

  #remember(jobId: JobId, loaded: LoadedRecord): void {
    for (const oldest of this.#loaded.keys()) {
      if (this.#loadedBytes <= LOADED_BYTES_MAX) break;
      this.#forget(oldest);
    }
    this.#loaded.set(jobId, loaded);
    this.#loadedBytes += loaded.bytes;
  }

  #forget(jobId: JobId): LoadedRecord | undefined {
    const loaded = this.#loaded.get(jobId);
    this.#loaded.delete(jobId);
    this.#loadedBytes -= loaded?.bytes ?? 0;
    return loaded;
  }

  /** Converts the files of earlier releases at the first use. Returns why some jobs' could not be. */
  #convert(): ReadonlyMap<JobId, string> {
    return this.#unconverted ??= convertOldFiles(this.folder, (jobId, lines, changedAt) => {
      const notes = this.#load(jobId);
      const news = lines.filter((line) => !notes.isRepeated(line));
      if (news.length === 0) return;
      const path = this.#pathOf(jobId);
      const before = unlessMissingSync(() => Deno.statSync(path).mtime);
      this.#append(jobId, news);
      // A record expires by its age.
      const time = before && before > changedAt ? before : changedAt;
      Deno.utimeSync(path, time, time);
    });
  }

  #append(jobId: JobId, lines: readonly RecordLine[]): void {
    Deno.mkdirSync(this.#records, { recursive: true, mode: 0o700 });
    appendFlushedSync(this.#pathOf(jobId), textOfLines(lines));
    // An idle dashboard then has to watch only the folder.
    Deno.utimeSync(this.#records, new Date(), new Date());
  }

  #pathOf(jobId: JobId): string {
    return join(this.#records, jobId + JOB_FILE_ENDING);
  }
}

/** The leading line feed ends a line that a crash has cut off. A complete line is followed by an empty one. */
function textOfLines(lines: readonly RecordLine[]): string {
  return lines.map((line) => `\n${JSON.stringify(line)}\n`).join("");
}

function readNewLines(path: string, loaded: LoadedRecord, size: number): void {
  using file = Deno.openSync(path);
  const bytes = readAtSync(file, loaded.bytes, size - loaded.bytes);
  // The last line may still be being written.
  const end = bytes.lastIndexOf(10) + 1;
  const texts = new TextDecoder().decode(bytes).split("\n");
  for (const [at, text] of texts.slice(0, -1).entries()) {
    if (text === "") continue;
    const line = decodeJson(text, nextLineSchema());
    if (line.ok) loaded.notes.add(line.value);
    // A power cut leaves zeros in place of a line that was not yet flushed.
    else if (texts[at + 1] === "" && !text.includes("\0")) {
      throw new Error(
        `Cannot read the job record ${path} (update sleap-rtc, or delete the file if it is ` +
          `damaged): ${line.reason}`,
      );
    }
  }
  loaded.bytes += end;
}
