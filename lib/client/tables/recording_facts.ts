/** Finds the frame rate, the flags and the warnings of the recordings that have new tables. */

import { basename, dirname, join, resolve } from "node:path";
import { readWarnings } from "../../sleap/labels/result_warnings.ts";
import { readTimeline } from "../../sleap/labels/videos/frame_timeline.ts";
import { type QualityRecord, readQualityRecord } from "../../sleap/quality/quality_record.ts";
import { assessQuality } from "../../sleap/quality/quality_rules.ts";
import {
  flagKinds,
  isPictureFault,
  orderedKinds,
  type QualityFlagKind,
} from "../../sleap/quality/video_quality.ts";
import { isQualityFile, QUALITY_NAME } from "../../sleap/runner/result_files.ts";
import { recordedPath, type RecordingFacts } from "../study/study_records.ts";
import type { Family, StudyState } from "../study/study_state.ts";
import { type ReadyRecording, workPlaceOf } from "./table_folder.ts";

/** Returns the facts of a recording, except its flags, which depend on the other recordings. */
export async function readFacts(
  recording: ReadyRecording,
  home: string,
  { contents }: StudyState,
): Promise<RecordingFacts> {
  const { file, state, video } = recording;
  const saved = state?.exports.flatMap((one) => one.state === "current" ? one.place : []) ?? [];
  const all = await Promise.all(
    [workPlaceOf(recording, home), ...saved].map((one) => one.results()),
  );
  const exported = all.find(({ record }) => record !== undefined);
  const own = file.isCorrected
    ? exported?.files.find(({ path }) => isQualityFile(path))
    : undefined;
  const measured = exported && own ? join(exported.folder, own.path) : measurementsOf(file.family);
  const tracked = {
    folder: dirname(file.family.predictions ?? ""),
    files: file.family.tracking?.results ?? [],
  };
  const fps = await contents.frameRate(file.path) ??
    (video.place === undefined ? undefined : (await readTimeline(video.place))?.rate);
  return {
    input: file.sha256,
    poses: file.poses,
    measured: measured === undefined ? null : recordedPath(home, measured),
    fps: fps ?? null,
    flags: null,
    warnings: exported || saved.length > 0 ? await readWarnings(exported ?? tracked) : [],
  };
}

/** How the recordings are judged. */
export interface FlagOptions {
  readonly home: string;
  /** Replaces the number that each video was tracked with. */
  readonly animals: number | undefined;
  readonly ignored: readonly QualityFlagKind[];
}

/** Sets the flags of all recordings. An export does not see the picture, so its tracking judges that. */
export async function assessFlags(
  facts: ReadonlyMap<ReadyRecording, RecordingFacts>,
  { home, animals, ignored }: FlagOptions,
): Promise<void> {
  const inputs = [];
  for (const [{ name, file }, own] of facts) {
    const [path, original] = [
      own.measured && resolve(home, own.measured),
      measurementsOf(file.family),
    ];
    const tracked = await readMeasurements(original);
    // An uncorrected file has the measurements of its tracking, wherever that is now.
    const record = file.isCorrected && path ? await readMeasurements(path) : tracked;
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
    inputs.push({ ...row, record: videos.length > 0 ? { videos } : record, own, faults });
  }
  const rows = Map.groupBy(assessQuality(inputs, ignored), ({ taskId }) => taskId);
  for (const { taskId, own, faults = [] } of inputs) {
    const kinds = flagKinds(rows.get(taskId) ?? []);
    own.flags = kinds && orderedKinds([...kinds, ...faults]);
  }
}

function measurementsOf({ predictions, tracking }: Family): string | undefined {
  const name = tracking?.results.find(({ path }) => isQualityFile(path))?.path;
  if (predictions === undefined) return undefined;
  return name === undefined
    ? predictions.replace(/predictions\.slp$/, QUALITY_NAME)
    : join(dirname(predictions), basename(name));
}

function readMeasurements(path: string | undefined): Promise<QualityRecord> {
  const files = path === undefined ? [] : [{ path: basename(path) }];
  return readQualityRecord({ folder: dirname(path ?? ""), files });
}
