/** Lists every recording that a study has or should have, with its name and what keeps it from a table. */

import { someNames } from "../../../text/name_list.ts";
import { spellingKey } from "../../study/core/file_names.ts";
import type { StudyLedger } from "../../study/core/ledger.ts";
import type { LocatedVideo, NamedEntry } from "../../study/core/recordings.ts";
import { predictionsOf } from "../../study/core/runs.ts";
import type { DecidedStudy, StudyRecording } from "../../study/core/study.ts";
import type { Version } from "../../study/core/verdict.ts";
import {
  fitsFileName,
  fitsPath,
  labelFor,
  type NamedVideo,
  nameRecordings,
  namesFor,
} from "./table_names.ts";
import type { TableProblem } from "./table_problem.ts";
import type { UntrackedVideo } from "./untracked_videos.ts";

/** The label of a recording whose video has made way for another one that was tracked. */
const REPLACED = "replaced";

/** One row of the index. */
export interface RecordingRow {
  readonly name: string;
  readonly video: LocatedVideo;
  /** Absent if it has no records here. */
  readonly recording?: StudyRecording | undefined;
  readonly last?: NamedEntry | undefined;
  readonly label?: string | undefined;
  /** The file that counts. Without one, it has a problem. */
  readonly file?: Version | undefined;
  readonly problem?: TableProblem | undefined;
}

/** A recording with a file that counts. */
export interface ReadyRow extends RecordingRow {
  readonly recording: StudyRecording;
  readonly file: Version;
}

export function isReady<One extends RecordingRow>(row: One): row is One & ReadyRow {
  return row.file !== undefined && row.recording !== undefined;
}

type UnnamedRow = Omit<RecordingRow, "name"> & { readonly naming: NamedVideo };

/** Includes the recordings that have vanished since the last export. */
export function listRows(
  study: DecidedStudy,
  untracked: readonly UntrackedVideo[],
): { rows: RecordingRow[]; dropped: RecordingRow[] } {
  const { ledger, recordings, scan: { paths, home }, faults } = study;
  const namer = new Namer(study);
  const matched = new Set(recordings.map(({ last }) => last?.name));
  const vanished = new Set(
    Object.entries(ledger.recordings).map(([name, entry]) => ({ name, entry }))
      .filter(({ name, entry }) => !matched.has(name) && !entry.is_dropped),
  );
  const all = recordings.map((recording) => namer.rowOf(recording));
  for (const { video, kind, job } of untracked) {
    // The video of a recording that has vanished may have been submitted again.
    const last = vanished.values().find(({ entry }) =>
      video.fingerprint ? entry.fingerprint === video.fingerprint : entry.video === video.path
    );
    if (last !== undefined) vanished.delete(last);
    const naming = { ...namer.namedAt(video.place ?? video.path), earlier: last?.name };
    all.push({ video, last, naming, problem: { type: kind, job } });
  }
  const isGone = isGivenUp(ledger);
  const kept = all.filter((row) => !isGone(row));
  const names = nameRecordings(kept.map(({ naming }) => naming));
  const rows: RecordingRow[] = kept.map((row, at) => ({ ...row, name: names[at] ?? "" }));
  for (const last of vanished) {
    const { video, fingerprint, source, sha256, corrected: isCorrected } = last.entry;
    const path = paths.resolve(home, source);
    const fault = faults.find((one) => paths.isWithin(one.path, path));
    rows.push({
      name: last.name,
      video: { path: video, fingerprint, place: undefined },
      last,
      problem: fault
        ? { type: "unreadable", fault }
        : { type: "lost", path, sha256, isCorrected, left: undefined },
    });
  }
  return { rows, dropped: all.filter(isGone).map((row) => ({ ...row, name: usualName(row) })) };
}

function usualName({ naming }: UnnamedRow): string {
  return naming.earlier ?? namesFor(naming)[0] ?? "";
}

/** A dropped recording is part of the study again once it gets a file, or is submitted anew. */
function isGivenUp({ dropped_videos }: StudyLedger): (row: UnnamedRow) => boolean {
  const byContent = new Map(Object.values(dropped_videos).map((one) => [one.fingerprint, one]));
  const jobs = new Set(Object.values(dropped_videos).map(({ job }) => job));
  return (row) => {
    const { video: { fingerprint }, recording, last, problem } = row;
    if (problem === undefined || last !== undefined) return false;
    // Without its video, a stopped task is known by its ID, because its name may have been numbered.
    if (problem.type === "stopped" && !fingerprint && jobs.has(problem.job)) return true;
    const dropped = (fingerprint && byContent.get(fingerprint)) || dropped_videos[usualName(row)];
    const isSame = dropped !== undefined && (dropped.fingerprint ?? fingerprint) === fingerprint;
    if (problem.type === "lost") {
      return !problem.isCorrected && (isSame || recording?.files.length !== 0);
    }
    if (dropped === undefined || !("job" in problem)) return false;
    return problem.job === undefined || problem.job === dropped.job ||
      isSame && problem.type !== "unfinished";
  };
}

