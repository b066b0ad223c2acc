/** Sends results to the browser, from this computer or straight from their worker. */

import { basename, dirname } from "node:path";
import { pathNames, sharedFolders } from "../client/view/job_names.ts";
import { Failure } from "../base/failure.ts";
import { isJobId, type JobId } from "../base/id.ts";
import { type ZipMember, zipStream } from "../os/disk/zip_stream.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import type { VideoQuality } from "../sleap/quality/video_quality.ts";
import type { JobSource } from "./job_source.ts";
import {
  archivedFiles,
  isPlainFile,
  type OfferedFile,
  offeredFiles,
  unreplacedFiles,
} from "./offered_files.ts";
import type { RemoteJobs } from "./remote_jobs.ts";
import type { ShownJob } from "./shown_job.ts";

const STALE_HEAD =
  "The study has these outdated files, which this ZIP leaves out. For current tables, run " +
  "`sleap-rtc export` in the study's folder, and download the ZIP again.\n\n";

/** Where results are read. */
export interface ResultSources {
  readonly jobs: JobSource;
  readonly remote: RemoteJobs;
}

/** A task, or a video that another job of its study has tracked. */
interface ArchivedTask {
  readonly id: JobId | undefined;
  readonly input: string;
  /** Why it has no results. */
  readonly problem: string | undefined;
  readonly row: VideoQuality | undefined;
  readonly isExport: boolean;
}

/** Returns the response for one of a task's files. */
export async function fileDownload(
  id: JobId,
  file: OfferedFile,
  { remote }: ResultSources,
): Promise<Response> {
  return attachment(basename(file.name), await openResult(id, file, remote));
}

/**
 * Returns a ZIP file of a job's results. With several tasks, each has a folder.
 *
 * @param study For a batch, the rows of its whole study.
 */
export function archiveDownload(
  shown: ShownJob,
  study: readonly VideoQuality[],
  sources: ResultSources,
): Response {
  const { title, runName, jobId } = shown.job;
  const name = safeName(pathNames(title ?? runName ?? jobId).at(-1) ?? jobId);
  return attachment(
    `${name}.zip`,
    zipStream(membersOf(jobId, archivedTasks(shown, study), sources)),
  );
}

function archivedTasks(
  { job, tasks, step }: ShownJob,
  study: readonly VideoQuality[],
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
      id: isJobId(key) ? key : undefined,
      input: row.video,
      problem: row.predictions === undefined ? row.unmeasured : undefined,
      row,
    }
  );
  return [...others, ...own].map((task) => ({ ...task, isExport: step?.kind === "export" }));
}

async function* membersOf(
  jobId: JobId,
  tasks: readonly ArchivedTask[],
  sources: ResultSources,
): AsyncGenerator<ZipMember, void> {
  const shared = sharedFolders(tasks.map(({ input }) => input));
  const missing: string[] = [];
  const stale: string[] = [];
  const folders = new Set<string>();
  const sent = new Set<string | undefined>();
  for (const [at, task] of tasks.entries()) {
    const name = pathNames(task.input).slice(shared.length).map(safeName).join("/");
    // Two names may differ only in unsafe characters or case, which some file systems ignore.
    const folder = folders.has(name.toLowerCase()) ? `${name}.${task.id ?? at}` : name;
    folders.add(name.toLowerCase());
    const files = task.problem ?? await filesOf(task, sources);
    if (typeof files === "string") {
      missing.push(`${task.input}: ${files}\n`);
      continue;
    }
    const pathOf = ({ name, isTable }: OfferedFile) =>
      tasks.length > 1 && !isTable ? `${folder}/${name}` : name;
    for (const file of unreplacedFiles(files)) stale.push(`${pathOf(file)}: ${file.warning}\n`);
    for (const file of archivedFiles(files)) {
      const path = pathOf(file);
      // An export may have had several versions of one recording.
      if (sent.has(file.local)) continue;
      if (file.local !== undefined) sent.add(file.local);
      yield {
        path,
        content: { readable: await openResult(task.id ?? jobId, file, sources.remote) },
      };
    }
  }
  if (missing.length > 0) yield { path: "not-included.txt", content: missing.join("") };
  if (stale.length > 0) yield { path: "STALE-FILES.txt", content: STALE_HEAD + stale.join("") };
}

/** Returns a task's files, or why they are not available. */
async function filesOf(
  { id, row, isExport }: ArchivedTask,
  { jobs, remote }: ResultSources,
): Promise<OfferedFile[] | string> {
  const file = row?.predictions;
  const folder = dirname(row?.predictions ?? "");
  // The task's own records may have expired, or name the disk that the study was copied from.
  const isHere = file !== undefined && !isExport && await isPlainFile(file, folder);
  if (isHere) {
    return await offeredFiles({ folder, files: [{ path: basename(file) }] }, row?.proofreading);
  }
  if (id === undefined) return "its task is not known";
  const downloaded = await jobs.downloaded(id);
  if (downloaded) {
    return await offeredFiles(downloaded, row?.proofreading ?? await jobs.proofreading(id));
  }
  const results = await remoteResults(id, remote);
  return typeof results === "string" ? results : await offeredFiles(results, row?.proofreading);
}

/** Returns the results, or why they are not available. */
async function remoteResults(id: JobId, remote: RemoteJobs): Promise<ResultFiles | string> {
  try {
    return await remote.results(id) ?? "its results are no longer on a worker";
  } catch (error) {
    if (error instanceof Failure) return error.message;
    throw error;
  }
}

async function openResult(
  id: JobId,
  { name, local }: OfferedFile,
  remote: RemoteJobs,
): Promise<ReadableStream<Uint8Array>> {
  return local === undefined
    ? await remote.resultStream(id, name, Infinity)
    : (await Deno.open(local)).readable;
}

/** Makes a user's text one name that every file system accepts. */
function safeName(text: string): string {
  return text.replace(/[\p{Cc}\p{Cs}<>:"/\\|?*]|^\.|[. ]$/gu, "_").slice(0, 120) || "_";
}

/** The type keeps a browser from displaying a worker's file as a page of this site. */
function attachment(name: string, body: ReadableStream<Uint8Array>): Response {
  const encoded = encodeURIComponent(name.toWellFormed())
    .replace(/['()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
  return new Response(body, {
    headers: {
      "content-type": "application/octet-stream",
      "content-disposition": `attachment; filename*=UTF-8''${encoded}`,
    },
  });
}
