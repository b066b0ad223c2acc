/** Names each recording of a study after its video, such as `day1/cage1`. Its tables get that name. */

import { videoExtensions } from "../../../base/video_type.ts";
import { foreignPathOf } from "../../../sleap/runner/foreign_path.ts";

/** The video of one recording. */
export interface NamedVideo {
  /** Its path within the study if it lies there, and otherwise the path that it was tracked at. */
  readonly path: string;
  readonly isInStudy: boolean;
  /** The name that an earlier export gave it. */
  readonly earlier: string | undefined;
}

const IMAGE = new RegExp(`\\.(${videoExtensions("image")})$|\\d\\.tiff?$`, "i");

/**
 * Returns a different name for each video, also on a disk that ignores case. A recording keeps its name
 * when others are added, or its video is archived.
 */
export function nameRecordings(videos: readonly NamedVideo[]): string[] {
  const choices = videos.map(choicesFor);
  const names: (string | undefined)[] = videos.map(() => undefined);
  const taken = new Set<string>();
  const claim = (at: number, name: string | undefined) => {
    if (names[at] !== undefined || name === undefined || taken.has(keyOf(name))) return;
    names[at] = name;
    taken.add(keyOf(name));
  };
  videos.forEach(({ earlier, isInStudy }, at) => {
    const fits = choices[at]?.includes(earlier?.replace(/ \(\d+\)$/, "") ?? "");
    if (fits || !isInStudy) claim(at, earlier);
  });
  // If two new recordings want one name, neither gets it.
  for (let round = 0; choices.some(({ length }) => round < length); round++) {
    const open = [...choices.keys()].filter((at) => names[at] === undefined);
    const wanted = Map.groupBy(open, (at) => keyOf(choices[at]?.[round] ?? ""));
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
function choicesFor({ path, isInStudy }: NamedVideo): string[] {
  const all = foreignPathOf(path).parts.filter((part) => part !== "..").map(safeName);
  const file = all.at(-1) ?? "_";
  // A sequence of images is named after its folder.
  const isSequence = IMAGE.test(file) && all.length > 1;
  const stem = isSequence ? [] : [file.replace(/(?<=.)(\.predictions\.slp|\.[^.]+)$/i, "")];
  const parts = [...all.slice(0, -1), ...stem];
  const shortest = isInStudy ? parts.length : Math.min(2, parts.length);
  const tails = Array.from({ length: parts.length - shortest + 1 }, (_, more) => shortest + more);
  const names = tails.map((length) => parts.slice(-length).join("/"));
  return [...names, all.slice(isInStudy ? 0 : -2).join("/")];
}

/** A path from another system may have signs that this one forbids. A leading dot would hide a table. */
function safeName(name: string): string {
  return name.replace(/[\p{Cc}<>:"|?*]|^\./gu, "_");
}

function keyOf(name: string): string {
  return name.normalize().toLowerCase();
}
