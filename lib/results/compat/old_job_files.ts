/**
 * Converts the six kinds of file in which releases up to 0.7.0 have kept a job, and their list of moved
 * folders. All jobs share that list, so it stays in the cache until it expires.
 *
 * A job's files are deleted only after its record is flushed, and each converted line counts only once.
 * The conversion can therefore be killed at any moment, or run in several commands at once.
 *
 * The files stay while another process has the job's lock. That may be an earlier release's download in
 * the background, which still reads and writes them. The next command converts what it has added.
 */

import { join } from "node:path";
import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import { isJobId, type JobId } from "../../base/id.ts";
import { CACHE_FOLDER } from "../../files/stamped_cache.ts";
import { sha256OfText } from "../../files/transfer/file_digest.ts";
import { namesInSync, unlessMissingSync } from "../../os/folder_content.ts";
import { tryLockOpenFileSync } from "../../os/platform/file_lock.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { submissionHeaderSchema, submittedTaskSchema } from "../submission_record.ts";
import { type RecordLine, recordLineSchema, runNotesSchema } from "../task_notes.ts";

interface OldKind {
  readonly folder: string;
  readonly ending: string;
  /** @throws {Error} If the file is damaged, and its job cannot do without it. */
  linesOf(id: JobId, text: string): readonly RecordLine[];
}

const oldRunSchema = runNotesSchema.extend({ version: z.literal(1) })
  .transform(({ version: _version, ...run }) => run);
const oldMovesSchema = z.array(
  z.object({ from: z.string(), to: z.string(), found_at_ms: z.number() }),
);
const { id: idSchema, flags: flagsSchema, sighting: sightingSchema } = recordLineSchema.shape;

const OLD_KINDS: readonly OldKind[] = [
  { folder: "submitted", ending: ".jsonl", linesOf: submissionLines },
  {
    folder: ".",
    ending: ".json",
    linesOf: (id, text) => [{ id, run: needed(text, oldRunSchema) }],
  },
  { folder: "unassessed", ending: "", linesOf: (id) => [{ id, is_unassessed: true }] },
  {
    folder: "refused",
    ending: ".json",
    linesOf: (id, text) => ifIntact(text, z.string().transform((refusal) => [{ id, refusal }])),
  },
  {
    folder: "flags",
    ending: ".json",
    linesOf: (_, text) =>
      ifIntact(text, z.array(z.tuple([idSchema, flagsSchema.unwrap()])))
        .map(([id, flags]) => ({ id, flags })),
  },
  {
    folder: "seen",
    ending: ".json",
    linesOf: (_, text) =>
      ifIntact(text, z.record(z.string(), sightingSchema.unwrap()).transform(Object.entries))
        .flatMap(([id, sighting]) => isJobId(id) ? { id, sighting } : []),
  },
];

/**
 * Passes the lines of each job to `save`, and deletes its files. Returns the reason for each job whose
 * files stay, because one is damaged or the disk has failed.
 */
export function convertOldFiles(
  jobsFolder: string,
  save: (jobId: JobId, lines: readonly RecordLine[], changedAt: Date) => void,
): Map<JobId, string> {
  const files = OLD_KINDS.flatMap(({ folder, ending, linesOf }) =>
    namesInSync(join(jobsFolder, folder)).flatMap((name) => {
      const id = name.slice(0, name.length - ending.length);
      const path = join(jobsFolder, folder, name);
      return name.endsWith(ending) && isJobId(id) ? { id, path, linesOf } : [];
    })
  );
  const faults = new Map<JobId, string>();
  for (const [jobId, own] of Map.groupBy(files, ({ id }) => parentJobId(id))) {
    try {
      using lock = unlessMissingSync(() =>
        Deno.openSync(join(jobsFolder, "tasks", `${jobId}.lock`), { write: true })
      );
      const isUnused = lock === undefined || tryLockOpenFileSync(lock);
      // Another command may be converting them too.
      const found = own.flatMap((file) => unlessMissingSync(() => readOldFile(file)) ?? []);
      const changedAt = new Date(found.reduce((last, { atMs }) => Math.max(last, atMs), 0));
      const lines = found.flatMap(({ lines }) => lines).map(withOrigin);
      save(jobId, [...lines, ...moveLines(jobsFolder, jobId, lines)], changedAt);
      for (const { path } of isUnused ? own : []) unlessMissingSync(() => Deno.removeSync(path));
    } catch (error) {
      faults.set(jobId, `Cannot convert the files of ${jobId}: ${errorMessage(error)}`);
    }
  }
  return faults;
}

/** Returns the moves that were found after a job began. A later job may have reused the old name. */
function moveLines(jobsFolder: string, id: JobId, lines: readonly RecordLine[]): RecordLine[] {
  const path = join(jobsFolder, CACHE_FOLDER, "moves.json");
  const text = unlessMissingSync(() => Deno.readTextFileSync(path)) ?? "[]";
  const starts = lines.flatMap(({ header, run }) =>
    header?.submitted_at_ms ?? run?.started_at_ms ?? []
  );
  const moves = ifIntact(text, oldMovesSchema)
    .filter(({ found_at_ms }) => starts.some((startMs) => startMs <= found_at_ms))
    .map(({ from, to }) => ({ from, to, is_reused: false }));
  // The origin is fixed, because a conversion that finds only some of the files would get fewer moves.
  return moves.length === 0 ? [] : [{ id, moves, origin: "moves" }];
}

function withOrigin(line: RecordLine): RecordLine {
  return { ...line, origin: sha256OfText(JSON.stringify(line)).slice(0, 16) };
}

function readOldFile(
  { id, path, linesOf }: Pick<OldKind, "linesOf"> & { readonly id: JobId; readonly path: string },
): { readonly lines: readonly RecordLine[]; readonly atMs: number } {
  const atMs = Deno.statSync(path).mtime?.getTime() ?? Date.now();
  const text = Deno.readTextFileSync(path);
  try {
    return { lines: linesOf(id, text), atMs };
  } catch (cause) {
    throw new Error(`Delete ${path} if it is damaged. ${errorMessage(cause)}`, { cause });
  }
}

function submissionLines(id: JobId, text: string): RecordLine[] {
  // A crash may have cut the last line off.
  const [first, ...rest] = text.split("\n").slice(0, -1);
  if (first === undefined) return [];
  return [
    { id, header: needed(first, submissionHeaderSchema) },
    ...rest.map((line) => needed(line, submittedTaskSchema)).map((entry) => ({
      id: entry.id,
      entry,
    })),
  ];
}

function needed<Value>(text: string, schema: z.ZodType<Value>): Value {
  const read = decodeJson(text, schema);
  if (!read.ok) throw new Error(read.reason);
  return read.value;
}

/** The next list, export or download finds these facts again. */
function ifIntact<Item>(text: string, schema: z.ZodType<readonly Item[]>): readonly Item[] {
  const read = decodeJson(text, schema);
  return read.ok ? read.value : [];
}
