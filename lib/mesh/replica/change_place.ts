/**
 * Whether a change fits into its author's document where it stands: behind what it builds on. Automerge
 * takes far more from one who signs than a worker needs, and some of it costs the others their processes.
 * Knows what came before; nothing of who may sign.
 */

import type { ChangeFacts } from "./change_facts.ts";
import type { ChangeLog } from "./change_log.ts";

/** Levels below `workers`: the entry, its metadata, the properties there, and a list among them. */
const DEPTH_MAX = 4;
/** What entries and rows are made of. Nobody counts, marks or edits text here. */
const ACTIONS: ReadonlySet<string> = new Set(["set", "del", "makeMap", "makeList"]);

/**
 * Why a change by `author`, all of whose ancestors `log` holds, does not belong there; `undefined` where
 * it does. Decides by the change and its ancestors alone, so that every replica says the same.
 */
export function misplacementOf(
  facts: ChangeFacts,
  author: string,
  log: ChangeLog,
): string | undefined {
  const { operations, startOp, deps } = facts;
  // Nobody can be made to build on what a liar told it alone.
  if (deps.some((hash) => !log.isBy(hash, author))) {
    return "dependencies on the author's own changes only";
  }
  // A worker numbers its operations on from all that it knows. A leap to the end of all numbers would
  // leave none for those who write after it.
  const next = 1 + Math.max(0, ...deps.map((hash) => log.reachOf(hash)));
  if (startOp !== next) return `operations that start at ${next}, not ${startOp}`;
  if (!log.isNext(facts)) return "a change that can be applied";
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
    const foreign = operation.pred.find((replaced) => !isOwn(replaced, author, facts, log));
    if (foreign !== undefined) return `that authors replace only their own values, not ${foreign}`;
  }
  return undefined;
}

function isOwn(replaced: string, author: string, facts: ChangeFacts, log: ChangeLog): boolean {
  const actor = replaced.split("@")[1] ?? "";
  return actor === facts.actor || log.authorOf(actor) === author;
}
