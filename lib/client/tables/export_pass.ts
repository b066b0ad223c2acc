/** Does all of an export that needs no worker: the tables that exist already, the index and the record. */

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { count } from "../../text/amount.ts";
import { someNames } from "../../text/name_list.ts";
import { badInput, UsageError } from "../../base/usage_error.ts";
import { sha256OfBytes } from "../../files/transfer/file_digest.ts";
import { removeIfEmpty } from "../../os/file_removal.ts";
import { namesInSync, removeTree } from "../../os/folder_content.ts";
import { shownPath } from "../../os/shown_path.ts";
import { EXPORT_FORMATS, type ExportFormat } from "../../sleap/runner/prediction_export.ts";
import type { ExportOptions } from "./export_types.ts";
import {
  type KnownRecording,
  recordedPath,
  type RecordingFacts,
  tableName,
  TABLES_FOLDER,
  TABLES_WORK,
  type TablesRecord,
} from "../study/study_records.ts";
import { StudyState } from "../study/study_state.ts";
import { recordSightings, updateRecords } from "../study/study_upkeep.ts";
import { mixedModelWarning } from "../study/study_warnings.ts";
import type { ExportContext, ExportReport } from "./export_contract.ts";
import { foreignText, problemLines, recordingNames } from "./problem_text.ts";
import { findRecordingModels, type RecordingModel } from "./recording_model.ts";
import { COMBINED_NAME, INDEX_NAME, StudyFiles } from "./study_files.ts";
import { type ListedRecording, listRecordings, type TableProblem } from "./study_listing.ts";
import {
  type FolderUpdate,
  isMadeFrom,
  isReady,
  type ReadyRecording,
  TableFolder,
  workFolderOf,
} from "./table_folder.ts";
import { indexCsv, indexRow } from "./table_index.ts";
import { findUntrackedVideos, type SurveyedStudy } from "./untracked_videos.ts";

/** What a pass has done, and the tables that it lacks. */
export interface PassOutcome {
  readonly report: ExportReport;
  readonly due: ReadonlyMap<ReadyRecording, readonly ExportFormat[]>;
  readonly animals: number | undefined;
}

interface PassContext extends Required<Omit<ExportContext, "run">> {
  /** Why the job has not exported a file, by its path. Absent before the job. */
  readonly failures: ReadonlyMap<string, string> | undefined;
}

/** @throws {UsageError} If the study has no recording, a record is damaged, or `drop` names nothing. */
export async function runPass(
  study: SurveyedStudy,
  options: ExportOptions,
  context: PassContext,
): Promise<PassOutcome> {
  const [{ home, state }, { store }] = [study, context];
  const saved = state.folders.tablesRecord(home);
  // A damaged record could hide a recording's corrections.
  for (const folder of state.folders.problems.keys()) state.folders.requireReadable(folder);
  const files = new StudyFiles(home, saved, state.contents);
  const record = withOptions(files.record, options, home);
  const warnings: string[] = [];
  const videos = study.recordings.map(({ state }) => state);
  await recordSightings(state, videos);
  const untracked = await findUntrackedVideos(study, store, (warning) => warnings.push(warning));
  const recordings = withoutDropped(listRecordings(study, untracked, record), record, options.drop);
  if (recordings.length === 0 && saved === undefined) throw noRecordings(home);
  record.recordings = knownRecordings(recordings, home);
  const folder = new TableFolder(home, record, { study: state, known: store.predictions });
  const update = await folder.update(recordings, files.save);
  const problems = problemsOf(recordings, update, context.failures);
  const finished = recordings.filter(isReady).filter((one) => !problems.has(one));
  const facts = await renewFacts(finished, { ...study, record, saved }, context);
  const models = await findRecordingModels(recordings, home, state.folders);
  const rows = [...models].map(([one, { name: model }]) =>
    indexRow(one, problems.get(one), { home, record, model })
  );
  const foreign = update.foreign.flatMap(({ path, name }) => name === undefined ? path : []);
  if (!await files.saveIndex(indexCsv(rows, record.formats, home))) {
    foreign.push(join(home, INDEX_NAME));
  }
  const parts = finished.map(({ name, video }) => ({
    name,
    table: join(home, TABLES_FOLDER, tableName(name, "csv")),
    video: video.place,
    fps: record.recordings[name]?.facts?.fps ?? null,
  })).filter(({ name }) => record.tables[tableName(name, "csv")]?.sha256);
  const basis = parts.map((
    { name, fps },
  ) => [name, fps, record.tables[tableName(name, "csv")]?.sha256]);
  const combined = await files.saveCombined(
    problems.size > 0 ? undefined : {
      basis: sha256OfBytes(new TextEncoder().encode(JSON.stringify(basis))),
      async write(path) {
        const { writeCombinedTable } = await import("./combined_table.ts");
        const timeless = await writeCombinedTable(path, parts, context.signal);
        if (timeless.length === 0) return;
        warnings.push(
          `time_s is empty for ${someNames(timeless)}, because the frame rate is not known.`,
        );
      },
    },
  );
  if (combined === "edited") foreign.push(join(home, COMBINED_NAME));
  await files.save();
  const hasChanged = update.written.length + update.removed.length > 0;
  if (update.due.size === 0 || context.failures !== undefined) {
    await removeOldWork(recordings, record, home);
    if (hasChanged || context.failures !== undefined) {
      warnings.push(...studyWarnings(models, state));
    }
  }
  warnings.push(...tableWarnings(facts), ...await keepRecords(study, hasChanged, context));
  const lines = update.due.size > 0 && context.failures === undefined
    ? []
    : await problemLines(problems, home, state.contents);
  return {
    due: update.due,
    animals: record.animals,
    report: {
      folder: join(home, TABLES_FOLDER),
      index: join(home, INDEX_NAME),
      combined: combined === "written" || combined === "kept" ? join(home, COMBINED_NAME) : null,
      hasCombined: combined === "written",
      recordings: rows,
      written: update.written,
      removed: update.removed,
      warnings,
      problems: [...lines, ...foreign.length > 0 ? [foreignText(foreign)] : []],
    },
  };
}

