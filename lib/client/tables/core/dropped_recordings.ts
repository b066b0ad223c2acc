/** Decides what the user has given up with `--drop`: recordings without a table, and paths. */

import { UsageError } from "../../../base/usage_error.ts";
import type { TablesRecord } from "../../study/core/study_records.ts";
import { isOtherContent } from "./known_recordings.ts";
import type { ListedRecording } from "./study_listing.ts";

type DroppedVideo = NonNullable<TablesRecord["dropped_videos"]>[string];

/** Returns whether a value of `--drop` names a recording or a path, or a folder above it. */
export function isNamedBy(typed: string, name: string): boolean {
  const wanted = typed.replaceAll("\\", "/").replace(/^\.\/|\/$/g, "").normalize();
  const found = name.normalize();
  return found === wanted || found === wanted.replace(/\.\w+$/, "") ||
    found.startsWith(`${wanted}/`);
}

/** Returns those of `paths` that the user has dropped. */
export function dropPaths(
  paths: readonly string[],
  record: TablesRecord,
  typed: readonly string[],
): string[] {
  return paths.filter((path) =>
    record.dropped_paths?.includes(path) || typed.some((text) => isNamedBy(text, path))
  );
}

/** A recording that has a sound file is part of the study until that file is moved out. */
export function mayBeDropped(
  { state, problem }: Pick<ListedRecording, "state" | "problem">,
): boolean {
  if (state === undefined || problem?.type === "no_video") return true;
  return state.unreadable.length === 0 && state.files.every(({ isDoubtful }) => isDoubtful);
}

/**
 * Returns the dropped recordings by their names. One that gets a file, or whose name a new submission
 * takes, belongs to the study again.
 *
 * @param shown The name that the user sees for each. A held recording still has its earlier one.
 * @param files The stray files that `typed` names.
 * @throws {UsageError} If a value of `typed` names nothing that can be dropped.
 */
export function dropRecordings(
  recordings: readonly ListedRecording[],
  record: TablesRecord,
  { typed, shown, files }: {
    readonly files: readonly string[];
    readonly typed: readonly string[];
    readonly shown: ReadonlyMap<string, string | undefined>;
  },
): Map<string, DroppedVideo> {
  const shownAs = (name: string) => shown.get(name) ?? name;
  const dropped = new Map(
    record.dropped.map((name) => [name, record.dropped_videos?.[name] ?? {}]),
  );
  for (const { name, state, video, problem, earlier } of recordings) {
    const job = problem && "job" in problem ? problem.job : undefined;
    const old = record.dropped_videos?.[name];
    // Version 0.5.0 has recorded only the names.
    const isUndescribed = dropped.has(name) && old === undefined;
    const isNew = job === undefined
      ? old !== undefined && isOtherContent(video, old)
      : job !== old?.job &&
        (problem?.type === "unfinished" || video.fingerprint !== old?.fingerprint);
    if (!mayBeDropped({ state, problem })) dropped.delete(name);
    else if (isUndescribed || typed.some((text) => isNamedBy(text, shownAs(name)))) {
      dropped.set(name, { job, fingerprint: video.fingerprint, origin: earlier?.known.origin });
    } else if (isNew || state?.files.some(({ poses }) => !record.dropped_poses?.includes(poses))) {
      dropped.delete(name);
    }
  }
  const all = [
    ...dropped.keys().map(shownAs),
    ...record.dropped,
    ...record.dropped_paths ?? [],
    ...files,
  ];
  const idle = typed.find((text) => !all.some((name) => isNamedBy(text, name)));
  if (idle === undefined) return dropped;
  throw new UsageError(
    recordings.some(({ name }) => isNamedBy(idle, shownAs(name)))
      ? `${idle} has predictions, so it cannot be dropped. Move its .slp files out of the study first.`
      : `The study has nothing to drop at ${idle}. Give --drop a name that \`sleap-rtc export\` prints.`,
  );
}
