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

/** Entries of one file, about whose pictures the same is known. */
interface NameGroup {
  readonly file: number | undefined;
  readonly sample: PictureIdentity;
  /** The entries' positions in the index. */
  readonly byName: Map<string, number[]>;
}

/** Finds entries by their pictures. */
export class PictureIndex<
  Entry extends { readonly picture: PictureIdentity; readonly file?: number },
> {
  readonly #entries: Entry[] = [];
  readonly #byKey = new Map<string, Entry[]>();
  /** Thousands of videos may have one name, so a search skips the groups in which it says nothing. */
  readonly #groups = new Map<string, NameGroup>();

  constructor(entries: Iterable<Entry> = []) {
    for (const entry of entries) this.add(entry);
  }

  add(entry: Entry): void {
    const { file, picture } = entry;
    for (const key of keysOf(picture)) this.#byKey.getOrInsert(key, []).push(entry);
    const kind = [file, picture.isFound, picture.digest === undefined].join();
    const group = this.#groups.getOrInsert(kind, { file, sample: picture, byName: new Map() });
    group.byName.getOrInsert(picture.name, []).push(this.#entries.push(entry) - 1);
  }

  /** @param ownFile The entries of this file do not match by their video's name alone. */
  matches(picture: PictureIdentity, ownFile?: number): PictureMatch<Entry>[] {
    const namesakes = [...this.#groups.values()]
      .filter(({ file, sample }) =>
        (ownFile === undefined || file !== ownFile) && !isComparable(picture, sample)
      )
      .flatMap(({ byName }) => byName.get(picture.name) ?? [])
      .toSorted((one, other) => one - other)
      .flatMap((position) => this.#entries[position] ?? []);
    const keyed = keysOf(picture).flatMap((key) => this.#byKey.get(key) ?? []);
    return [...new Set([...keyed, ...namesakes])].flatMap((entry) => {
      const likeness = likenessOf(picture, entry.picture);
      return likeness === "different" ? [] : { entry, isCertain: likeness === "same" };
    });
  }
}

function keysOf({ places, digest }: PictureIdentity): readonly string[] {
  return digest === undefined ? places : [...places, digest];
}

/** Whether the content of both pictures is known. */
function isComparable(one: PictureIdentity, other: PictureIdentity): boolean {
  return one.isFound && other.isFound || one.digest !== undefined && other.digest !== undefined;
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
  return one.name === other.name && !isComparable(one, other) && mayBeEqual(one.shape, other.shape)
    ? "unknown"
    : "different";
}

function mayBeEqual(one: VideoShape | undefined, other: VideoShape | undefined): boolean {
  return (["frames", "height", "width"] as const).every((key) =>
    one?.[key] === undefined || other?.[key] === undefined || one[key] === other[key]
  );
}
