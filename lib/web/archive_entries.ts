/** Lists the files of a job's ZIP, and accounts for everything that it leaves out. */

import { basename, dirname, join } from "node:path";
import { Failure } from "../base/failure.ts";
import { isJobId, type JobId } from "../base/id.ts";
import { pathNames, sharedFolders } from "../client/view/job_names.ts";
import { isWithin } from "../os/platform/paths.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import type { Proofreading } from "../sleap/quality/core/proofreading.ts";
import type { VideoQuality } from "../sleap/quality/video_quality.ts";
import type { JobSource } from "./job_source.ts";
import {
  archivedFiles,
  isPlainFile,
  type OfferedFile,
  offeredFiles,
  tableWarnings,
  unreplacedFiles,
} from "./offered_files.ts";
import type { RemoteJobs } from "./remote_jobs.ts";
import type { ShownJob } from "./shown_job.ts";
import type { ExportedStudy, ShownStudy } from "./shown_study.ts";

/** Where results are read. */
export interface ResultSources {
  readonly jobs: Pick<JobSource, "downloaded" | "proofreading">;
  readonly remote: Pick<RemoteJobs, "results" | "resultStream">;
}

/** A file of the ZIP, or a line about results that are not available or not current. */
export type ArchiveEntry =
  | { readonly type: "file"; readonly path: string; readonly id: JobId; readonly file: OfferedFile }
  | { readonly type: "missing" | "stale"; readonly line: string };

/** A task, or a video that another job of its study has tracked. */
interface ArchivedTask {
  readonly id: JobId | undefined;
  readonly input: string;
  /** Why it has no results. */
  readonly problem: string | undefined;
  readonly row: VideoQuality | undefined;
  readonly isExport: boolean;
  /** The folder from which no link may lead to its predictions, if that is not their own. */
  readonly top: string | undefined;
}

/** Yields the entries of a job's ZIP. With several tasks, each has a folder. */
export async function* archiveEntries(
  shown: ShownJob,
  study: ShownStudy,
  sources: ResultSources,
): AsyncGenerator<ArchiveEntry, void> {
  const { jobId } = shown.job;
  const { exported } = study;
  const tasks = archivedTasks(shown, study);
  const inputs = tasks.map(({ id, input }) => (id && exported?.inputs.get(id)) ?? input);
  const shared = sharedFolders(inputs);
  const folders = new Set<string>();
  const sent = new Set<string | undefined>();
  const sentTables = new Set<string>();
  /** Every table that belongs in the ZIP, and why it must not be analysed, if so. */
  const tables = new Map(exported?.tables.map((name) => [name, ""]));
  for (const [at, task] of tasks.entries()) {
    const name = pathNames(inputs[at] ?? "").slice(shared.length).map(safeName).join("/");
    // Two names may differ only in unsafe characters or case, which some file systems ignore.
    const folder = folders.has(name.toLowerCase()) ? `${name}.${task.id ?? at}` : name;
    folders.add(name.toLowerCase());
    const { files, proofreading } = await resultsOf(task, sources);
    for (const [name, warning] of tableWarnings(proofreading)) tables.set(name, warning);
    if (typeof files === "string" || files.length === 0) {
      const reason = typeof files === "string" ? files : "its results have gone";
      yield { type: "missing", line: `${task.input}: ${reason}` };
      continue;
    }
    const pathOf = ({ name, isTable }: OfferedFile) =>
      tasks.length > 1 && !isTable ? `${folder}/${name}` : name;
    for (const file of unreplacedFiles(files)) {
      yield { type: "stale", line: `${pathOf(file)}: ${file.warning}` };
    }
    for (const file of archivedFiles(files)) {
      // An export may have had several versions of one recording.
      if (sent.has(file.local)) continue;
      if (file.local !== undefined) sent.add(file.local);
      if (file.isTable) sentTables.add(file.name);
      yield { type: "file", path: pathOf(file), id: task.id ?? jobId, file };
    }
  }
  const lacking = [...tables].filter(([name]) => !sentTables.has(name));
  for (const [name, warning] of lacking) {
    yield { type: "stale", line: `${name}: ${warning || "missing, or cannot be checked"}` };
  }
  if (exported === undefined) return;
  const hasAllTables = sentTables.symmetricDifference(new Set(exported.tables)).size === 0;
  yield* studyEntries(jobId, exported, hasAllTables && lacking.length === 0);
}

