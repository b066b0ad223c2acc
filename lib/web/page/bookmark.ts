/** Converts between the player's position and the query of its address. The fragment is the token's. Pure. */

import type { PagePredictions } from "./job_model.ts";

/** What a reload or a copied address restores. */
export interface Bookmark {
  readonly frame: number;
  /** The key of the last visited place. */
  readonly place: string | undefined;
}

type Extent = Pick<PagePredictions, "first" | "frames">;

/** An address without a valid frame opens at the first predicted frame. */
export function readBookmark(address: string, { first, frames }: Extent): Bookmark {
  const query = new URL(address).searchParams;
  const frame = query.get("frame") ?? "";
  return {
    frame: /^\d+$/.test(frame) ? Math.min(Number(frame), frames - 1) : first,
    place: query.get("place") ?? undefined,
  };
}

/** Returns the address with a bookmark. That of an untouched player stays as it is. */
export function withBookmark(
  address: string,
  { frame, place }: Bookmark,
  { first }: Extent,
): string {
  const url = new URL(address);
  const query = url.searchParams;
  if (frame !== first || query.has("frame")) query.set("frame", String(frame));
  if (place === undefined) query.delete("place");
  else query.set("place", place);
  return url.href;
}
