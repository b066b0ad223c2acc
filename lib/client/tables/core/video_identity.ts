/** Checks that a recording's name, its video and its poses still belong together (invariant 4). */

import { type Decision, type Inventory, remembered } from "../../study/core/inventory.ts";
import { hasInputOf } from "../../study/core/origin_index.ts";
import { isPoseFile, recordingName } from "../../study/core/pose_files.ts";
import type { TrackedVideo } from "../../study/core/recording_groups.ts";
import type { PoseFile } from "../../study/core/recording_state.ts";
import { visibleIn } from "../../study/core/study_folders.ts";
import type { KnownRecording } from "../../study/core/study_records.ts";
import type { SurveyedStudy } from "../../study/core/study_survey.ts";
import { isVideoName } from "../../study/core/video_search.ts";
import { type EarlierRecording, isOtherContent } from "./known_recordings.ts";
import { fitsFileName, fitsPath, type NamedVideo, namesFor } from "./recording_names.ts";

/** The label of a recording whose video has made way for another one that was tracked. */
export const REPLACED = "replaced";

/** A recording that is to be named. */
interface Unnamed {
  readonly video: TrackedVideo;
  readonly earlier: EarlierRecording | undefined;
  readonly label: string | undefined;
}

/**
 * The last export's recordings and the dropped ones, by the origin of the file that counted. For a file
 * that has none of those origins, they are also listed by the path of their video.
 */
export type KnownOrigins = ReadonlyMap<string | undefined, Pick<KnownRecording, "fingerprint">>;

/** A video that has a recording's name, but not its content. */
export interface Namesake {
  readonly path: string;
  readonly fingerprint: string;
}

/**
 * Returns what a recording is named after. It keeps its name while its video is away or archived, and
 * follows a video that was renamed, or whose name now belongs to another.
 */
export function* namingOf(
  inventory: Inventory,
  study: SurveyedStudy,
  recording: Unnamed,
): Decision<{ naming: NamedVideo; namesake?: Namesake }> {
  const { video, earlier, label } = recording;
  const at = (path: string) => namedAt(inventory, study, { path, label });
  if (video.place === undefined) {
    const last = video.unreadAt
      ? at(video.unreadAt)
      : { path: video.recorded, isInStudy: false, label };
    const naming = { ...last, earlier: earlier?.name };
    const name = earlier?.name ?? namesFor(last)[0] ?? "";
    const namesake = yield* namesakeOf(inventory, study, { ...recording, name });
    if (namesake === undefined) return { naming };
    if (!study.videos.has(namesake.path)) return { naming, namesake };
    return { naming: { ...at(namesake.path), label: label ? `${label}, ${REPLACED}` : REPLACED } };
  }
  const naming = at(video.place);
  if (earlier && video.fingerprint && isOtherContent(video, earlier.known)) {
    const namesake = { path: video.place, fingerprint: video.fingerprint };
    return { naming: { ...naming, earlier: earlier.name }, namesake };
  }
  const wasArchived = video.isMoved && earlier === undefined;
  const old = wasArchived
    ? namesFor({ path: video.recorded, isInStudy: false, label })[0]
    : earlier?.name;
  const keepsName = old !== undefined && (fitsPath(old, naming) ||
    (video.isMoved || !naming.isInStudy) && fitsFileName(old, naming) &&
      (yield* videosNamed(inventory, study, { name: old, label })).length === 0);
  const kept = keepsName ? old : undefined;
  // The last parts of a path outside the study may be the whole path of another video in it.
  const name = kept ?? namesFor(naming)[0] ?? "";
  const other = !naming.isInStudy && (yield* namesakeOf(inventory, study, { ...recording, name }));
  const isTaken = other && !earlier?.known.accepted?.includes(other.fingerprint);
  return { naming: isTaken ? { ...naming, avoided: name } : { ...naming, earlier: kept } };
}

function namedAt(
  { paths }: Inventory,
  { home }: SurveyedStudy,
  { path, label }: Pick<NamedVideo, "path" | "label">,
): NamedVideo {
  const isInStudy = paths.isWithin(home, path);
  return { path: isInStudy ? paths.recordedPath(home, path) : path, isInStudy, label };
}

