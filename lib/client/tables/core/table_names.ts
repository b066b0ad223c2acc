/** Names each recording of a study after its video, such as `day1/cage1`. Its tables get that name. */

import { videoExtensions } from "../../../base/video_type.ts";
import { foreignPathOf, nameOf } from "../../../sleap/runner/foreign_path.ts";
import { spellingKey } from "../../study/core/file_names.ts";

/** The video of one recording. */
export interface NamedVideo {
  /** Its path within the study if it lies there, and otherwise the path that it was tracked at. */
  readonly path: string;
  readonly isInStudy: boolean;
  /** The name that it keeps from an earlier export. */
  readonly earlier?: string | undefined;
  /** A name that it must not get, because another video in the study has it. */
  readonly avoided?: string;
  /** Tells it from the other recordings of the same video. */
  readonly label?: string | undefined;
}

const LABEL_LENGTH_MAX = 32;
const IMAGE = new RegExp(`\\.(${videoExtensions("image")})$|\\d\\.tiff?$`, "i");

/**
 * Returns a different name for each video, also on a disk that ignores case. A recording keeps its name
 * when others are added.
 */
export function nameRecordings(videos: readonly NamedVideo[]): string[] {
  const names: (string | undefined)[] = videos.map(() => undefined);
  const taken = new Set<string>();
  const claim = (at: number, name: string | undefined) => {
    if (names[at] !== undefined || name === undefined || taken.has(spellingKey(name))) return;
    names[at] = name;
    taken.add(spellingKey(name));
  };
  videos.forEach(({ earlier }, at) => claim(at, earlier));
  const byPath = Map.groupBy(videos, ({ path, label }) => `${path} ${label}`);
  const choices = videos.map((video, at) => {
    const own = names[at] === undefined ? namesFor(video) : [];
    // No longer name tells two recordings of one path apart.
    const hasTwin = byPath.get(`${video.path} ${video.label}`)?.length !== 1;
    return own.filter((name) => name !== video.avoided).slice(0, hasTwin ? 1 : undefined);
  });
  // If two new recordings want one name, neither gets it.
  for (let round = 0; choices.some(({ length }) => round < length); round++) {
    const open = [...choices.keys()].filter((at) => names[at] === undefined);
    const wanted = Map.groupBy(open, (at) => spellingKey(choices[at]?.[round] ?? ""));
    for (const [at, ...rivals] of wanted.values()) {
      if (at !== undefined && rivals.length === 0) claim(at, choices[at]?.[round]);
    }
  }
  return choices.map(([usual], at) => {
    for (let number = 1; names[at] === undefined; number++) {
      claim(at, number === 1 ? usual : `${usual} (${number})`);
    }
    return names[at];
  });
}

/** Returns the names that a video may get, the best first. */
export function namesFor({ path, isInStudy, label }: NamedVideo): string[] {
  const all = foreignPathOf(path).parts.filter((part) => part !== "..").map(safeName);
  const file = all.at(-1) ?? "_";
  // A sequence of images is named after its folder.
  const isSequence = IMAGE.test(file) && all.length > 1;
  const stem = isSequence ? [] : [file.replace(/(?<=.)(\.predictions\.slp|\.[^.]+)$/i, "")];
  const parts = [...all.slice(0, -1), ...stem];
  const shortest = isInStudy ? parts.length : Math.min(2, parts.length);
  const tails = Array.from({ length: parts.length - shortest + 1 }, (_, more) => shortest + more);
  const names = tails.map((length) => parts.slice(-length).join("/"));
  names.push(all.slice(isInStudy ? 0 : -2).join("/"));
  return label === undefined ? names : names.map((name) => `${name} (${label})`);
}

/** Returns whether a video at its present path could have been given this name. */
export function fitsPath(name: string, video: NamedVideo): boolean {
  return namesFor(video).some((one) => one === name || one === withoutNumber(name));
}

/** Like {@linkcode fitsPath}, whatever the video's folder is. */
export function fitsFileName(name: string, video: NamedVideo): boolean {
  const own = nameOf(name);
  return namesFor(video).map(nameOf).some((one) => one === own || one === withoutNumber(own));
}

function withoutNumber(name: string): string {
  return name.replace(/ \(\d+\)$/, "");
}

/** A recording's first body part names it. Unlike its model, that stays the same after more training. */
export function labelFor([first]: readonly string[]): string | undefined {
  return first && safeName(first).replace(/[\\/]/g, "_").slice(0, LABEL_LENGTH_MAX);
}

/** Puts 2 before 10. A collator would take longer to create than the rest of an export with nothing to do. */
export function sortedByName<One extends { readonly name: string }>(all: readonly One[]): One[] {
  const padded = (name: string) => name.replace(/\d+/g, (digits) => digits.padStart(20, "0"));
  return all.map((one) => ({ one, key: padded(one.name) }))
    .sort((first, second) => first.key < second.key ? -1 : Number(first.key > second.key))
    .map(({ one }) => one);
}

/** A path from another system may have signs that this one forbids. A leading dot would hide a table. */
function safeName(name: string): string {
  return name.replace(/[\p{Cc}<>:"|?*]|^\./gu, "_");
}