/** The index and the combined table describe all tables, so they are right only beside all of them. */
async function* studyEntries(
  id: JobId,
  { home, untabled, summaries }: ExportedStudy,
  hasAllTables: boolean,
): AsyncGenerator<ArchiveEntry, void> {
  for (const video of untabled) yield { type: "stale", line: `${video}: has no current table` };
  for (const { name, isCurrent } of summaries) {
    const local = join(home, name);
    yield hasAllTables && isCurrent && await isPlainFile(local, home)
      ? { type: "file", path: name, id, file: { name, local, warning: "" } }
      : { type: "stale", line: `${name}: does not match the study's current results` };
  }
}

function archivedTasks(
  { job, tasks, step }: ShownJob,
  { rows: study, exported }: ShownStudy,
): ArchivedTask[] {
  const rows = Map.groupBy(study, (row) => row.taskId ?? row.predictions ?? row.video);
  const names = new Set(study.map(({ video }) => video));
  const own = tasks.filter((task) => task === job || task.role !== "shard")
    .map(({ jobId, state, input = jobId }) => {
      const id = jobOfRunId(jobId);
      return {
        id,
        input,
        problem: state === "succeeded" ? undefined : `it is ${state}`,
        row: rows.get(id)?.[0],
      };
    })
    // A later job may have tracked a video again.
    .filter(({ row, input }) => row !== undefined || !names.has(input));
  for (const { id } of own) rows.delete(id);
  const others = [...rows].flatMap(([key, [row]]) =>
    row === undefined ? [] : {
      id: row.taskId !== undefined && isJobId(key) ? key : undefined,
      input: row.video,
      problem: row.predictions === undefined ? row.unmeasured : undefined,
      row,
    }
  );
  return [...others, ...own].map((task) => {
    const top = task.row && exported?.others.has(task.row) ? exported.home : undefined;
    return { ...task, top, isExport: top === undefined && step?.kind === "export" };
  });
}

/** Returns a task's files or why they are not available, and the state of its video. */
async function resultsOf(
  { id, row, problem, isExport, top }: ArchivedTask,
  { jobs, remote }: ResultSources,
): Promise<{ files: OfferedFile[] | string; proofreading: Proofreading | undefined }> {
  const offer = async (results: ResultFiles | string, proofreading = row?.proofreading) => ({
    files: typeof results === "string" ? results : await offeredFiles(results, proofreading),
    proofreading,
  });
  if (problem !== undefined) return await offer(problem);
  const file = row?.predictions;
  const folder = dirname(file ?? "");
  // The task's own records may have expired, or name the disk that the study was copied from.
  const isHere = file !== undefined && !isExport &&
    (top === undefined || isWithin(top, file)) && await isPlainFile(file, top ?? folder);
  if (isHere) return await offer({ folder, files: [{ path: basename(file) }] });
  if (id === undefined) {
    return await offer(
      top ? "its results lie outside the study's folder" : "its task is not known",
    );
  }
  const downloaded = await jobs.downloaded(id);
  if (downloaded) return await offer(downloaded, row?.proofreading ?? await jobs.proofreading(id));
  return await offer(await remoteResults(id, remote));
}

/** Returns the results, or why they are not available. */
async function remoteResults(
  id: JobId,
  remote: ResultSources["remote"],
): Promise<ResultFiles | string> {
  try {
    return await remote.results(id) ?? "its results are no longer on a worker";
  } catch (error) {
    if (error instanceof Failure) return error.message;
    throw error;
  }
}

/** Makes a user's text one name that every file system accepts. */
export function safeName(text: string): string {
  return text.replace(/[\p{Cc}\p{Cs}<>:"/\\|?*]|^\.|[. ]$/gu, "_").slice(0, 120) || "_";
}
