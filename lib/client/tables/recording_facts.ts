/** Reads what the index says about recordings: their times, frames, flags and warnings. */

import { basename, dirname, join, resolve } from "node:path";
import type { ResultFiles } from "../../sleap/labels/result_text.ts";
import { readWarnings } from "../../sleap/labels/result_warnings.ts";
import { readQualityRecord } from "../../sleap/quality/quality_record.ts";
import { assessQuality } from "../../sleap/quality/quality_rules.ts";
import {
  flagKinds,
  isPictureFault,
  orderedKinds,
  type QualityFlagKind,
} from "../../sleap/quality/video_quality.ts";
import { isQualityFile, isWarningsFile, QUALITY_NAME } from "../../sleap/runner/result_files.ts";
import { someNames } from "../../text/name_list.ts";
import { TABLES_WORK } from "../study/core/file_names.ts";
import { inputOf, type StudyJob } from "../study/core/job_record.ts";
import type { RecordingFacts, StudyEntry } from "../study/core/ledger.ts";
import { counts, recordingViewOf } from "../study/core/recording_state.ts";
import { isForeign, type PoseRun, predictionsOf } from "../study/core/runs.ts";
import { recordedPath } from "../study/local_paths.ts";
import { judgeExports } from "../study/saved_exports.ts";
import { ifPresent, type StudyDisk } from "../study/study_disk.ts";
import type { ExportPlan } from "./core/export_plan.ts";
import { frameCoverage } from "./core/frame_coverage.ts";
import { isReady, type ReadyRow } from "./core/table_rows.ts";
import type { ExportContext } from "./export_contract.ts";
import { predictionOf } from "../study/recording_model.ts";
import { workPlaceOf } from "./work_folder.ts";

interface FactContext extends Pick<ExportContext, "signal" | "ignoredFlags"> {
  readonly home: string;
  readonly disk: StudyDisk;
}

/** The files that describe the version of a recording that counts. */
interface FactSources {
  readonly measured: string | undefined;
  /** The warnings of the job that has exported it. */
  readonly warnings: string | undefined;
}

/**
 * Completes the entries in the plan's ledger. A fact whose file cannot be read keeps its earlier value.
 * Returns the corrected files that no worker has measured yet.
 */
export async function renewFacts(
  { rows, ledger, placements }: ExportPlan,
  context: FactContext,
): Promise<ReadyRow[]> {
  const { home, disk } = context;
  const { animals } = ledger;
  const placed = new Set(placements.map(({ table }) => table));
  const finished: [ReadyRow, StudyEntry][] = [];
  const toMeasure: ReadyRow[] = [];
  let hasChanged = false;
  for (const row of rows.filter(isReady)) {
    const entry = ledger.recordings[row.name];
    if (row.problem || entry === undefined) continue;
    context.signal.throwIfAborted();
    finished.push([row, entry]);
    const { facts } = entry;
    const isDescribed = !await renewClock(entry, row.video.place, context) &&
      facts?.frames !== undefined && facts.animals === animals &&
      !row.tables.keys().some((table) => placed.has(table));
    if (isDescribed && facts.flags !== null) continue;
    const download = workPlaceOf(row, home).record;
    const sources = await sourcesOf(row, { ...context, facts, download });
    const isMeasured = sources.measured && await ifPresent(disk.file(sources.measured));
    if (!isDescribed || isMeasured) {
      entry.facts = { ...await readFacts(row, { entry, sources }, context), animals };
      hasChanged = true;
    }
    if (isMeasured || facts?.flags || !row.file.isCorrected) continue;
    // A worker that has returned no measurements is not asked again.
    if (sources.measured || !await ifPresent(disk.provenance(download))) toMeasure.push(row);
  }
  if (!hasChanged) return toMeasure;
  const ignored = await context.ignoredFlags();
  // An arena is no outlier among animals.
  for (const alike of Map.groupBy(finished, ([{ label }]) => label).values()) {
    await assessFlags(alike, { home, animals, ignored });
  }
  return toMeasure;
}

/** Reads the timestamps of a video if the study lacks them. Returns whether it has tried. */
async function renewClock(
  entry: StudyEntry,
  video: string | undefined,
  { home, disk }: FactContext,
): Promise<boolean> {
  const { clock } = entry;
  const saved = clock?.times && await disk.file(join(home, TABLES_WORK, clock.times));
  const isDamaged = saved && (saved.state === "absent" ||
    saved.state === "present" &&
      saved.value.size !== clock.frames * Float64Array.BYTES_PER_ELEMENT);
  if (!isDamaged && (clock !== undefined || video === undefined)) return false;
  const { readVideoClock } = await import("./video_clock.ts");
  entry.clock = video === undefined ? undefined : await ifPresent(readVideoClock(video, home));
  return true;
}

