/** Reads what the index says about recordings: their times, frames, flags and warnings. */

import { basename, dirname, resolve } from "node:path";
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
import type { KnownRecording, RecordingFacts } from "../study/core/study_records.ts";
import { recordedPath } from "../study/local_paths.ts";
import type { StudyState } from "../study/study_state.ts";
import {
  type FactPlan,
  type FactSources,
  frameCoverage,
  measurementsOf,
} from "./core/fact_plan.ts";
import { predictionOf } from "./core/recording_model.ts";
import type { ReadyRecording } from "./core/study_listing.ts";
import { readVideoClock } from "./video_clock.ts";

export interface FactContext {
  readonly home: string;
  readonly state: StudyState;
  /** Replaces the number that each video was tracked with. */
  readonly animals: number | undefined;
  readonly ignored: readonly QualityFlagKind[];
  readonly signal: AbortSignal;
}

/** Completes the entries in `finished`. A fact whose file cannot be read keeps its earlier value. */
export async function renewFacts(
  { finished, toTime, toDescribe }: FactPlan,
  context: FactContext,
): Promise<void> {
  for (const [recording, known] of finished) {
    context.signal.throwIfAborted();
    if (toTime.has(recording)) known.clock = undefined;
    const video = toTime.get(recording);
    const clock = video === undefined ? undefined : await readVideoClock(video, context.home);
    if (clock?.state === "present") known.clock = clock.value;
    const sources = toDescribe.get(recording);
    if (sources) known.facts = await readFacts(recording, { known, sources }, context);
  }
  // An arena is no outlier among animals.
  for (const alike of Map.groupBy(finished, ([{ label }]) => label).values()) {
    await assessFlags(alike, context);
  }
}

/** Leaves the flags as they are, because they depend on the other recordings. */
async function readFacts(
  recording: ReadyRecording,
  { known: { clock, facts: old }, sources }: { known: KnownRecording; sources: FactSources },
  { home, state, animals }: FactContext,
): Promise<RecordingFacts> {
  const { file } = recording;
  const outline = await state.ifPresent("outline", file.path);
  const prediction = predictionOf(recording) ?? file.tracking;
  const record = await readQualityRecord(
    asResult(measurementsOf(state.inventory.paths, prediction)),
  );
  const measures = "videos" in record ? record.videos[0] : undefined;
  const length = { counted: clock?.frames, stated: outline?.videoFrames ?? null };
  const frames = frameCoverage(prediction.provenance, measures, length);
  const hasWarnings = sources.warnings && await state.ifPresent("file", sources.warnings);
  return {
    input: file.sha256,
    poses: file.poses,
    measured: sources.measured === undefined ? null : recordedPath(home, sources.measured),
    fps: outline?.fps ?? clock?.rate ?? old?.fps ?? null,
    flags: old?.flags ?? null,
    warnings: hasWarnings ? await readWarnings(asResult(sources.warnings)) : old?.warnings ?? [],
    frames: { tracked: frames.tracked ?? old?.frames?.tracked ?? null, total: frames.total },
    animals,
  };
}

/** An export does not see the picture, so a recording's tracking judges that. */
async function assessFlags(
  recordings: readonly (readonly [ReadyRecording, KnownRecording])[],
  { home, state, animals, ignored }: FactContext,
): Promise<void> {
  const inputs = [];
  for (const [{ name, file }, { facts }] of recordings) {
    if (facts === undefined) continue;
    const tracked = await readQualityRecord(
      asResult(measurementsOf(state.inventory.paths, file.tracking)),
    );
    const own = facts.measured === null ? undefined : resolve(home, facts.measured);
    // An uncorrected file has the measurements of its tracking, wherever that is now.
    const record = file.isCorrected ? await readQualityRecord(asResult(own)) : tracked;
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
  const rows = Map.groupBy(assessQuality(inputs, ignored), ({ taskId }) => taskId);
  for (const { taskId, facts, faults = [] } of inputs) {
    const kinds = flagKinds(rows.get(taskId) ?? []);
    if (kinds) facts.flags = orderedKinds([...kinds, ...faults]);
  }
}

function asResult(path: string | undefined): ResultFiles {
  return {
    folder: dirname(path ?? ""),
    files: path === undefined ? [] : [{ path: basename(path) }],
  };
}
