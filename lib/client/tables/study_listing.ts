/** Lists every recording that a study has or should have, with its name and what keeps it from a table. */

import { dirname, resolve } from "node:path";
import { isWithin } from "../../os/platform/paths.ts";
import { shownPath } from "../../os/shown_path.ts";
import type { TrackedVideo } from "../study/core/recording_groups.ts";
import { type KnownRecording, recordedPath, type TablesRecord } from "../study/study_records.ts";
import type { StudyRecording, VideoFile, VideoState } from "../study/study_state.ts";
import { lostAdvice, lostVersion } from "../study/study_warnings.ts";
import { nameRecordings } from "./core/recording_names.ts";
import type { SurveyedStudy, UntrackedVideo } from "./untracked_videos.ts";

/** Why a recording has no current table. */
export interface TableProblem {
  readonly kind: "conflict" | "lost" | "failed" | "unfinished" | "edited" | "export_failed";
  /** Whole sentences, which do not name the recording. Absent for a conflict. */
  readonly text?: string;
}

/** One recording of a study. */
export interface ListedRecording {
  readonly name: string;
  readonly video: TrackedVideo;
  /** Absent if it has no records here. */
  readonly state: VideoState | undefined;
  /** The file that counts. */
  readonly file: VideoFile | undefined;
  /** Set if no file counts. */
  readonly problem: TableProblem | undefined;
  /** What the last export has recorded about it. */
  readonly earlier: KnownRecording | undefined;
}

/** Returns the recordings in the order of their names, including those that have vanished since `record`. */
export function listRecordings(
  { home, recordings }: SurveyedStudy,
  untracked: readonly UntrackedVideo[],
  record: TablesRecord,
): ListedRecording[] {
  const unmatched = new Map(Object.entries(record.recordings));
  const earlier = matchEarlier(recordings, unmatched, home);
  const found = [
    ...recordings.map(({ video, state }) => {
      const file = state.files.find(({ path }) => path === state.file);
      return { video, state, file, problem: file ? undefined : problemOf(state) };
    }),
    ...untracked.map((one) => (
      { video: one.video, state: undefined, file: undefined, problem: absenceOf(one) }
    )),
  ];
  const names = nameRecordings(found.map(({ video: { place, recorded } }, at) => {
    const isInStudy = place !== undefined && isWithin(home, place);
    const path = isInStudy ? recordedPath(home, place) : place ?? recorded;
    return { path, isInStudy, earlier: earlier[at]?.[0] };
  }));
  const listed = found.map((one, at): ListedRecording => {
    const name = names[at] ?? "";
    const own = earlier[at]?.[1] ?? (one.state ? undefined : unmatched.get(name));
    // A video that was converted and tracked again takes the place of the old one.
    unmatched.delete(name);
    return { ...one, name, earlier: own };
  });
  for (const [name, own] of unmatched) {
    const video = { recorded: own.video, place: undefined, fingerprint: own.fingerprint };
    const problem = lostFile(resolve(home, own.predictions));
    listed.push({ name, video, state: undefined, file: undefined, problem, earlier: own });
  }
  return sortedByName(listed);
}

/** Takes each recording's entry out of `unmatched`: by its predictions, or after a move by its video. */
function matchEarlier(
  recordings: readonly StudyRecording[],
  unmatched: Map<string, KnownRecording>,
  home: string,
): ([name: string, KnownRecording] | undefined)[] {
  const matched = recordings.map((): [string, KnownRecording] | undefined => undefined);
  const match = (
    keyOf: (earlier: KnownRecording) => string | undefined,
    keysOf: (recording: StudyRecording) => (string | undefined)[],
  ) => {
    const byKey = Map.groupBy(unmatched, ([, earlier]) => keyOf(earlier));
    recordings.forEach((recording, at) => {
      if (matched[at] !== undefined || unmatched.size === 0) return;
      const { fingerprint } = recording.video;
      const entry = keysOf(recording).flatMap((key) => key ? byKey.get(key) ?? [] : [])
        .find(([name, { fingerprint: known }]) =>
          unmatched.has(name) && (!known || !fingerprint || known === fingerprint)
        );
      if (entry !== undefined) unmatched.delete(entry[0]);
      matched[at] = entry;
    });
  };
  match(
    ({ predictions }) => resolve(home, predictions),
    (
      { state },
    ) => [...state.families.map((one) => one.predictions), ...state.files.map((one) => one.path)],
  );
  match(({ video }) => video, ({ video }) => [video.recorded]);
  match(({ fingerprint }) => fingerprint, ({ video }) => [video.fingerprint]);
  return matched;
}

function problemOf(
  { state, versions: [gone], superseded: [left], predictions }: VideoState,
): TableProblem {
  if (state === "conflict") return { kind: state };
  if (gone === undefined || left === undefined) return lostFile(predictions ?? "");
  return { kind: "lost", text: `${lostVersion(gone)} ${lostAdvice(left)}` };
}

function lostFile(predictions: string): TableProblem {
  const text = `The predictions are no longer in ${
    shownPath(dirname(predictions))
  }. Put them back.`;
  return { kind: "lost", text };
}

function absenceOf({ kind, job }: UntrackedVideo): TableProblem {
  const retry = job ? `Run \`sleap-rtc rerun ${job} --failed\`.` : "Repeat `track` with --resume.";
  const texts = {
    failed: `The tracking has failed. ${retry}`,
    unfinished: `The predictions have not arrived yet. Run \`sleap-rtc follow ${job}\`.`,
    lost:
      `The predictions are not in the study. Put them back, or run \`sleap-rtc results ${job}\`.`,
  };
  return { kind, text: texts[kind] };
}

/** Puts 2 before 10. A collator would take longer to create than the rest of an export with nothing to do. */
function sortedByName(listed: readonly ListedRecording[]): ListedRecording[] {
  const padded = (name: string) => name.replace(/\d+/g, (digits) => digits.padStart(20, "0"));
  return listed.map((recording) => ({ recording, key: padded(recording.name) }))
    .sort((one, other) => one.key < other.key ? -1 : Number(one.key > other.key))
    .map(({ recording }) => recording);
}
