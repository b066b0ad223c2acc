/** Reads a study into plain data. It decides nothing, and changes no file. */

import { basename, dirname, isAbsolute, join, resolve } from "node:path";
import { z } from "zod";
import { memoized } from "../../base/memoized.ts";
import { present, type ReadResult } from "../../base/read_result.ts";
import { decodeUserText } from "../../os/disk/text_encoding.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { FAILED_REASON } from "../../sleap/quality/video_quality.ts";
import { isEvaluationFile, QUALITY_TABLE, TABLES_RECORD } from "../../sleap/runner/result_files.ts";
import { taskNotesIn } from "../local/seen_results.ts";
import {
  CORRECTION_ENDING,
  correctionSchema,
  OLD_COPY_RECORD,
  oldLedgerSchema,
  withOldChoices,
} from "./compat/old_records.ts";
import { FOLDER_RECORD, isPoseFile, recordingName } from "./core/file_names.ts";
import { taskOf, videoOf } from "./core/job_record.ts";
import { emptyLedger, ledgerSchema, type StudyLedger } from "./core/ledger.ts";
import type * as found from "./core/scan.ts";
import { type DecidedStudy, decideStudy } from "./core/study.ts";
import { type CopyLink, copyLinksOf, type FolderRecord } from "./core/study_records.ts";
import { copiesListedIn, replacedIn, resultsIn } from "./folder_records.ts";
import { LOCAL_PATHS } from "./local_paths.ts";
import { type ReadingOptions, readPoseFiles } from "./pose_reading.ts";
import { DAMAGED, faultOf, ifPresent, type StudyDisk } from "./study_disk.ts";
import type { FolderTree } from "./study_folders.ts";
import { findStudyVideos, locate, type WantedVideo } from "./video_search.ts";

const savedLedgerSchema = z.union([
  ledgerSchema.transform((ledger) => ({ ledger, isConverted: false })),
  oldLedgerSchema.transform((ledger) => ({ ledger, isConverted: true })),
]);
export type SavedLedger = z.infer<typeof savedLedgerSchema>;

export function readStudyLedger(disk: StudyDisk, home: string): Promise<ReadResult<SavedLedger>> {
  return disk.record(join(home, TABLES_RECORD), savedLedgerSchema);
}

export interface ScanOptions extends ReadingOptions {
  /** Folders of copies that the user has named, and that may lie anywhere. */
  readonly copyFolders?: readonly string[] | undefined;
  /** Whether to look for the video of every run, as a thorough scan does. */
  readonly findsVideos?: boolean | undefined;
}

/** Returns the study that has its ledger in `home`, as far as `tree` reaches. */
export async function readStudy(
  disk: StudyDisk,
  { home, tree }: { readonly home: string; readonly tree: FolderTree },
  options: ScanOptions,
): Promise<DecidedStudy & { readonly saved: ReadResult<SavedLedger> }> {
  const saved = await readStudyLedger(disk, home);
  const ledger = saved.state === "present" ? saved.value.ledger : emptyLedger();
  const records = new StudyRecords(disk, home, tree);
  if (saved.state === "unknown") {
    records.unreadable.push({ ...faultOf(join(home, TABLES_RECORD), saved), affects: [home] });
  }
  await records.read(ledger, options.copyFolders ?? []);
  const { results, copies, folderRecords, leftOut, unreadable, missingFolders } = records;
  const seen = [...records.marks, ...seenHere(disk, { home, results, copies })];
  const common = { home, paths: LOCAL_PATHS, folders: records.folders, results, copies, seen };
  const poses = await readPoseFiles(disk, records.poseFiles, { ...common, ledger }, options);
  for (const path of poses.labels.keys()) leftOut.set(path, "labels");
  const wanted = wantedVideos({ home, results, copies, ledger }, options);
  const linked: WantedVideo[] = [];
  for (const { linkedVideo: path } of poses.files) {
    const fingerprint = path && await ifPresent(disk.fingerprint(path));
    if (path && fingerprint) linked.push({ path, fingerprint, near: home });
  }
  const videos = await findStudyVideos(disk, tree, [...wanted, ...linked]);
  for (const { path, fingerprint } of linked) videos.set(path, fingerprint);
  const scan: found.Scan = {
    ...common,
    files: poses.files,
    folderRecords,
    videos,
    labelledVideos: await labelledVideos(disk, options.isThorough ? poses.labels : [], videos),
    failedVideos: await failedVideos(disk, options.isThorough ? records.folders : [], unreadable),
    missingFolders,
    unreadable: [...unreadable, ...poses.unreadable],
    leftOut,
  };
  const isCurrent = saved.state === "present" && !saved.value.isConverted;
  return { ...decideStudy(scan, isCurrent ? ledger : withOldChoices(ledger, scan)), saved };
}

