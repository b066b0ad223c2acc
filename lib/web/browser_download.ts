/** Sends results to the browser, from this computer or straight from their worker. */

import { basename, join } from "node:path";
import { pathNames, sharedFolders } from "../api/view/job_names.ts";
import { Failure } from "../base/failure.ts";
import type { JobId } from "../base/id.ts";
import { type ZipMember, zipStream } from "../os/disk/zip_stream.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import type { ResultFiles } from "../sleap/labels/model_metrics.ts";
import type { JobSource } from "./job_source.ts";
import type { RemoteJobs } from "./remote_jobs.ts";
import type { ShownJob } from "./shown_job.ts";

/** Where results are read. */
export interface ResultSources {
  readonly jobs: JobSource;
  readonly remote: RemoteJobs;
}

/** Returns the response for file `number` of a task's results, or `undefined` if there is none. */
export async function fileDownload(
  id: JobId,
  { results, number }: { readonly results: ResultFiles; readonly number: number },
  { remote }: ResultSources,
): Promise<Response | undefined> {
  const path = results.files[number]?.path;
  if (path === undefined) return undefined;
  return attachment(basename(path), await openResult(id, results, path, remote));
}

/** Returns a ZIP file of a job's results. With several tasks, each has a folder. */
export function archiveDownload(shown: ShownJob, sources: ResultSources): Response {
  const { title, runName, jobId } = shown.job;
  const name = safeName(pathNames(title ?? runName ?? jobId).at(-1) ?? jobId);
  return attachment(`${name}.zip`, zipStream(membersOf(shown, sources)));
}

async function* membersOf(
  { job, tasks }: ShownJob,
  { jobs, remote }: ResultSources,
): AsyncGenerator<ZipMember, void> {
  const delivering = tasks.filter((task) => task === job || task.role !== "shard");
  const shared = sharedFolders(delivering.map(({ input = "" }) => input));
  const missing: string[] = [];
  const folders = new Set<string>();
  for (const { jobId, state, input = jobId } of delivering) {
    const id = jobOfRunId(jobId);
    const name = pathNames(input).slice(shared.length).map(safeName).join("/");
    // Two names may differ only in unsafe characters or case, which some file systems ignore.
    const folder = folders.has(name.toLowerCase()) ? `${name}.${id}` : name;
    folders.add(name.toLowerCase());
    const results = state !== "succeeded"
      ? `it is ${state}`
      : await jobs.downloaded(id) ?? await remoteResults(id, remote);
    if (typeof results === "string") {
      missing.push(`${input}: ${results}\n`);
      continue;
    }
    for (const { path } of results.files) {
      const readable = await openResult(id, results, path, remote);
      yield { path: delivering.length > 1 ? `${folder}/${path}` : path, content: { readable } };
    }
  }
  if (missing.length > 0) yield { path: "not-included.txt", content: missing.join("") };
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
  { folder, readText }: ResultFiles,
  path: string,
  remote: RemoteJobs,
): Promise<ReadableStream<Uint8Array>> {
  if (readText !== undefined) return await remote.resultStream(id, path, Infinity);
  return (await Deno.open(join(folder, path))).readable;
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
