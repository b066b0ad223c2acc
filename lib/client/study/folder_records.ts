/** Reads what jobs and reviews have recorded in one folder. */

import { basename, join, resolve } from "node:path";
import type { ReadResult } from "../../base/read_result.ts";
import { ancestorsOf } from "../../os/platform/paths.ts";
import {
  isPredictionsFile,
  isUnfinishedPoses,
  PROVENANCE_NAME,
  QUALITY_NAME,
  REPLACED_FOLDER,
} from "../../sleap/runner/result_files.ts";
import { OLD_COPY_RECORD, oldCopyRecordSchema } from "./compat/old_records.ts";
import { FOLDER_RECORD } from "./core/file_names.ts";
import type { RecordedCopy, RecordedResult, Unreadable } from "./core/scan.ts";
import type { FolderRecord } from "./core/study_records.ts";
import { faultOf, type StudyDisk } from "./study_disk.ts";

/** The record of a file or of its whole folder. A tag marks one whose name a later job has taken. */
const JOB_RECORD = /^(?:([^.].*\.slp)\.)?provenance(\.(?:job-[\w-]+|earlier)(?:\.\w+)*)?\.json$/;

/** Returns the predictions that belong in a folder, whether or not they are still there. */
export async function resultsIn(
  disk: StudyDisk,
  folder: string,
  faults: Unreadable[] = [],
): Promise<RecordedResult[]> {
  const { files } = await disk.names(folder);
  const results: RecordedResult[] = [];
  for (const name of [...files].filter((one) => JOB_RECORD.test(one)).sort()) {
    const [, subject, tag] = JOB_RECORD.exec(name) ?? [];
    const record = await disk.provenance(join(folder, name));
    // A model's folder has such a record too, and no table depends on that.
    const matters = tag === undefined && (subject ?? files.values().some(isPredictionsFile));
    if (record.state === "unknown" && matters) {
      const affects = name === PROVENANCE_NAME ? [folder] : [];
      faults.push({ ...faultOf(join(folder, name), record), affects });
    }
    if (record.state !== "present") continue;
    const job = record.value;
    for (const { path, sha256 } of job.results) {
      // Other people may write to the folder, so a record cannot name a file outside it.
      const isOwn = path === basename(path) && path.normalize() === (subject ?? path).normalize();
      if (!isOwn || !(isPredictionsFile(path) || isUnfinishedPoses(path))) continue;
      const state = tag === undefined ? "current" : "earlier";
      results.push({ job, sha256, origin: job.origin, path: join(folder, subject ?? path), state });
    }
  }
  // Only the computer that submitted a job writes a provenance record, but all save its measurements.
  const recorded = new Set(results.map(({ path }) => basename(path)));
  for (const name of files.values().filter((one) => one.endsWith(QUALITY_NAME))) {
    const predictions = `${name.slice(0, -QUALITY_NAME.length)}predictions.slp`;
    if (!files.has(predictions) || recorded.has(predictions) || name.startsWith(".")) continue;
    const unknown = { job: undefined, sha256: undefined, origin: undefined };
    results.push({ ...unknown, path: join(folder, predictions), state: "current" });
  }
  return results;
}

/** Returns the predictions that `track --replace` has set aside from a folder. */
export async function replacedIn(disk: StudyDisk, folder: string): Promise<RecordedResult[]> {
  if (!(await disk.names(folder)).folders.has(REPLACED_FOLDER)) return [];
  const results: RecordedResult[] = [];
  for (const job of (await disk.names(join(folder, REPLACED_FOLDER))).folders) {
    for (const result of await resultsIn(disk, join(folder, REPLACED_FOLDER, job))) {
      results.push({ ...result, path: join(folder, basename(result.path)), state: "replaced" });
    }
  }
  return results.filter(({ job }) => job !== undefined);
}

/** Returns the copies that the records of a folder list, in it or below it. */
export async function copiesListedIn(
  disk: StudyDisk,
  folder: string,
  faults: Unreadable[] = [],
): Promise<RecordedCopy[]> {
  const valueOf = <Value>(name: string, read: ReadResult<Value>) => {
    const path = join(folder, name);
    if (read.state === "unknown") faults.push({ ...faultOf(path, read), affects: [folder] });
    return read.state === "present" ? read.value : undefined;
  };
  const old = await disk.record(join(folder, OLD_COPY_RECORD), oldCopyRecordSchema);
  const records: FolderRecord["copies"] = {
    ...valueOf(OLD_COPY_RECORD, old),
    ...valueOf(FOLDER_RECORD, await disk.folderRecord(folder))?.copies,
  };
  return Object.entries(records).map(([name, { source, base, ...rest }]) => ({
    path: join(folder, name),
    folder,
    record: {
      ...rest,
      source: resolve(folder, source),
      base: base && { ...base, file: resolve(folder, base.file) },
    },
  }));
}

/**
 * Returns the first copy that belongs in or below a folder. A record above may list it:
 *
 *     proofread/.sleap-rtc-study.json   lists day1/a.slp
 *     proofread/day1/a.slp              <- a copy in proofread/day1
 */
export async function firstCopyIn(
  disk: StudyDisk,
  folder: string,
): Promise<RecordedCopy | undefined> {
  for (const above of ancestorsOf(folder)) {
    const copies = await copiesListedIn(disk, above);
    const copy = copies.find(({ path }) => ancestorsOf(path).includes(folder));
    if (copy !== undefined) return copy;
  }
  return undefined;
}