/**
 * Collects the records and the paths of the pose files. Beyond the study's own folders, it reads only
 * those that a record names:
 *
 *     mice/predictions/   its record names ../../checked as a folder of copies
 *     mice/proofread/     its record names ../../usb/b.slp as the source of a copy
 *     checked/, usb/      <- read, without their subfolders
 */
class StudyRecords {
  readonly folders = new Map<string, ReadonlySet<string>>();
  readonly poseFiles: string[] = [];
  readonly results: found.RecordedResult[] = [];
  readonly copies: found.RecordedCopy[] = [];
  readonly folderRecords = new Map<string, FolderRecord>();
  readonly marks: found.SeenCorrection[] = [];
  readonly missingFolders: found.Missing[] = [];
  readonly unreadable: found.Unreadable[] = [];
  readonly leftOut: Map<string, found.ScanRule>;
  readonly #disk: StudyDisk;
  readonly #home: string;
  readonly #tree: FolderTree;
  readonly #visited = new Set<string>();

  constructor(disk: StudyDisk, home: string, tree: FolderTree) {
    this.#disk = disk;
    this.#home = home;
    this.#tree = tree;
    this.leftOut = new Map(tree.leftOut);
  }

  async read(ledger: StudyLedger, copyFolders: readonly string[]): Promise<void> {
    const own = this.#tree.folders;
    for (const folder of own) this.folders.set(folder, (await this.#disk.names(folder)).files);
    for (const folder of own) await this.#readFolder(folder);
    const named = [
      ...copyFolders,
      ...this.copies.map(({ record }) => dirname(record.source)),
      ...Object.values(ledger.recordings).map(({ source }) => dirname(resolve(this.#home, source))),
      ...this.marks.map(({ file }) => dirname(file)),
    ];
    for (const folder of new Set(named)) await this.#readFolder(await this.#asWalked(folder));
    await this.#followLinks(ledger);
    for (const folder of new Set(this.copies.map(({ path }) => dirname(path)))) {
      await this.#readFolder(folder);
    }
  }

  async #readFolder(folder: string): Promise<void> {
    if (this.#visited.has(folder)) return;
    this.#visited.add(folder);
    const disk = this.#disk;
    const listing = await disk.listing(folder);
    if (listing.state === "unknown") {
      this.unreadable.push({ ...faultOf(folder, listing), isFolder: true });
    }
    if (listing.state !== "present") return;
    const { files } = listing.value;
    for (const name of [...files].filter((one) => !one.startsWith(".")).sort()) {
      const path = join(folder, name);
      if (name.endsWith(CORRECTION_ENDING)) await this.#readMark(path);
      else if (!isPoseFile(name)) continue;
      else if (isEvaluationFile(name, files)) this.leftOut.set(path, "model");
      else this.poseFiles.push(path);
    }
    const results = await resultsIn(disk, folder, this.unreadable);
    this.results.push(...results, ...await replacedIn(disk, folder));
    if (!files.has(FOLDER_RECORD) && !files.has(OLD_COPY_RECORD)) return;
    const record = await ifPresent(disk.folderRecord(folder));
    if (record !== undefined) this.folderRecords.set(folder, record);
    for (const copy of await copiesListedIn(disk, folder, this.unreadable)) {
      const { source, base } = copy.record;
      const spelled = {
        source: await this.#spelled(source),
        base: base && { ...base, file: await this.#spelled(base.file) },
      };
      const path = await disk.spelled(folder, copy.path);
      this.copies.push({ path, folder, record: { ...copy.record, ...spelled } });
    }
  }

  async #readMark(path: string): Promise<void> {
    const mark = await this.#disk.record(path, correctionSchema);
    if (mark.state === "unknown") this.unreadable.push(faultOf(path, mark));
    if (mark.state !== "present") return;
    const { poses, corrected_in, sha256 } = mark.value;
    const superseded = path.slice(0, -CORRECTION_ENDING.length);
    this.marks.push({ superseded, poses, sha256, file: resolve(dirname(path), corrected_in) });
  }

  /** A folder of copies is found by its ID, wherever it has been moved within the study. */
  async #followLinks({ review_folders: remembered = {} }: StudyLedger): Promise<void> {
    const links: { folder: string; linked: string; path: string; id: string | undefined }[] = [];
    for (const [folder, record] of [...this.folderRecords]) {
      for (const link of copyLinksOf(record)) {
        const linked = await this.#asWalked(resolve(folder, link.link));
        links.push({ folder, linked, path: await this.#follow(folder, linked, link), id: link.id });
      }
    }
    const own = links.filter(({ folder }) => this.folders.has(folder));
    for (const [id, link] of [...Object.entries(remembered), ...await this.#reviewsMadeHere()]) {
      const path = await this.#asWalked(resolve(this.#home, link));
      if (own.some((one) => one.id === id || one.path === path)) continue;
      await this.#readFolder(path);
      own.push({ folder: this.#home, linked: path, path, id });
    }
    const ids = new Set(this.folderRecords.values().map(({ id }) => id));
    const reached = new Set([...links, ...own].map(({ path }) => this.folderRecords.get(path)?.id));
    const missing = new Map<string, found.Missing>();
    for (const { folder, linked, path, id } of own) {
      const at = this.unreadable.findIndex((fault) =>
        fault.isFolder ? isWithin(fault.path, path) : fault.path === join(path, FOLDER_RECORD)
      );
      const fault = this.unreadable[at];
      // Without an ID, a folder in the study may just have been renamed.
      const isFound = id === undefined
        ? isWithin(this.#home, path) || this.copies.some((copy) => copy.folder === path)
        // A copy in the study cannot stand in for a folder on a disk that may only be unplugged.
        : (isWithin(this.#home, path) ? ids : reached).has(id);
      if (fault) this.unreadable[at] = { ...fault, affects: [...fault.affects ?? [], folder] };
      else if (!isFound) missing.set(path, { path, linked, id: id ?? "" });
    }
    this.missingFolders.push(...missing.values());
  }

  /**
   * Returns the ID and path of each folder into which this computer has copied the study's results. A
   * review belongs to another copy of the study if that still has the predictions that it was made from.
   */
  async #reviewsMadeHere(): Promise<(readonly [string, string])[]> {
    const notesOf = taskNotesIn(this.#disk.known.records);
    const tasksOutside = memoized(async (folder: string) => {
      const isOwn = this.folders.has(await this.#asWalked(folder));
      const results = isOwn ? [] : await resultsIn(this.#disk, folder, []);
      return new Set(results.map(({ job }) => taskOf(job)));
    });
    const reviews = new Map<string, string>();
    for (const { path, job, state } of this.results) {
      const task = state === "current" && this.folders.has(dirname(path)) && taskOf(job);
      if (!task) continue;
      for (const [folder, { id, source }] of Object.entries(notesOf(task)?.reviews ?? {})) {
        const isOfOther = (await tasksOutside(dirname(source))).has(task) &&
          (await this.#disk.file(source)).state !== "absent";
        if (!isOfOther) reviews.set(id, folder);
      }
    }
    return [...reviews];
  }

  /** Reads the folder that a link means: the one that has moved with `folder`, or else that of the review. */
  async #follow(folder: string, linked: string, { id, place }: CopyLink): Promise<string> {
    await this.#readFolder(linked);
    const hasId = (one: string) => this.folderRecords.get(one)?.id === id;
    const isRenamed = isWithin(this.#home, linked) &&
      this.copies.some((copy) => hasId(copy.folder) && dirname(copy.record.source) === folder);
    if (place === undefined || !isAbsolute(place) || hasId(linked) || isRenamed) return linked;
    const original = await this.#asWalked(place);
    if (isWithin(this.#home, linked) && await this.#servesOtherStudy(original)) return linked;
    await this.#readFolder(original);
    return original;
  }

  /** Returns whether a review's predictions are still outside this study, which is then only a copy. */
  async #servesOtherStudy(review: string): Promise<boolean> {
    for (const { record: { source } } of await copiesListedIn(this.#disk, review)) {
      const isOwn = this.folders.has(await this.#asWalked(dirname(source)));
      if (!isOwn && (await this.#disk.file(source)).state !== "absent") return true;
    }
    return false;
  }

  async #spelled(path: string): Promise<string> {
    return await this.#disk.spelled(
      this.#home,
      join(await this.#asWalked(dirname(path)), basename(path)),
    );
  }

  /** Returns the path by which the study has a folder, if it has it under another spelling or link. */
  readonly #asWalked = memoized(async (folder: string): Promise<string> => {
    if (this.folders.has(folder)) return folder;
    const listed = await this.#disk.spelled(this.#home, folder);
    const real = await ifPresent(this.#disk.realPath(listed));
    return this.#tree.byRealPath.get(real ?? listed) ?? listed;
  });
}

type Records = Pick<found.Scan, "home" | "results" | "copies">;

/**
 * Returns the corrections that this computer has seen. One outside the study may belong to the study that
 * this one was copied from, so it counts only for predictions that have no copy here.
 */
function seenHere(
  { known }: StudyDisk,
  { home, results, copies }: Records,
): found.SeenCorrection[] {
  const notesOf = taskNotesIn(known.records);
  const reviewed = new Set(copies.map(({ record }) => record.run ?? record.source));
  return results.flatMap(({ path, job, state }) => {
    const task = state === "current" ? taskOf(job) : undefined;
    const { file, sha256 } = task && notesOf(task)?.sighting?.corrected || {};
    const hasCopy = reviewed.has(job?.job_id ?? path) || reviewed.has(path);
    const applies = file !== undefined && (isWithin(home, file) || !hasCopy);
    return applies ? { superseded: path, file, sha256 } : [];
  });
}

/** A command that does not need every video still has to tell copies of one video apart. */
function wantedVideos(
  { home, results, copies, ledger }: Records & { readonly ledger: StudyLedger },
  { isThorough, findsVideos = isThorough }: ScanOptions,
): WantedVideo[] {
  const names = new Map(Object.entries(ledger.recordings).map(([name, { run }]) => [run, name]));
  const byRun = new Map<string, WantedVideo>();
  for (const { path, folder, record: { run, video: fingerprint } } of copies) {
    if (run && fingerprint) byRun.set(run, { path, fingerprint, near: folder });
  }
  for (const [key, { video, accepted }] of Object.entries(ledger.runs)) {
    const { path = "", fingerprint } = video ?? {};
    if (fingerprint) byRun.set(key, { path, fingerprint, near: home });
    if (accepted) byRun.set(`${key} accepted`, { path, fingerprint: accepted, near: home });
  }
  for (const { path, job } of results) {
    const video = videoOf(job);
    const submittedAt = job?.request.submitted_at;
    if (job && video) byRun.set(job.job_id, { ...video, submittedAt, near: dirname(path) });
  }
  const all = [...byRun].map(([key, video]) => {
    const name = names.get(key);
    return { ...video, ...name && { name } };
  });
  const byContent = Map.groupBy(all, ({ fingerprint }) => fingerprint);
  return findsVideos ? all : [...byContent.values()].filter(({ length }) => length > 1).flat();
}

async function labelledVideos(
  disk: StudyDisk,
  labels: Iterable<readonly [string, readonly string[]]>,
  videos: ReadonlyMap<string, unknown>,
): Promise<Set<string>> {
  const names = new Set(videos.keys().map(recordingName));
  const places = new Set<string>();
  for (const [file, stored] of labels) {
    // Labels may name many videos on disks that are slow or gone.
    for (const path of stored.filter((one) => names.has(recordingName(one)))) {
      const place = await locate(disk, { path }, dirname(file));
      if (place !== undefined) places.add(place);
    }
  }
  return places;
}

/** Only the computer that submitted a video knows that it has failed. Others learn it from `quality.csv`. */
async function failedVideos(
  disk: StudyDisk,
  folders: Iterable<readonly [string, ReadonlySet<string>]>,
  faults: found.Unreadable[],
): Promise<found.FailedVideo[]> {
  const failed: found.FailedVideo[] = [];
  for (const [folder] of [...folders].filter(([, names]) => names.has(QUALITY_TABLE))) {
    const table = join(folder, QUALITY_TABLE);
    // A spreadsheet may have saved it again.
    const text = await disk.text(table, decodeUserText);
    const listed = text.state === "present" ? await failedIn(text.value) : text;
    if (listed.state === "unknown") faults.push(faultOf(table, listed));
    for (const typed of listed.state === "present" ? listed.value : []) {
      failed.push({ table, typed, place: await locate(disk, { path: typed }, folder) });
    }
  }
  return failed.filter(({ typed }) => !isPoseFile(typed));
}

/** Their flag is no evidence, because users can turn it off. */
async function failedIn(table: string): Promise<ReadResult<string[]>> {
  if (!table.includes(FAILED_REASON)) return present([]);
  const { CsvError, parse } = await import("csv-parse/sync");
  try {
    const rows = parse<Record<string, string | undefined>>(table, { columns: true, bom: true });
    return present(
      rows.flatMap(({ video, unmeasured }) => video && unmeasured === FAILED_REASON ? video : []),
    );
  } catch (error) {
    if (error instanceof CsvError) return DAMAGED;
    throw error;
  }
}
