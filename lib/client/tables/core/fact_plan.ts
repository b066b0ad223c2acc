/** Decides which facts of the index have to be read or measured, and from which files. */

import { isQualityFile, isWarningsFile, QUALITY_NAME } from "../../../sleap/runner/result_files.ts";
import type { Decision, Inventory } from "../../study/core/inventory.ts";
import { inputOf, type StudyJob } from "../../study/core/job_record.ts";
import type { PathRules } from "../../study/core/path_rules.ts";
import { isPoseFile } from "../../study/core/pose_files.ts";
import { provenanceAt } from "../../study/core/record_lookup.ts";
import {
  type KnownRecording,
  type RecordingFacts,
  TABLES_WORK,
} from "../../study/core/study_records.ts";
import type { Tracking } from "../../study/core/tracking.ts";
import type { ExportPlan, PlannedRecording } from "./export_plan.ts";
import { isReady, type ReadyRecording } from "./study_listing.ts";
import type { TableContext } from "./table_sources.ts";

/** The files that describe the version of a recording that counts. */
export interface FactSources {
  /** Its measurements. */
  readonly measured: string | undefined;
  /** The warnings of the job that has exported it. */
  readonly warnings: string | undefined;
}

export interface FactPlan {
  /** The recordings that have all their tables, with their entries in the record. */
  readonly finished: ReadonlyMap<ReadyRecording, KnownRecording>;
  /** The recordings whose timestamps the study lacks, each with its video if that is here. */
  readonly toTime: ReadonlyMap<ReadyRecording, string | undefined>;
  readonly toDescribe: ReadonlyMap<ReadyRecording, FactSources>;
  /** The corrected files that no worker has measured yet. */
  readonly toMeasure: readonly ReadyRecording[];
}

export function* planFacts(
  inventory: Inventory,
  { study: { home }, recordings, record, placements }: ExportPlan,
  workPlaceOf: TableContext["workPlaceOf"],
): Decision<FactPlan> {
  const finished = new Map<ReadyRecording, KnownRecording>();
  const toTime = new Map<ReadyRecording, string | undefined>();
  const toDescribe = new Map<ReadyRecording, FactSources>();
  const toMeasure: ReadyRecording[] = [];
  const placed = new Set(placements.map(({ table }) => table));
  for (const recording of recordings) {
    const known = record.recordings[recording.name];
    if (!isReady(recording) || recording.problem || known === undefined) continue;
    finished.set(recording, known);
    const { place } = recording.video;
    const mayChange = place !== undefined || known.clock !== undefined;
    if (mayChange && (yield* lacksClock(inventory, home, known))) toTime.set(recording, place);
    const { facts } = known;
    const isDescribed = facts?.frames !== undefined && facts.animals === record.animals &&
      !toTime.has(recording) && !recording.tables?.keys().some((table) => placed.has(table));
    if (isDescribed && facts.flags !== null) continue;
    const download = workPlaceOf(recording).record;
    const sources = yield* sourcesOf(inventory, recording, { home, facts, download });
    const isMeasured = sources.measured && (yield* inventory.ifPresent("file", sources.measured));
    if (!isDescribed || isMeasured) toDescribe.set(recording, sources);
    if (isMeasured || facts?.flags || !recording.file.isCorrected) continue;
    // A worker that has returned no measurements is not asked again.
    if (sources.measured || !(yield* provenanceAt(inventory, download))) toMeasure.push(recording);
  }
  return { finished, toTime, toDescribe, toMeasure };
}

function* lacksClock(
  inventory: Inventory,
  home: string,
  { clock }: KnownRecording,
): Decision<boolean> {
  if (clock?.times === undefined) return clock === undefined;
  const saved = yield* inventory.fact("file", inventory.paths.join(home, TABLES_WORK, clock.times));
  if (saved.state !== "present") return saved.state === "absent";
  return saved.value.bytes !== clock.frames * Float64Array.BYTES_PER_ELEMENT;
}

function* sourcesOf(
  inventory: Inventory,
  { file, state, exports = [] }: PlannedRecording & ReadyRecording,
  { home, facts, download }: {
    readonly home: string;
    readonly facts: RecordingFacts | undefined;
    /** The record of the export's own job. */
    readonly download: string;
  },
): Decision<FactSources> {
  const { paths } = inventory;
  const { predictions = "", provenance } = file.tracking;
  const original = measurementsOf(paths, file.tracking);
  const current = exports.filter((one) => one.state === "current");
  for (const path of [download, ...current.map(({ place }) => place.record)]) {
    const job = yield* provenanceAt(inventory, path);
    if (!state.judge.counts(inputOf(job)?.sha256 ?? "")) continue;
    const resultIf = resultFinder(paths, path, job);
    // An uncorrected file has the measurements of its tracking, which has also seen the video.
    const measured = file.isCorrected ? resultIf(isQualityFile) : original;
    return { measured, warnings: resultIf(isWarningsFile) };
  }
  if (file.isCorrected) {
    const measured = facts?.measured ? paths.resolve(home, facts.measured) : undefined;
    return { measured, warnings: undefined };
  }
  const warnings = resultFinder(paths, predictions, provenance)(isWarningsFile);
  return { measured: original, warnings: current.length > 0 ? warnings : undefined };
}

/** Returns a function that finds one of a job's results, which lie beside `neighbour`. */
function resultFinder(
  paths: PathRules,
  neighbour: string,
  job: StudyJob | undefined,
): (matches: (name: string) => boolean) => string | undefined {
  return (matches) => {
    const result = job?.results.find(({ path }) => matches(path));
    return result && paths.join(paths.dirname(neighbour), paths.basename(result.path));
  };
}

/** Returns where the measurements of a tracking's predictions belong. */
export function measurementsOf(
  paths: PathRules,
  { predictions, provenance }: Tracking,
): string | undefined {
  if (predictions === undefined) return undefined;
  return resultFinder(paths, predictions, provenance)(isQualityFile) ??
    predictions.replace(/predictions\.slp$/, QUALITY_NAME);
}

/** Returns how many of a video's frames a job has tracked. */
export function frameCoverage(
  job: StudyJob | undefined,
  measures: {
    readonly frames_read: number;
    readonly frames_expected: number;
    readonly is_file_cut: boolean;
  } | undefined,
  { counted, stated }: {
    /** The frames that have a timestamp. A video's header may also count those that were dropped. */
    readonly counted: number | undefined;
    /** The length that the pose file records. */
    readonly stated: number | null;
  },
): NonNullable<RecordingFacts["frames"]> {
  const { options = {}, models, model_job } = job?.request ?? {};
  const isOfPoses = isPoseFile(inputOf(job)?.path ?? "");
  // Existing poses omit the frames without animals, and do not show which were searched.
  const isUncounted = isOfPoses && !models?.files.length && !model_job && !asksForPart(job);
  if (measures === undefined || isUncounted) return { tracked: null, total: counted ?? stated };
  const isWhole = job && !asksForPart(job) && (!isOfPoses || options["video_index"] !== undefined);
  const tracked = measures.frames_read;
  if (!isWhole) return { tracked, total: counted ?? stated };
  const expected = measures.frames_expected;
  return { tracked, total: measures.is_file_cut ? expected : counted ?? expected };
}

/** Returns whether a job was limited with `--frames`. */
export function asksForPart(job: StudyJob | undefined): boolean {
  return job?.request.options["frames"] !== undefined;
}