/** Changes the record, and returns it. */
function withOptions(record: TablesRecord, options: ExportOptions, home: string): TablesRecord {
  // A table that the user has deleted is no longer wanted. One that an export has removed still is.
  if (record.combined?.sha256.length && !existsSync(join(home, COMBINED_NAME))) {
    delete record.combined;
  }
  if (options.combined) record.combined ??= { sha256: [], basis: "" };
  const formats = [...options.formats?.length ? options.formats : record.formats];
  if (record.combined) formats.push("csv");
  record.formats = EXPORT_FORMATS.filter((format) => formats.includes(format));
  if (options.maxTracks !== undefined) record.animals = options.maxTracks;
  return record;
}

/** A recording that gets a file again belongs to the study again. */
function withoutDropped(
  recordings: readonly ListedRecording[],
  record: TablesRecord,
  typed: readonly string[] = [],
): ListedRecording[] {
  const absent = recordings.flatMap(({ name, state }) => state?.files.length ? [] : name);
  const dropped = new Set(record.dropped);
  for (const text of typed) {
    const wanted = text.replaceAll("\\", "/").replace(/^\.\/|\/$/g, "").normalize();
    const isMeant = (name: string) =>
      [wanted, wanted.replace(/\.\w+$/, "")].includes(name.normalize()) ||
      name.normalize().startsWith(`${wanted}/`);
    const names = [...absent, ...dropped].filter(isMeant);
    if (names.length === 0) {
      throw new UsageError(
        recordings.some(({ name }) => isMeant(name))
          ? `${text} has predictions, so it cannot be dropped. Move its .slp files out of the study first.`
          : `The study has no recording ${text}. Give --drop a name from the index.`,
      );
    }
    names.forEach((name) => dropped.add(name));
  }
  for (const { name, state } of recordings) if (state?.files.length) dropped.delete(name);
  record.dropped = [...dropped];
  return recordings.filter(({ name }) => !dropped.has(name));
}

function noRecordings(home: string): UsageError {
  return badInput(
    `${
      shownPath(home) === "." ? "This folder" : shownPath(home)
    } has no results of \`sleap-rtc track\`. Name the folder of a study. ` +
      "To export other .slp files, run `sleap-rtc track FILES --export csv`.",
  );
}

function knownRecordings(
  recordings: readonly ListedRecording[],
  home: string,
): Record<string, KnownRecording> {
  return Object.fromEntries(recordings.flatMap((recording): [string, KnownRecording][] => {
    const { name, video, state, file, earlier } = recording;
    const path = (file?.family ?? state)?.predictions ?? state?.copies[0]?.path;
    if (path === undefined) return earlier ? [[name, { ...earlier, facts: undefined }]] : [];
    const isKept = isReady(recording) && earlier?.facts && isMadeFrom(recording, earlier.facts);
    return [[name, {
      video: video.recorded,
      fingerprint: video.fingerprint ?? earlier?.fingerprint,
      predictions: recordedPath(home, path),
      facts: isKept ? earlier.facts : undefined,
    }]];
  }));
}

