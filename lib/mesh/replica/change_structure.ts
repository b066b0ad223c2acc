/**
 * The second stage of validating a change: its structure, given its ancestors. Automerge trusts a
 * change to be consistent with them. If it is not, Automerge may panic, or merge it differently in
 * each order of arrival.
 */

import { LIST_HEAD, ROOT_OBJECT, WORKERS_OBJECT } from "./automerge.ts";
import type { ChangeInfo, Operation } from "./change_info.ts";
import type { ChangeLog } from "./change_log.ts";

/** Levels below `workers`: the entry, its metadata, the properties, and a list among those. */
const DEPTH_MAX = 4;
/** The only operations that entries and rows need. Increments, marks and text are rejected. */
const ACTIONS: ReadonlySet<string> = new Set(["set", "del", "makeMap", "makeList"]);

/** Finds an operation that causally precedes the one being checked. */
type EarlierOperations = (id: string) => Operation | undefined;

/**
 * Returns the requirement that a change violates, or `undefined` if it is valid. `log` must hold
 * all its ancestors. The result depends only on the change and its ancestors, and never on a
 * concurrent change that happens to have arrived, so every replica agrees.
 */
export function structureError(
  info: ChangeInfo,
  author: string,
  log: ChangeLog,
): string | undefined {
  const { operations, startOp, deps } = info;
  // Without dependencies between authors, an equivocator cannot make honest changes depend on one
  // of its forks.
  if (deps.length === 0 || deps.some((hash) => !log.isBy(hash, author))) {
    return "dependencies on the author's own changes only";
  }
  // Operation counters must continue from the dependencies. A jump to the maximum would leave no
  // numbers for later changes.
  const next = 1 + Math.max(...deps.map((hash) => log.reachOf(hash)));
  if (startOp !== next) return `operations that start at ${next}, not ${startOp}`;
  const ancestors = log.withAncestors(deps);
  if (!log.isNext(info, ancestors)) return "a change that can be applied";
  if (operations.length === 0) return "at least one operation";
  return operationsError(operations, (id) => log.operationIn(ancestors, id)) ?? actorsError(info);
}

function operationsError(
  operations: readonly Operation[],
  inherited: EarlierOperations,
): string | undefined {
  const checked = new Map<string, Operation>();
  const earlier: EarlierOperations = (id) => checked.get(id) ?? inherited(id);
  /** The last item of each list that this change creates. */
  const listEnds = new Map<string, string>();
  for (const operation of operations) {
    const { action, object, id } = operation;
    if (!ACTIONS.has(action)) return `a supported operation, not ${action}`;
    const listEnd = listEnds.get(object);
    const error = listEnd === undefined
      ? mapOperationError(operation, earlier)
      : listOperationError(operation, listEnd);
    if (error !== undefined) return error;
    checked.set(id, operation);
    if (listEnd !== undefined) listEnds.set(object, id);
    if (action === "makeList") listEnds.set(id, LIST_HEAD);
  }
  return undefined;
}

/** Workers replace a list as a whole, so the change that creates it also appends all its items. */
function listOperationError(
  { action, isInsertion, listPosition, pred }: Operation,
  listEnd: string,
): string | undefined {
  const isAppended = action === "set" && isInsertion && listPosition === listEnd;
  return isAppended && pred.length === 0 ? undefined : "list items that are only appended";
}

function mapOperationError(operation: Operation, earlier: EarlierOperations): string | undefined {
  const { action, isInsertion, key, listPosition, object, pred } = operation;
  const isShared = object === ROOT_OBJECT || object === WORKERS_OBJECT;
  if (!isShared && earlier(object)?.action !== "makeMap") {
    return `one of the author's own maps or a new list, not ${object}`;
  }
  if (isInsertion || listPosition !== undefined) return "a key for each value of a map";
  if (action.startsWith("make") && depthOf(object, earlier) >= DEPTH_MAX) {
    return `an entry of at most ${DEPTH_MAX} levels`;
  }
  const foreign = pred.find((id) => {
    const replaced = earlier(id);
    return replaced?.object !== object || replaced.key !== key || replaced.action === "del";
  });
  if (foreign !== undefined) {
    return `that authors replace only their own values of the same key, not ${foreign}`;
  }
  if (new Set(pred).size < pred.length) return "that an operation replaces each value once";
  return action === "del" && pred.length === 0 ? "a value for each deletion" : undefined;
}

function depthOf(object: string, earlier: EarlierOperations): number {
  const parent = earlier(object)?.object;
  return parent === undefined ? 0 : 1 + depthOf(parent, earlier);
}

/** Automerge looks up even the listed actors that no operation uses, and panics if it lacks one. */
function actorsError({ layout, operations }: ChangeInfo): string | undefined {
  if (layout.otherActors.length === 0) return undefined;
  const ids = operations.flatMap(({ object, pred }) => [object, ...pred]);
  const used = new Set(ids.map((id) => id.slice(id.indexOf("@") + 1)));
  return layout.otherActors.every((actor) => used.has(actor)) ? undefined : "no unused actors";
}