async function sourcesOf(
  { file, recording }: ReadyRow,
  { home, disk, facts, download }: FactContext & {
    readonly facts: RecordingFacts | undefined;
    /** The record of the export's own job. */
    readonly download: string;
  },
): Promise<FactSources> {
  const view = recordingViewOf(recording, file.run);
  const original = measurementsOf(file.run);
  const current = (await judgeExports(disk, view)).filter(({ state }) => state === "current");
  for (const path of [download, ...current.map(({ place }) => place.record)]) {
    const job = await ifPresent(disk.provenance(path));
    if (!counts(view, inputOf(job)?.sha256 ?? "")) continue;
    // An uncorrected file has the measurements of its tracking, which has also seen the video.
    const measured = !file.isCorrected && original || resultOf(job, path, isQualityFile);
    return { measured, warnings: resultOf(job, path, isWarningsFile) };
  }
  if (file.isCorrected) {
    return {
      measured: facts?.measured ? resolve(home, facts.measured) : undefined,
      warnings: undefined,
    };
  }
  const warnings = resultOf(file.run.job, view.predictions ?? "", isWarningsFile);
  return { measured: original, warnings: current.length > 0 ? warnings : undefined };
}

/** Finds one of a job's results, which lie beside `neighbour`. */
function resultOf(
  job: StudyJob | undefined,
  neighbour: string,
  matches: (name: string) => boolean,
): string | undefined {
  const result = job?.results.find(({ path }) => matches(path));
  return result && join(dirname(neighbour), basename(result.path));
}

/** Returns where the measurements of a run's predictions belong. */
function measurementsOf(run: PoseRun): string | undefined {
  const predictions = predictionsOf(run);
  if (predictions === undefined) return undefined;
  return resultOf(run.job, predictions, isQualityFile) ??
    predictions.replace(/predictions\.slp$/, QUALITY_NAME);
}

/** Leaves the flags as they are, because they depend on the other recordings. */
async function readFacts(
  row: ReadyRow,
  { entry: { clock, facts: old }, sources }: { entry: StudyEntry; sources: FactSources },
  { home, disk }: FactContext,
): Promise<RecordingFacts> {
  const { file } = row;
  const outline = await ifPresent(disk.outline(file.path));
  const prediction = predictionOf(row) ?? file.run;
  const record = await readQualityRecord(asResult(measurementsOf(prediction)));
  const measures = "videos" in record ? record.videos[0] : undefined;
  const length = { counted: clock?.frames, stated: outline?.videoFrames ?? null };
  const frames = frameCoverage(prediction.job, measures, length);
  const hasWarnings = sources.warnings && await ifPresent(disk.file(sources.warnings));
  const warnings = hasWarnings
    ? await readWarnings(asResult(sources.warnings))
    : old?.warnings ?? [];
  const { missingParts = [] } = await ifPresent(disk.count(file.path)) ?? {};
  const unfound = missingParts.length > 0
    ? [`Body parts never found: ${someNames(missingParts)}.`]
    : [];
  return {
    measured: sources.measured === undefined ? null : recordedPath(home, sources.measured),
    fps: outline?.fps ?? clock?.rate ?? old?.fps ?? null,
    flags: old?.flags ?? null,
    warnings: [...new Set([...warnings, ...unfound])],
    frames: { tracked: frames.tracked ?? old?.frames?.tracked ?? null, total: frames.total },
  };
}

/**
 * An export does not see the picture, so a recording's tracking judges that.
 *
 * @param animals Replaces the number that each video was tracked with.
 */
async function assessFlags(
  rows: readonly (readonly [ReadyRow, StudyEntry])[],
  { home, animals, ignored }: {
    readonly home: string;
    readonly animals: number | undefined;
    readonly ignored: readonly QualityFlagKind[];
  },
): Promise<void> {
  const inputs = [];
  for (const [ready, { facts }] of rows) {
    if (facts === undefined) continue;
    const { name, file } = ready;
    const run = file.run.results.length > 0 ? file.run : predictionOf(ready) ?? file.run;
    const tracked = await readQualityRecord(asResult(measurementsOf(run)));
    const own = facts.measured === null ? undefined : resolve(home, facts.measured);
    // An uncorrected file has the measurements of its tracking, wherever that is now.
    const record = file.isCorrected || isForeign(run)
      ? await readQualityRecord(asResult(own))
      : tracked;
    const [first] = "videos" in tracked ? tracked.videos : [];
    const videos = ("videos" in record ? record.videos : []).map((measures) => ({
      ...measures,
      picture: measures.picture ?? first?.picture ?? null,
      max_tracks: animals ?? first?.max_tracks ?? measures.max_tracks,
      target_animals: animals === undefined ? first?.target_animals : null,
    }));
    const row = { video: name, taskId: name, predictions: file.path };
    const faults = flagKinds(assessQuality([{ ...row, record: tracked }], ignored))
      ?.filter((kind) => isPictureFault({ kind }));
    inputs.push({ ...row, record: videos.length > 0 ? { videos } : record, facts, faults });
  }
  const assessed = Map.groupBy(assessQuality(inputs, ignored), ({ taskId }) => taskId);
  for (const { taskId, facts, faults = [] } of inputs) {
    const kinds = flagKinds(assessed.get(taskId) ?? []);
    if (kinds) facts.flags = orderedKinds([...kinds, ...faults]);
  }
}

function asResult(path: string | undefined): ResultFiles {
  return {
    folder: dirname(path ?? ""),
    files: path === undefined ? [] : [{ path: basename(path) }],
  };
}