function problemsOf(
  recordings: readonly ListedRecording[],
  { due, foreign }: FolderUpdate,
  failures: PassContext["failures"],
): Map<ListedRecording, TableProblem> {
  const edited = new Set(foreign.map(({ name }) => name));
  const text = foreignText(foreign.flatMap(({ path, name }) => name === undefined ? [] : path));
  const problemOf = (recording: ListedRecording): TableProblem | undefined => {
    if (!isReady(recording)) return recording.problem;
    if (edited.has(recording.name)) return { kind: "edited", text };
    if (!due.has(recording)) return undefined;
    const failure = failures?.get(recording.file.path);
    if (failure !== undefined) {
      return { kind: "export_failed", text: `The export has failed: ${failure}` };
    }
    return recording.state?.exports.some(({ state }) => state === "outdated") && failures
      ? {
        kind: "export_failed",
        text: "The worker's exports may be wrong. Upgrade it, and export again.",
      }
      : {
        kind: "unfinished",
        text: "The export is unfinished, or the file has changed meanwhile. Export again.",
      };
  };
  return new Map(recordings.flatMap((recording) => {
    const problem = problemOf(recording);
    return problem ? [[recording, problem]] : [];
  }));
}

/** Completes the record's facts, and returns those that are new. */
async function renewFacts(
  finished: readonly ReadyRecording[],
  { home, state, record, saved }: SurveyedStudy & {
    record: TablesRecord;
    saved: TablesRecord | undefined;
  },
  context: PassContext,
): Promise<Map<ReadyRecording, RecordingFacts>> {
  const isNew = ({ name }: ReadyRecording) => record.recordings[name]?.facts === undefined;
  if (!finished.some(isNew) && record.animals === saved?.animals) return new Map();
  const { assessFlags, readFacts } = await import("./recording_facts.ts");
  const [all, added] = [new Map<ReadyRecording, RecordingFacts>(), new Set(finished.filter(isNew))];
  for (const recording of finished) {
    const known = record.recordings[recording.name];
    if (known) all.set(recording, known.facts ??= await readFacts(recording, home, state));
  }
  await assessFlags(all, { home, animals: record.animals, ignored: await context.ignoredFlags() });
  return new Map(all.entries().filter(([recording]) => added.has(recording)));
}

/** Keeps the downloads that may still become tables, and the measurements behind the flags. */
async function removeOldWork(
  recordings: readonly ListedRecording[],
  record: TablesRecord,
  home: string,
): Promise<void> {
  const work = join(home, TABLES_WORK);
  const kept = new Set([
    ...recordings.filter(isReady).map((recording) => join(work, workFolderOf(recording))),
    ...Object.values(record.recordings).flatMap(({ facts }) =>
      facts?.measured ? resolve(home, facts.measured, "..") : []
    ),
  ]);
  for (const name of namesInSync(work)) {
    if (!kept.has(join(work, name))) await removeTree(join(work, name));
  }
  await removeIfEmpty(work);
}

/** Returns one line for each warning of the new tables. */
function tableWarnings(facts: ReadonlyMap<ReadyRecording, RecordingFacts>): string[] {
  const warned = [...facts].flatMap(([{ name }, { warnings: [text] }]) =>
    text ? { name, text } : []
  );
  const [first] = warned;
  if (first === undefined) return [];
  const more = warned.length > 1
    ? ` The index has the warnings of ${count(warned.length - 1, "more recording")}.`
    : "";
  return [`${first.name}: ${first.text}${more}`];
}

/** Says what the user may not expect of the study as a whole. */
function studyWarnings(
  models: ReadonlyMap<ListedRecording, RecordingModel>,
  { search }: StudyState,
): string[] {
  const namesakes = [...Map.groupBy(models.keys(), ({ video }) => video.recorded).values()]
    .find(({ length }) => length > 1);
  const [mixed] = search.mixed;
  return [
    mixedModelWarning([...models].map(([{ name }, { files }]) => ({ name, model: files }))),
    namesakes &&
    `${recordingNames(namesakes)} were tracked from different videos at the same path.`,
    mixed &&
    `Left out ${count(search.mixed.size, "file")} with several videos, such as ${
      shownPath(mixed)
    }. Export those with \`sleap-rtc track FILES --export csv\`.`,
  ].filter((warning) => warning !== undefined);
}

/** Records the corrections that were seen, and lists new tables in the quality tables. */
async function keepRecords(
  { recordings, state }: SurveyedStudy,
  hasChanged: boolean,
  { store }: PassContext,
): Promise<string[]> {
  await using after = hasChanged ? new StudyState(store.predictions) : undefined;
  const videos = [];
  for (const { state: video } of recordings) {
    const isPlain = video.state === "untouched" && video.files.length + video.copies.length === 1;
    for (const { predictions, copies } of isPlain && !hasChanged ? [] : video.families) {
      const file = predictions ?? copies[0]?.path;
      const isWhole = after === undefined && video.families.length === 1;
      if (file !== undefined) videos.push(isWhole ? video : await (after ?? state).video(file));
    }
  }
  const unread = [...state.search.unreadable].slice(0, 1).map((folder) =>
    `Cannot read ${shownPath(folder)}, so any results in it are left out.`
  );
  return [...unread, ...await updateRecords(after ?? state, videos)];
}
