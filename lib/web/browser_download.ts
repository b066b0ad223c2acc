/** Sends results to the browser, from this computer or straight from their worker. */

import { basename } from "node:path";
import { pathNames } from "../client/view/job_names.ts";
import type { JobId } from "../base/id.ts";
import { UsageError } from "../base/usage_error.ts";
import { type ZipMember, zipStream } from "../os/disk/zip_stream.ts";
import { someNames } from "../text/name_list.ts";
import { cleanText } from "../text/terminal_text.ts";
import {
  archiveEntries,
  type ArchiveEntry,
  type ResultSources,
  safeName,
} from "./archive_entries.ts";
import type { OfferedFile } from "./offered_files.ts";
import type { PageArchive } from "./page/job_model.ts";
import type { ShownJob } from "./shown_job.ts";
import type { ShownStudy } from "./shown_study.ts";

const STALE_HEAD =
  "This ZIP leaves out these files, because they are outdated or missing. For current tables, run " +
  "`sleap-rtc export` in the study's folder, and download the ZIP again.\n\n";

/** Returns the response for one of a task's files. */
export async function fileDownload(
  id: JobId,
  file: OfferedFile,
  { remote }: ResultSources,
): Promise<Response> {
  return attachment(basename(file.name), await openResult(id, file, remote));
}

/**
 * Returns a ZIP file of a job's results.
 *
 * @throws {UsageError} If it would have none.
 */
export async function archiveDownload(
  shown: ShownJob,
  study: ShownStudy,
  sources: ResultSources,
): Promise<Response> {
  const { title, runName, jobId } = shown.job;
  const name = safeName(pathNames(title ?? runName ?? jobId).at(-1) ?? jobId);
  const entries = archiveEntries(shown, study, sources);
  const first: ArchiveEntry[] = [];
  // The response begins at the first file, because listing the rest may take a request for each video.
  while (first.at(-1)?.type !== "file") {
    const { done, value } = await entries.next();
    if (done) {
      const reasons = first.flatMap((entry) => entry.type === "file" ? [] : entry.line);
      throw new UsageError(`${jobId} has no results to download. ${someNames(reasons)}`);
    }
    first.push(value);
  }
  return attachment(`${name}.zip`, zipStream(membersOf([first, entries], sources)));
}

/** Returns what {@linkcode archiveDownload} would leave out now. */
export async function archiveOutline(
  shown: ShownJob,
  study: ShownStudy,
  sources: ResultSources,
): Promise<PageArchive> {
  const entries = await Array.fromAsync(archiveEntries(shown, study, sources));
  return {
    hasResults: entries.some(({ type }) => type === "file"),
    omissions: entries.flatMap((entry) => entry.type === "file" ? [] : cleanText(entry.line)),
  };
}

async function* membersOf(
  parts: readonly (Iterable<ArchiveEntry> | AsyncIterable<ArchiveEntry>)[],
  { remote }: ResultSources,
): AsyncGenerator<ZipMember, void> {
  const notes = { missing: "", stale: "" };
  for (const part of parts) {
    for await (const entry of part) {
      if (entry.type === "file") {
        const readable = await openResult(entry.id, entry.file, remote);
        yield { path: entry.path, content: { readable } };
      } else notes[entry.type] += `${entry.line}\n`;
    }
  }
  if (notes.missing) yield { path: "not-included.txt", content: notes.missing };
  if (notes.stale) yield { path: "STALE-FILES.txt", content: STALE_HEAD + notes.stale };
}

async function openResult(
  id: JobId,
  { name, local }: OfferedFile,
  remote: ResultSources["remote"],
): Promise<ReadableStream<Uint8Array>> {
  return local === undefined
    ? await remote.resultStream(id, name, Infinity)
    : (await Deno.open(local)).readable;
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