/** A camera's card reuses its names, so only a video within the study counts. */
function* namesakeOf(
  inventory: Inventory,
  study: SurveyedStudy,
  { video, earlier, label, name }: Unnamed & { readonly name: string },
): Decision<Namesake | undefined> {
  const own = video.fingerprint ?? earlier?.known.fingerprint;
  if (own === undefined) return undefined;
  const extensionOf = (path: string) => path.slice(path.lastIndexOf("."));
  for (const path of yield* videosNamed(inventory, study, { name, label })) {
    if (!inventory.paths.isWithin(study.home, path)) continue;
    if (extensionOf(path) !== extensionOf(video.recorded)) continue;
    const fingerprint = yield* inventory.ifPresent("fingerprint", path);
    if (fingerprint !== undefined && fingerprint !== own) return { path, fingerprint };
  }
  return undefined;
}

/** Returns the videos that a reader would take for those of a table with this name. */
function* videosNamed(
  inventory: Inventory,
  study: SurveyedStudy,
  { name, label }: { readonly name: string; readonly label: string | undefined },
): Decision<readonly string[]> {
  const plain = label === undefined ? name : name.replace(` (${label})`, "");
  const walked = (yield* videosByName(inventory, study)).get(plain) ?? [];
  // The name may also lead into a folder that the walk leaves out, such as a study of its own.
  const { paths } = inventory;
  const folder = paths.dirname(paths.join(study.home, plain));
  if (walked.length > 0 || study.folders.includes(folder)) return walked;
  return [...(yield* visibleIn(inventory, folder)).files].filter(isVideoName)
    .map((file) => paths.join(folder, file))
    .filter((path) => namesFor(namedAt(inventory, study, { path })).includes(plain));
}

const videosByName = remembered(
  function* (inventory, study: SurveyedStudy): Decision<Map<string, string[]>> {
    const videos = new Set(study.videos);
    for (const folder of study.folders) {
      for (const name of (yield* visibleIn(inventory, folder)).files) {
        if (isVideoName(name)) videos.add(inventory.paths.join(folder, name));
      }
    }
    const byName = new Map<string, string[]>();
    for (const path of videos) {
      for (const name of namesFor(namedAt(inventory, study, { path }))) {
        byName.set(name, [...byName.get(name) ?? [], path]);
      }
    }
    return byName;
  },
);

/**
 * Returns the video of a file that has taken a recorded file's place, if it comes from a tracking that
 * the study does not have. It would otherwise pass for a correction.
 */
export function* foreignVideoOf(
  inventory: Inventory,
  file: PoseFile,
  { video, earlier, byOrigin }: Pick<Unnamed, "video" | "earlier"> & {
    readonly byOrigin: KnownOrigins;
  },
): Decision<string | undefined> {
  const { path, tracking } = file;
  if (!file.isCorrected) return undefined;
  const [stored] = (yield* inventory.ifPresent("videoFiles", path)) ?? [];
  const { origin, source } = (yield* inventory.ifPresent("outline", path)) ?? {};
  const known = earlier?.known;
  const places = [video.recorded, video.place ?? video.recorded];
  const other = (origin && byOrigin.get(origin)) ||
    (stored && !places.includes(stored) && byOrigin.get(stored));
  if (other && other !== known && isOtherContent(video, other)) return stored;
  if (tracking.saved.includes(path)) return undefined;
  const run = file.copy ? file.copy.record.run : tracking.provenance?.job_id;
  // Poses that were tracked once more in place have a new origin.
  if (origin && known?.origin && run && known.run === run && !isPoseFile(source ?? "")) {
    return origin === known.origin ? undefined : stored;
  }
  if (!tracking.provenance || stored === undefined) return undefined;
  if (yield* hasInputOf(inventory, tracking, path)) return undefined;
  if (places.map(recordingName).includes(recordingName(stored))) {
    // A worker may have stored its own path of the video, but cameras also reuse their names.
    const isLocal = source && !isPoseFile(source) && inventory.paths.isAbsolute(source);
    const fingerprint = isLocal ? yield* inventory.ifPresent("fingerprint", source) : undefined;
    return isOtherContent(video, { fingerprint }) ? stored : undefined;
  }
  // A trainer that writes no origin may name its video in any way.
  const isKnownOther = origin || known?.origin ||
    inventory.paths.isAbsolute(stored) && (yield* inventory.ifPresent("file", stored));
  return isKnownOther ? stored : undefined;
}
