/** Decides whether frames of different labels files show the same picture. */

import type { VideoShape } from "../../../../protocol/job/video_source.ts";

/** What is known about a frame's picture. Every key includes the frame's number. */
export interface PictureIdentity {
  /** Its video and that video's sources: each by content, or by path if it is not on this computer. */
  readonly places: readonly string[];
  /** The file name of the original video. */
  readonly name: string;
  readonly shape: VideoShape | undefined;
  /** Whether the original video is on this computer. */
  readonly isFound: boolean;
  /** The digest of an embedded image. */
  readonly digest: string | undefined;
}

/** An entry that shows the same picture, or may do so if the videos cannot be compared. */
export interface PictureMatch<Entry> {
  readonly entry: Entry;
  readonly isCertain: boolean;
}

/** Finds entries by their pictures. */
export class PictureIndex<Entry extends { readonly picture: PictureIdentity }> {
  readonly #byKey = new Map<string, Entry[]>();

  constructor(entries: Iterable<Entry> = []) {
    for (const entry of entries) this.add(entry);
  }

  add(entry: Entry): void {
    for (const key of keysOf(entry.picture)) {
      const known = this.#byKey.get(key);
      if (known === undefined) this.#byKey.set(key, [entry]);
      else known.push(entry);
    }
  }

  matches(picture: PictureIdentity): PictureMatch<Entry>[] {
    const near = new Set(keysOf(picture).flatMap((key) => this.#byKey.get(key) ?? []));
    return [...near].flatMap((entry) => {
      const likeness = likenessOf(picture, entry.picture);
      return likeness === "different" ? [] : { entry, isCertain: likeness === "same" };
    });
  }
}

function keysOf({ places, name, digest }: PictureIdentity): string[] {
  return [...places, name, ...digest === undefined ? [] : [digest]];
}

function likenessOf(
  one: PictureIdentity,
  other: PictureIdentity,
): "same" | "unknown" | "different" {
  const sharesPlace = one.places.some((place) => other.places.includes(place));
  if (one.digest !== undefined && other.digest !== undefined) {
    // Two exports may have encoded one picture differently, or their source was replaced in between.
    return one.digest === other.digest ? "same" : sharesPlace ? "unknown" : "different";
  }
  if (sharesPlace) return "same";
  const isComparable = one.isFound && other.isFound;
  return one.name === other.name && !isComparable && mayBeEqual(one.shape, other.shape)
    ? "unknown"
    : "different";
}

function mayBeEqual(one: VideoShape | undefined, other: VideoShape | undefined): boolean {
  return (["frames", "height", "width"] as const).every((key) =>
    one?.[key] === undefined || other?.[key] === undefined || one[key] === other[key]
  );
}
