/** Reads the records that releases up to 0.7.0 have kept in a study. None of them is changed. */

import { z } from "zod";
import { EXPORT_FORMATS } from "../../../sleap/runner/prediction_export.ts";
import { tableName } from "../core/file_names.ts";
import { emptyLedger, entrySchema, ledgerSchema, type StudyLedger } from "../core/ledger.ts";
import { placeFiles } from "../core/runs.ts";
import type { Scan } from "../core/scan.ts";
import { dropKey } from "../core/study.ts";
import { copyNameSchema, type FolderRecord, innerPathSchema } from "../core/study_records.ts";
import { asideKeys } from "../core/verdict.ts";

/** The record of proofreading copies of version 0.3.0. */
export const OLD_COPY_RECORD = ".sleap-rtc-copies.json";
/** The name under which the record of the tables stays beside the ledger that was made from it. */
export const OLD_TABLES_RECORD = ".sleap-rtc-tables.format1.json";
/** Follows the name of a file whose corrections are in another file. */
export const CORRECTION_ENDING = ".provenance.corrected.json";

/** The file maps the absolute path of predictions to the name of their copy. */
export const oldCopyRecordSchema = z.record(z.string(), copyNameSchema).transform(
  (names): FolderRecord["copies"] =>
    Object.fromEntries(Object.entries(names).map(([source, name]) => [name, { source }])),
);

export const correctionSchema = z.object({
  /** The poses of the file beside the record. The record applies only while it has them. */
  poses: z.string(),
  corrected_in: z.string(),
  sha256: z.string().optional(),
});

const oldEntrySchema = entrySchema
  .pick({ video: true, fingerprint: true, label: true, clock: true, facts: true }).extend({
    predictions: z.string(),
    /** The file that counted, if that is another. */
    source: z.string().optional(),
    run: z.string().optional(),
    origin: z.string().optional(),
    parts: z.array(z.string()).default([]),
    accepted: z.array(z.string()).default([]),
  });

/** Decodes a record of format 1. {@linkcode withOldChoices} completes it. */
export const oldLedgerSchema = ledgerSchema
  .omit({ runs: true, aside: true, dropped_folders: true })
  .partial({ dropped_paths: true, dropped_videos: true })
  .extend({
    format: z.literal(1),
    dropped: z.array(z.string()),
    recordings: z.record(innerPathSchema, oldEntrySchema),
  }).transform(({ dropped, recordings, dropped_paths = [], dropped_videos = {}, ...rest }) => {
    const ledger: StudyLedger = { ...emptyLedger(), ...rest, format: 2, dropped_paths };
    for (const name of dropped) ledger.dropped_videos[name] = dropped_videos[name] ?? {};
    for (const [name, old] of Object.entries(recordings)) addEntry(ledger, name, old);
    return ledger;
  });

function addEntry(ledger: StudyLedger, name: string, old: z.infer<typeof oldEntrySchema>): void {
  const { predictions, source = predictions, run: job, origin, accepted, ...rest } = old;
  const [table] = EXPORT_FORMATS.flatMap((format) => ledger.tables[tableName(name, format)] ?? []);
  if (table === undefined) return;
  const run = job ?? origin ?? predictions;
  ledger.runs[run] = {
    job,
    origin,
    scope: "video",
    video: { path: old.video, fingerprint: old.fingerprint },
    untouched: [],
    sample: [],
    // The list also had paths, for another kind of question.
    accepted: accepted.find((one) => /^\d+-[\da-f]+$/.test(one)),
  };
  const corrected = source !== predictions;
  const digests = { sha256: table.input, poses: table.poses };
  ledger.recordings[name] = { ...rest, ...digests, source, run, corrected };
}

/** Up to version 0.6.0, an entry does not name its job. The file behind its table shows that. */
function withJobs(old: StudyLedger, scan: Scan): StudyLedger {
  const ledger = structuredClone(old);
  const runs = placeFiles(scan, emptyLedger()).filter(({ jobId }) => jobId !== undefined);
  for (const entry of Object.values(ledger.recordings)) {
    const known = ledger.runs[entry.run];
    if (known === undefined || known.job !== undefined) continue;
    const source = scan.paths.resolve(scan.home, entry.source);
    const run = runs.find(({ video, files }) =>
      video?.fingerprint === entry.fingerprint &&
      files.some(({ path, sha256 }) => path === source || sha256 === entry.sha256)
    );
    if (run === undefined) continue;
    delete ledger.runs[entry.run];
    ledger.runs[run.key] = { ...known, job: run.jobId };
    entry.run = run.key;
  }
  return ledger;
}

/** Adds the user's answers, which lay beside the files that they concern. */
export function withOldChoices(old: StudyLedger, scan: Scan): StudyLedger {
  const { paths, home, folderRecords } = scan;
  const hasEntries = Object.keys(old.recordings).length > 0;
  const ledger = hasEntries ? withJobs(old, scan) : old;
  // A study that was never exported comes here too, and placing its files is costly.
  const needsRuns = hasEntries || folderRecords.values().some(({ rejected }) => rejected);
  const runs = needsRuns ? placeFiles(scan, ledger) : [];
  const aside = runs.flatMap((run) =>
    run.files.flatMap((file) => {
      const { rejected } = folderRecords.get(paths.dirname(file.path)) ?? {};
      const poses = rejected?.[paths.basename(file.path)]?.poses;
      return poses === file.poses || poses === file.sha256 ? asideKeys(run, file) : [];
    })
  );
  const ignored = [...folderRecords].filter(([, { is_ignored }]) => is_ignored);
  const gone = scan.missingFolders.filter(({ path }) =>
    ledger.dropped_paths.includes(paths.recordedPath(home, path))
  );
  // A file that was corrected in its place differs from the one that its job has saved.
  const untouched = new Map(runs.map(({ key, untouched }) => [key, untouched]));
  const entries = Object.entries(ledger.recordings).map(([name, entry]) => {
    const known = untouched.get(entry.run);
    const corrected = known?.size ? !known.has(entry.sha256) && !known.has(entry.poses) : undefined;
    return [name, { ...entry, corrected: corrected ?? entry.corrected }];
  });
  return {
    ...ledger,
    recordings: Object.fromEntries(entries),
    aside,
    dropped_folders: ignored.map(([folder]) => paths.recordedPath(home, folder)),
    dropped_paths: [...ledger.dropped_paths, ...gone.map((one) => dropKey(one, scan))],
  };
}