/** Names each recording after its video, and notices another video that has taken that name. */
class Namer {
  readonly #study: DecidedStudy;
  /** The videos that a reader would take for those of a table with this name. */
  readonly #videosNamed = new Map<string, string[]>();
  readonly #tracked: ReadonlySet<string | undefined>;

  constructor(study: DecidedStudy) {
    this.#study = study;
    this.#tracked = new Set(study.recordings.map(({ video }) => video.place));
    for (const path of study.scan.videos.keys()) {
      for (const name of namesFor(this.namedAt(path))) {
        this.#videosNamed.getOrInsert(name, []).push(path);
      }
    }
  }

  namedAt(path: string, label?: string): NamedVideo {
    const { paths, home } = this.#study.scan;
    const isInStudy = paths.isAbsolute(path) && paths.isWithin(home, path);
    return { path: isInStudy ? paths.recordedPath(home, path) : path, isInStudy, label };
  }

  rowOf(recording: StudyRecording): UnnamedRow {
    const { video, last, verdict, files, sharesVideo } = recording;
    // An existing table keeps its name.
    const label = last ? last.entry.label : labelFor(sharesVideo ? files[0]?.parts ?? [] : []);
    const own = this.namedAt(video.place ?? video.path, label);
    const naming = { ...own, earlier: this.#keptName(recording, own) };
    const name = naming.earlier ?? namesFor(own)[0] ?? "";
    const namesake = this.#namesakes(name, label).find((path) => this.#isOtherVideo(path, video));
    const row = { video, recording, last, label, naming };
    const problem = verdict.type === "unreadable"
      ? { type: verdict.type, fault: verdict.fault }
      : verdict.type === "counts"
      ? undefined
      : verdict;
    const file = verdict.type === "counts" ? verdict.file : undefined;
    if (namesake === undefined) return { ...row, file, problem };
    if (video.place) return { ...row, file, problem, naming: { ...own, avoided: name } };
    if (this.#tracked.has(namesake)) {
      const replaced = this.namedAt(namesake, label ? `${label}, ${REPLACED}` : REPLACED);
      return { ...row, file, problem, naming: replaced };
    }
    return {
      ...row,
      problem: file ? { type: "video_replaced", video: namesake, file: file.path } : problem,
    };
  }

  /** A table keeps its name while its video is away or archived, and follows one that was renamed. */
  #keptName({ video: { place }, last, runs }: StudyRecording, own: NamedVideo): string | undefined {
    if (last === undefined || place === undefined || fitsPath(last.name, own)) return last?.name;
    const { paths } = this.#study.scan;
    const hasMovedWithResults = own.isInStudy &&
      runs.some((run) => paths.isWithin(paths.dirname(place), predictionsOf(run) ?? "/"));
    const isArchived = !hasMovedWithResults && fitsFileName(last.name, own) &&
      this.#namesakes(last.name, own.label).length === 0;
    return isArchived ? last.name : undefined;
  }

  #namesakes(name: string, label: string | undefined): readonly string[] {
    return this.#videosNamed.get(label ? name.replace(` (${label})`, "") : name) ?? [];
  }

  /** A camera's card reuses its names, and a conversion has another extension, so neither counts. */
  #isOtherVideo(path: string, { path: tracked, place, fingerprint }: LocatedVideo): boolean {
    const { paths, home, videos } = this.#study.scan;
    const extensionOf = (one: string) => one.slice(one.lastIndexOf("."));
    const content = videos.get(path);
    return path !== place && paths.isWithin(home, path) && content !== undefined &&
      content !== fingerprint && extensionOf(path) === extensionOf(place ?? tracked);
  }
}

/**
 * Gives each row that cannot get its tables its earlier name, because those tables stay. Any row that
 * wants such a name has to wait too.
 */
export function withHeldNames<One extends RecordingRow>(
  rows: readonly One[],
  isHeld: (row: One) => boolean,
): (One & { readonly isHeld: boolean })[] {
  const byName = Map.groupBy(rows, ({ name }) => spellingKey(name));
  const held = new Set(rows.filter(isHeld));
  const displaced = new Set<One>();
  // The loop also visits the rows that it adds.
  for (const holder of held) {
    const claimants = holder.last ? byName.get(spellingKey(holder.last.name)) ?? [] : [];
    for (const claimant of claimants.filter((one) => one !== holder)) {
      held.add(claimant);
      displaced.add(claimant);
    }
  }
  return rows.map((row) => {
    const { name, last, problem } = row;
    if (!held.has(row)) return { ...row, isHeld: false };
    if (!displaced.has(row)) return { ...row, name: last?.name ?? name, isHeld: true };
    const waiting = problem ?? { type: "name_taken" };
    return { ...row, name: last?.name ?? `${name} (new)`, problem: waiting, isHeld: true };
  });
}

export function recordingNames(recordings: readonly { readonly name: string }[]): string {
  return someNames(recordings.map(({ name }) => name));
}
