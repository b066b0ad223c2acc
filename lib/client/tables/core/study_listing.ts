/** Lists every recording that a study has or should have, with its name and what keeps it from a table. */

import type { Decision, Inventory, Unreadable } from "../../study/core/inventory.ts";
import { spellingKey } from "../../study/core/path_spelling.ts";
import { bodyPartsIn } from "../../study/core/pose_files.ts";
import type { TrackedVideo } from "../../study/core/recording_groups.ts";
import type { PoseFile, RecordingVersions } from "../../study/core/recording_state.ts";
import type { KnownRecording, TablesRecord } from "../../study/core/study_records.ts";
import {
  lacksVideo,
  type StudyRecording,
  type SurveyedStudy,
} from "../../study/core/study_survey.ts";
import { type EarlierRecording, isOtherContent, matchEarlier } from "./known_recordings.ts";
import { lostSource } from "./lost_source.ts";
import { labelFor, type NamedVideo, nameRecordings } from "./recording_names.ts";
import type { TableProblem } from "./table_problem.ts";
import type { UntrackedVideo } from "./untracked_videos.ts";
import { foreignVideoOf, type KnownOrigins, namingOf, REPLACED } from "./video_identity.ts";

/** One recording of a study. */
export interface ListedRecording
  extends Pick<KnownRecording, "parts" | "label" | "accepted" | "origin"> {
  readonly name: string;
  readonly video: TrackedVideo;
  /** Absent if it has no records here. */
  readonly state?: RecordingVersions | undefined;
  /** The file that counts. Without one, it has a problem. */
  readonly file?: PoseFile | undefined;
  readonly problem?: TableProblem | undefined;
  /** The video that has its name, if that differs from the one that was tracked. */
  readonly namesake?: string | undefined;
  readonly earlier?: EarlierRecording | undefined;
}

/** A recording with a file that counts. */
export interface ReadyRecording extends ListedRecording {
  readonly state: RecordingVersions;
  readonly file: PoseFile;
}

interface ListingInput {
  readonly record: TablesRecord;
  readonly untracked: readonly UntrackedVideo[];
  /** The unknown files and folders that could decide a table. */
  readonly unreadable: readonly Unreadable[];
  /** The files and folders that the user has just chosen. */
  readonly chosen: readonly string[];
}

type UnnamedRecording = Omit<ListedRecording, "name"> & { readonly naming: NamedVideo };

export function isReady<One extends ListedRecording>(one: One): one is One & ReadyRecording {
  return one.file !== undefined && one.state !== undefined;
}

/** Includes the recordings that have vanished since the last export. */
export function* listRecordings(
  inventory: Inventory,
  study: SurveyedStudy,
  { record, untracked, unreadable, chosen }: ListingInput,
): Decision<ListedRecording[]> {
  const { matched, vanished } = yield* matchEarlier(inventory, study, record);
  const byOrigin = new Map(
    [...Object.values(record.dropped_videos ?? {}), ...Object.values(record.recordings)]
      .map((known) => [known.origin, known]),
  );
  for (const known of Object.values(record.recordings)) byOrigin.set(known.video, known);
  const found: UnnamedRecording[] = [];
  for (const recording of study.recordings) {
    const earlier = matched.get(recording);
    found.push(
      yield* examine(inventory, study, {
        recording,
        earlier,
        byOrigin,
        chosen,
        tables: record.tables,
      }),
    );
  }
  for (const { video, kind, job } of untracked) {
    const unnamed = { video, earlier: undefined, label: undefined };
    const { naming } = yield* namingOf(inventory, study, unnamed);
    found.push({ video, naming, problem: { type: kind, job } });
  }
  const gone = new Map<string, ListedRecording>();
  for (const earlier of vanished) {
    const problem = yield* whyVanished(inventory, study, { earlier, unreadable });
    const { name, known: { video: recorded, fingerprint } } = earlier;
    const video = { recorded, place: undefined, fingerprint };
    if (problem !== undefined) gone.set(name, { name, video, problem, earlier });
  }
  const names = nameRecordings(found.map(({ naming }) => naming));
  const listed = withSharedDoubts(found).map((recording, at): ListedRecording => {
    const name = names[at] ?? "";
    const old = recording.earlier ? undefined : gone.get(name);
    const isOther = old?.earlier === undefined ||
      isOtherContent(recording.video, old.earlier.known);
    if (isOther) return { ...recording, name };
    // The same video was submitted again.
    gone.delete(name);
    const problem = old.problem?.type === "unreadable" ? old.problem : recording.problem;
    return { ...recording, name, problem, earlier: old.earlier };
  });
  return [...listed, ...withFreeNames([...gone.values()], names)];
}

/** A recording that has vanished makes way for another video of its name. */
function withFreeNames(gone: ListedRecording[], names: readonly string[]): ListedRecording[] {
  const claimed = new Set(names.map(spellingKey));
  const taken = new Set([...claimed, ...gone.map(({ name }) => spellingKey(name))]);
  return gone.map((recording) => {
    if (!claimed.has(spellingKey(recording.name))) return recording;
    const usual = `${recording.name} (${REPLACED})`;
    let name = usual;
    for (let number = 2; taken.has(spellingKey(name)); number++) name = `${usual} (${number})`;
    taken.add(spellingKey(name));
    return { ...recording, name };
  });
}

