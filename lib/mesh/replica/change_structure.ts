/**
 * The second stage of validating a change: its structure, given its ancestors. Automerge accepts
 * far more than a worker needs, and some of that can crash other replicas.
 */

import type { ChangeInfo } from "./change_info.ts";
import type { ChangeLog } from "./change_log.ts";

/** Levels below `workers`: the entry, its metadata, the properties, and a list among those. */
const DEPTH_MAX = 4;
/** The only operations that entries and rows need. Counters, marks and text are rejected. */
const ACTIONS: ReadonlySet<string> = new Set(["set", "del", "makeMap", "makeList"]);

/**
 * Returns the requirement that a change violates, or `undefined` if it is valid. `log` must hold
 * all its ancestors. The result depends only on the change and its ancestors, so every replica
 * agrees.
 */
export function structureError(
  info: ChangeInfo,
  author: string,
  log: ChangeLog,
): string | undefined {
  const { operations, startOp, deps } = info;
  // Without dependencies between authors, an equivocator cannot make honest changes depend on one
  // of its forks.
  if (deps.some((hash) => !log.isBy(hash, author))) {
    return "dependencies on the author's own changes only";
  }
  // Operation counters must continue from the dependencies. A jump to the maximum would leave no
  // numbers for later changes.
  const next = 1 + Math.max(0, ...deps.map((hash) => log.reachOf(hash)));
  if (startOp !== next) return `operations that start at ${next}, not ${startOp}`;
  if (!log.isNext(info)) return "a change that can be applied";
  const depths = new Map<string, number>();
  for (const operation of operations) {
    const { action, object, id } = operation;
    if (!ACTIONS.has(action)) return `a supported operation, not ${action}`;
    const depth = depths.get(object) ?? log.depthOf(object);
    if (depth === undefined) return `an existing object, not ${object}`;
    if (action.startsWith("make")) {
      if (depth >= DEPTH_MAX) return `an entry of at most ${DEPTH_MAX} levels`;
      depths.set(id, depth + 1);
    }
    const foreign = operation.pred.find((replaced) => !isOwn(replaced, author, info, log));
    if (foreign !== undefined) return `that authors replace only their own values, not ${foreign}`;
  }
  return undefined;
}

function isOwn(replaced: string, author: string, info: ChangeInfo, log: ChangeLog): boolean {
  const actor = replaced.split("@")[1] ?? "";
  return actor === info.actor || log.authorOf(actor) === author;
}
