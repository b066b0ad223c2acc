/** Joins the skeletons of one video, because a table has one list of body parts. */

import type { Skeleton, SkeletonLink } from "./stored_skeleton.ts";

/** Returns the first skeleton, followed by the body parts and links that only the others have. */
export function joinSkeletons(skeletons: readonly Skeleton[]): Skeleton {
  const parts = [...new Set(skeletons.flatMap(({ parts }) => parts))];
  const linksOf = (kind: "edges" | "symmetries"): SkeletonLink[] => {
    const links = skeletons.flatMap((skeleton) => {
      const places = placesIn(parts, skeleton);
      return skeleton[kind].map(([from, to]): SkeletonLink => [places[from] ?? 0, places[to] ?? 0]);
    });
    const keyOf = (link: SkeletonLink) => (kind === "edges" ? link : link.toSorted()).join();
    return [...new Map(links.map((link) => [keyOf(link), link])).values()];
  };
  const name = skeletons[0]?.name ?? "";
  return { name, parts, edges: linksOf("edges"), symmetries: linksOf("symmetries") };
}

/** Returns the position in `parts` of each body part of a skeleton. */
export function placesIn(parts: readonly string[], skeleton: Skeleton): number[] {
  return skeleton.parts.map((part) => parts.indexOf(part));
}
