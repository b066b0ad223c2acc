/** Recognizes the recordings that the last export has seen. */

import type { Decision, Inventory } from "../../study/core/inventory.ts";
import { bodyPartsIn } from "../../study/core/pose_files.ts";
import type { TrackedVideo } from "../../study/core/recording_groups.ts";
import type { PoseFile } from "../../study/core/recording_state.ts";
import type { KnownRecording, TablesRecord } from "../../study/core/study_records.ts";
import type { StudyRecording, SurveyedStudy } from "../../study/core/study_survey.ts";
import { isMadeFrom } from "../../study/core/study_tables.ts";

/** What the last export has recorded about a recording, and under which name. */
export interface EarlierRecording {
  readonly name: string;
  readonly known: KnownRecording;
}

/** One way to recognize a recording: its earlier key is among its present ones. */
interface Clue {
  keyOf(known: KnownRecording): string | undefined;
  keysOf(recording: StudyRecording): readonly (string | undefined)[];
}

/** Matches each recording by its predictions, or after a move by its video. */
export function* matchEarlier(
  inventory: Inventory,
  { home, recordings }: SurveyedStudy,
  record: TablesRecord,
): Decision<{ matched: Map<StudyRecording, EarlierRecording>; vanished: EarlierRecording[] }> {
  const predictionsOf: Clue["keyOf"] = (known) => inventory.paths.resolve(home, known.predictions);
  const clues: Clue[] = [
    { keyOf: predictionsOf, keysOf: ({ state }) => state.judge.members },
    { keyOf: ({ video }) => video, keysOf: ({ video }) => [video.recorded] },
    { keyOf: ({ fingerprint }) => fingerprint, keysOf: ({ video }) => [video.fingerprint] },
  ];
  const open = new Set(Object.entries(record.recordings).map(([name, known]) => ({ name, known })));
  const matched = new Map<StudyRecording, EarlierRecording>();
  for (const { keyOf, keysOf } of clues) {
    const byKey = Map.groupBy(open, ({ known }) => keyOf(known));
    for (const recording of recordings.filter((one) => !matched.has(one))) {
      for (const earlier of keysOf(recording).flatMap((key) => key ? byKey.get(key) ?? [] : [])) {
        if (!open.has(earlier) || !(yield* mayBe(inventory, recording, earlier.known))) continue;
        open.delete(earlier);
        matched.set(recording, earlier);
        break;
      }
    }
  }
  return { matched, vanished: [...open] };
}

function* mayBe(
  inventory: Inventory,
  { video, state }: StudyRecording,
  known: KnownRecording,
): Decision<boolean> {
  // If no job has recorded the video's content, only the poses show that it is the same recording.
  const mayHavePoses = state.unreadable.length > 0 ||
    known.facts && isMadeFrom(state.judge, known.facts);
  if (isOtherContent(video, known) && !(video.isUnverified && mayHavePoses)) return false;
  if (known.parts === undefined || state.unreadable.length > 0) return true;
  const parts = yield* bodyPartsIn(inventory, state.files.map(({ path }) => path));
  return parts.length === 0 || known.parts.some((part) => parts.includes(part));
}

/** Returns whether a video is known to differ from the one that the last export has seen. */
export function isOtherContent(
  { fingerprint }: TrackedVideo,
  known: Pick<KnownRecording, "fingerprint">,
): boolean {
  return !!fingerprint && !!known.fingerprint && fingerprint !== known.fingerprint;
}

/** Returns the digests of the files, of their poses, and of the poses that they continue. */
export function digestsIn(files: readonly PoseFile[]): Set<string> {
  return new Set(files.flatMap(({ path, copy, sha256, poses, ancestors }) =>
    // A file that only lies beside a copy may not come from it.
    path === copy?.path ? [sha256, poses, ...ancestors] : [sha256, poses]
  ));
}

/** A new download or review may have taken the place of a corrected file that is gone. */
export function isEditOf(
  { sha256, copy, tracking, isDoubtful }: PoseFile,
  known: KnownRecording,
): boolean {
  const run = tracking.provenance?.job_id;
  const isAsWritten = sha256 === tracking.downloaded || sha256 === copy?.record.sha256;
  return !isDoubtful && !isAsWritten && (known.run ?? run) === run;
}