function* examine(
  inventory: Inventory,
  study: SurveyedStudy,
  { recording: { video, state, sharesVideo }, earlier, byOrigin, chosen, tables }: {
    readonly recording: StudyRecording;
    readonly earlier: EarlierRecording | undefined;
    readonly byOrigin: KnownOrigins;
    readonly chosen: readonly string[];
    readonly tables: TablesRecord["tables"];
  },
): Decision<UnnamedRecording> {
  const { paths } = inventory;
  const known = earlier?.known;
  const parts = sharesVideo
    ? [...yield* bodyPartsIn(inventory, state.files.map(({ path }) => path))]
    : known?.parts;
  // An existing table keeps its name.
  const label = known ? known.label : labelFor(parts ?? []);
  const { naming, namesake } = yield* namingOf(inventory, study, { video, earlier, label });
  const listed = { video, state, earlier, parts, label, naming, namesake: namesake?.path };
  // The file that counted last time may lie where no search can see it now.
  const source = known && paths.resolve(study.home, known.source ?? known.predictions);
  const fault = state.unreadable[0] ?? (source && (yield* inventory.ifUnknown("sha256", source)));
  if (fault) return { ...listed, problem: { type: "unreadable", fault } };
  const file = state.files.find(({ path }) => path === state.file);
  // The signs that a file and a video do not belong together, by what the user would have to accept.
  const doubts = new Map<string, TableProblem>();
  // `--use` accepts the video too, so the user must hear of that before choosing a version.
  const offered = file ?? state.files[0];
  if (offered && namesake) {
    doubts.set(namesake.fingerprint, {
      type: "video_replaced",
      video: namesake.path,
      file: offered.path,
    });
  }
  for (const one of state.files.filter(({ isRejected }) => !isRejected)) {
    const foreign = yield* foreignVideoOf(inventory, one, { video, earlier, byOrigin });
    if (foreign) doubts.set(foreign, { type: "other_video", video: foreign, file: one.path });
  }
  const isChosen = file &&
    state.files.some(({ path }) => chosen.some((one) => paths.isWithin(one, path)));
  const accepted = isChosen && doubts.size > 0 ? [...doubts.keys()] : known?.accepted;
  const [problem] = [...doubts].flatMap(([key, doubt]) => accepted?.includes(key) ? [] : doubt);
  if (file === undefined) return { ...listed, accepted, problem: problem ?? whyNoneCounts(state) };
  if (lacksVideo({ video, state }, study)) {
    return { ...listed, accepted, problem: { type: "no_video" } };
  }
  if (!problem && earlier && source) {
    const succession = { earlier, tables, source, files: state.files, next: file.path, chosen };
    const loss = yield* lostSource(inventory, succession);
    if (loss) return { ...listed, accepted, problem: loss };
  }
  const origin = (yield* inventory.ifPresent("outline", file.path))?.origin ?? undefined;
  return { ...listed, file, origin, accepted, problem };
}

/** Another video's file can make two trackings look as if they had different body parts. */
function withSharedDoubts(recordings: readonly UnnamedRecording[]): UnnamedRecording[] {
  const doubted = recordings.filter(({ problem }) => problem?.type === "other_video");
  const doubts = new Map(doubted.map(({ video, problem }) => [video, problem]));
  return recordings.map((one) =>
    doubts.has(one.video) ? { ...one, problem: doubts.get(one.video) } : one
  );
}

function whyNoneCounts(
  { state, isInDoubt, versions, superseded, predictions }: RecordingVersions,
): TableProblem {
  if (state === "conflict") return { type: isInDoubt ? "doubt" : "conflict" };
  const [file] = versions;
  const [left] = superseded;
  if (file !== undefined && left !== undefined) return { type: "lost_version", file, left };
  return { type: "lost_predictions", predictions: predictions ?? "" };
}

/** Returns no problem if the recording now belongs to a study within this one. */
function* whyVanished(
  inventory: Inventory,
  { home, leftOut }: SurveyedStudy,
  { earlier, unreadable }: Pick<ListingInput, "unreadable"> & {
    readonly earlier: EarlierRecording;
  },
): Decision<TableProblem | undefined> {
  const { paths } = inventory;
  const predictions = paths.resolve(home, earlier.known.predictions);
  const fault = unreadable.find(({ path }) => paths.isWithin(path, predictions)) ??
    (yield* inventory.ifUnknown("videoFiles", predictions));
  if (fault !== undefined) return { type: "unreadable", fault };
  const isInOtherStudy = paths.ancestorsOf(predictions)
    .some((folder) => leftOut.get(folder) === "other_study");
  if (isInOtherStudy && (yield* inventory.ifPresent("file", predictions))) return undefined;
  // It may have been moved to a place that cannot be read.
  const [elsewhere] = unreadable;
  return elsewhere
    ? { type: "unreadable", fault: elsewhere }
    : { type: "lost_predictions", predictions };
}
