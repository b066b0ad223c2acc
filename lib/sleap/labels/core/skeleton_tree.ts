/**
 * Checks that a skeleton is a tree with one root, as SLEAP requires of a bottom-up model. sleap-nn
 * groups only the body parts that it reaches from one root, and silently never finds the others.
 */

import { someNames } from "../../../text/name_list.ts";

/**
 * Returns words to follow "the skeleton", or `undefined` if it is such a tree.
 *
 * @param edges The positions in `parts` of each edge's source and target.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * const parts = ["nose", "neck", "hip"];
 * equal(treeFault(parts, [[1, 0], [1, 2]]), undefined);
 * equal(treeFault(parts, [[0, 1], [2, 1]]), "has several edges that lead to neck");
 * ```
 */
export function treeFault(
  parts: readonly string[],
  edges: readonly (readonly [source: number, target: number])[],
): string | undefined {
  if (edges.length === 0) return "has no edges";
  const arriving = Map.groupBy(edges, ([, target]) => target);
  const joins = parts.filter((_, at) => (arriving.get(at)?.length ?? 0) > 1);
  if (joins.length > 0) return `has several edges that lead to ${someNames(joins)}`;
  const roots = parts.filter((_, at) => !arriving.has(at));
  if (roots.length > 1) return `has several roots, to which no edge leads: ${someNames(roots)}`;
  const leaving = Map.groupBy(edges, ([source]) => source);
  const reached = new Set([...parts.keys()].filter((at) => !arriving.has(at)));
  // A set also yields the entries that are added while it is read.
  for (const part of reached) for (const [, target] of leaving.get(part) ?? []) reached.add(target);
  const cut = parts.filter((_, at) => !reached.has(at));
  return cut.length === 0 ? undefined : `has a ring of edges among ${someNames(cut)}`;
}
