/**
 * Stores a keeper's tasks: their records in one append-only journal per job, and their files in one
 * {@linkcode JobCopy} each. Records merge in any order, so several processes can share a journal.
 */

import { statSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { errorMessage } from "../base/error_message.ts";
import type { JobId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import { withSharedParts } from "../base/shared_parts.ts";
import { type Instant, msBetween } from "../base/time.ts";
import { JOB_FILE_ENDING, jobFileIds } from "../files/job_file_index.ts";
import { systemClock } from "../os/clock.ts";
import { mayExistSync } from "../os/disk/existence.ts";
import { readAtSync } from "../os/file_bytes.ts";
import { datedEntries, removeTree } from "../os/folder_content.ts";
import { tryLockFile } from "../os/platform/file_lock.ts";
import { appendFlushedSync } from "../os/platform/flushing.ts";
import { kindTraits } from "../protocol/job/job_kind.ts";
import { runIdFrom } from "../protocol/job/run.ts";
import { parentJobId, type Run, taskInfoSchema, taskRecordSchema } from "../protocol/job/task.ts";
import { compiledForMany, decodeJson } from "../protocol/decoding/decode.ts";
import { jobIdSchema, roomIdSchema } from "../protocol/name/name.ts";
import { CopyQuota } from "./copy_quota.ts";
import { DEFERRED_FLUSH_MS } from "./core/deferred_flush.ts";
import { EMPTY_RECORD, mergeRecords, type Task } from "./core/task_record.ts";
import { JobCopy } from "./job_copy.ts";

const headerSchema = z.object({
  info: taskInfoSchema,
  room_id: roomIdSchema,
  run_suffixes: z.string(),
  /** The mandate's signature, which only holders have. */
  signature: z.string().exactOptional(),
});
/** What a keeper stores about a task besides its record. */
export type TaskHeader = z.infer<typeof headerSchema>;

const lineSchema = z.object({
  id: jobIdSchema,
  header: headerSchema.exactOptional(),
  record: taskRecordSchema,
});

const nextLineSchema = compiledForMany(lineSchema);

/** A task's record could not be written to the disk. */
export class UnsavedRecord extends Error {}

/** The tasks in one worker's or client's folder. */
export class TaskStore {
  readonly quota: CopyQuota;
  readonly #journals: string;
  readonly #copiesFolder: string;
  readonly #log: Log;
  readonly #headers = new Map<JobId, TaskHeader>();
  /** Tasks whose header is in a journal, or waits to be written. */
  readonly #written = new Set<JobId>();
  readonly #borrowed = new Set<JobId>();
  /** How many bytes of each journal this process has read. */
  readonly #offsets = new Map<JobId, number>();
  /** The next line of each changed task, by job. */
  readonly #unwritten = new Map<JobId, Map<JobId, z.infer<typeof lineSchema>>>();
  /** The jobs with an unwritten line that must be flushed as it is written. */
  readonly #urgent = new Set<JobId>();
  /** The jobs whose journal has lines that were written without a flush, and since when. */
  readonly #unflushed = new Map<JobId, Instant>();
  readonly #copies = new Map<JobId, Promise<JobCopy | undefined> | WeakRef<JobCopy>>();
  #lastHeader: TaskHeader | undefined;

  /** @param inputsBytesMax Limits the files of one task. */
  constructor(folder: string, log: Log, inputsBytesMax?: number) {
    this.#journals = join(folder, "tasks");
    this.#copiesFolder = join(folder, "copies");
    this.#log = log;
    this.quota = new CopyQuota(this.#copiesFolder, inputsBytesMax);
  }

  /** How many tasks it knows. */
  get size(): number {
    return this.#headers.size;
  }

  /** Returns the ID under which a run of a task is queued and stored. */
  runId(id: JobId, { number }: Pick<Run, "number">): JobId {
    return runIdFrom(id, this.#headers.get(id)?.run_suffixes ?? "", number);
  }

  /** Returns the header of a task that was read or described. */
  header(id: JobId): TaskHeader | undefined {
    return this.#headers.get(id);
  }

  /** Sets the header that the first `save` of a task writes. */
  describe(header: TaskHeader): void {
    if (this.#headers.has(header.info.id)) return;
    this.#lastHeader = withSharedParts(header, this.#lastHeader);
    this.#headers.set(header.info.id, this.#lastHeader);
  }

  /** Sets the header of a task that another computer has submitted. It is never written. */
  borrow(header: TaskHeader): void {
    if (!this.#headers.has(header.info.id)) this.#borrowed.add(header.info.id);
    this.describe(header);
  }

  /** Returns whether a job has a journal. */
  hasJournal(jobId: JobId): boolean {
    return mayExistSync(this.#journalOf(jobId));
  }

  /** Returns the jobs that have a journal. */
  jobIds(): readonly JobId[] {
    return jobFileIds(this.#journals);
  }

  /** Returns the tasks of a job that have changed on disk since the last call. */
  read(jobId: JobId): Task[] {
    const offset = this.#offsets.get(jobId) ?? 0;
    const path = this.#journalOf(jobId);
    const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    if (size <= offset) return [];
    using file = Deno.openSync(path);
    const bytes = readAtSync(file, offset, size - offset);
    const end = bytes.lastIndexOf(10) + 1;
    this.#offsets.set(jobId, offset + end);
    const tasks = new Map<JobId, Task>();
    const decoder = new TextDecoder();
    // Line by line, because the journal of a large batch has tens of megabytes.
    for (let at = 0; at < end;) {
      const lineBytes = bytes.subarray(at, bytes.indexOf(10, at));
      at += lineBytes.length + 1;
      if (lineBytes.length === 0) continue;
      const text = decoder.decode(lineBytes);
      const line = decodeJson(text, nextLineSchema());
      if (!line.ok) {
        // A power cut can truncate the last line. Its change was never sent, or can be recovered.
        this.#log.write("info", `Skipping a damaged line in ${path}: ${line.reason}`);
        continue;
      }
      const { id, header, record } = line.value;
      if (header !== undefined) this.describe(header);
      const info = this.#headers.get(id)?.info;
      if (info === undefined) continue;
      this.#written.add(id);
      tasks.set(id, { info, record: mergeRecords(tasks.get(id)?.record ?? EMPTY_RECORD, record) });
    }
    return [...tasks.values()];
  }

  /**
   * Adds a record to those that are written next. It must contain the task's earlier ones.
   *
   * @param defersFlush Whether it may share a later record's flush. A task's first record never does.
   */
  save({ info: { id }, record }: Task, { defersFlush = false } = {}): void {
    if (this.#borrowed.has(id)) return;
    const header = this.#written.has(id) ? undefined : this.#headers.get(id);
    this.#written.add(id);
    const jobId = parentJobId(id);
    if (!defersFlush || header !== undefined) this.#urgent.add(jobId);
    const lines = this.#unwritten.getOrInsert(jobId, new Map());
    lines.set(id, { id, ...(header && { header }), ...lines.get(id), record });
  }

  /**
   * Writes the saved records, and flushes them unless that may be deferred.
   *
   * @param deferMs How long a written record may stay without a flush.
   * @throws {UnsavedRecord} If the disk fails. The next call tries again.
   */
  write(deferMs = DEFERRED_FLUSH_MS): void {
    const now = systemClock.now();
    for (const jobId of new Set([...this.#unwritten.keys(), ...this.#unflushed.keys()])) {
      const lines = this.#unwritten.get(jobId);
      const since = this.#unflushed.get(jobId) ?? now;
      const isFlushed = this.#urgent.has(jobId) || msBetween(since, now) >= deferMs;
      if (lines === undefined && !isFlushed) continue;
      try {
        this.#append(jobId, lines?.values() ?? [], isFlushed);
      } catch (cause) {
        throw new UnsavedRecord(`Cannot save the state of a task: ${errorMessage(cause)}`, {
          cause,
        });
      }
      for (const list of [this.#unwritten, this.#urgent, this.#unflushed]) list.delete(jobId);
      if (!isFlushed) this.#unflushed.set(jobId, since);
    }
  }

  /**
   * Writes all saved records through to the disk.
   *
   * @throws {UnsavedRecord} If the disk fails. The next call tries again.
   */
  flush(): void {
    this.write(0);
  }

  /** Locks a job against other processes. Returns `undefined` if one of them has it. */
  async lock(jobId: JobId): Promise<Disposable | undefined> {
    await Deno.mkdir(this.#journals, { recursive: true, mode: 0o700 });
    return await tryLockFile(join(this.#journals, `${jobId}.lock`), { isOptional: true });
  }

  /** Returns the folder for a task's files. */
  folderOf(id: JobId): string {
    return join(this.#copiesFolder, id);
  }

  /** Lists the folders of all tasks' files. */
  folders(): ReturnType<typeof datedEntries> {
    return datedEntries(this.#copiesFolder);
  }

  /**
   * Returns a task's order and files, or `undefined` if they are not here.
   *
   * @throws {Error} If they cannot be read.
   */
  async copy(id: JobId): Promise<JobCopy | undefined> {
    const known = this.#copies.get(id);
    const current = known instanceof WeakRef ? known.deref() : known;
    if (current !== undefined) return await current;
    const loading = JobCopy.load(this.folderOf(id), this.quota);
    this.#copies.set(id, loading);
    let copy: JobCopy | undefined;
    try {
      return copy = await loading;
    } finally {
      if (this.#copies.get(id) === loading) this.#remember(id, copy);
    }
  }

  /** Writes a new copy down. */
  async add(copy: JobCopy): Promise<void> {
    await copy.save();
    this.#remember(copy.mandate.job_id, copy);
  }

  /** Deletes a task's inputs, and keeps its order. Kept checkpoints stay until the task expires. */
  async release(id: JobId, { keepsCheckpoints = false } = {}): Promise<void> {
    const copy = await this.copy(id);
    if (keepsCheckpoints) await copy?.exposeCheckpoints();
    await copy?.markReleased();
    this.#copies.delete(id);
    await copy?.empty();
  }

  /** Deletes a task's files and its order. */
  async discard(id: JobId): Promise<void> {
    this.#copies.delete(id);
    await removeTree(this.folderOf(id));
  }

  /** Deletes all that is stored about a job. */
  async forget(jobId: JobId, ids: readonly JobId[]): Promise<void> {
    for (const id of ids) {
      await this.discard(id);
      this.#headers.delete(id);
      this.#written.delete(id);
    }
    this.#offsets.delete(jobId);
    for (const list of [this.#unwritten, this.#urgent, this.#unflushed]) list.delete(jobId);
    await removeTree(this.#journalOf(jobId));
    await removeTree(join(this.#journals, `${jobId}.lock`));
  }

  #append(jobId: JobId, lines: Iterable<unknown>, isFlushed: boolean): void {
    const path = this.#journalOf(jobId);
    // The first line feed ends a line that a crash or a full disk has cut off.
    const text = `\n${Array.from(lines, (line) => `${JSON.stringify(line)}\n`).join("")}`;
    Deno.mkdirSync(this.#journals, { recursive: true, mode: 0o700 });
    if (isFlushed) appendFlushedSync(path, text);
    else Deno.writeTextFileSync(path, text, { append: true, mode: 0o600 });
  }

  /** Only a training's copy knows more than its file. The many of a batch stay in memory while in use. */
  #remember(id: JobId, copy: JobCopy | undefined): void {
    if (copy === undefined || copy.info.is_released === true) return void this.#copies.delete(id);
    const isOfBatch = !kindTraits(copy.info.spec.kind).trains && id !== parentJobId(id);
    this.#copies.set(id, isOfBatch ? new WeakRef(copy) : Promise.resolve(copy));
  }

  #journalOf(jobId: JobId): string {
    return join(this.#journals, `${jobId}${JOB_FILE_ENDING}`);
  }
}
