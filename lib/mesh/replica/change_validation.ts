/**
 * The first stage of validating a change: its size, its signature, duplicates, equivocation, and
 * whether it writes only under its author's keys. `change_structure.ts` runs the second stage once
 * its dependencies have arrived.
 */

import type { SignedChange } from "../../protocol/link/mesh_message.ts";
import { ROW_LENGTH_MAX } from "../../protocol/worker/queue_message.ts";
import type { Author } from "./author.ts";
import { verifyChange } from "./authenticity.ts";
import type { AuthorDocument } from "./author_document.ts";
import { ADMIN_KEY, ROOT_OBJECT, WORKERS_OBJECT } from "./automerge.ts";
import type { ChangeInfo, Operation } from "./change_info.ts";
import type { ChangeLog } from "./change_log.ts";
import { isRowKey } from "./row_key.ts";
import { historyError, type MergeBudget, withChange } from "./state_limits.ts";

/** The outcome of the first stage. */
export type ChangeValidation =
  | { readonly verdict: "fitting"; readonly info: ChangeInfo }
  /** Already stored, or compacted away. */
  | { readonly verdict: "known" }
  /** Equivocation: the author also signed `twin`, with the same actor and sequence number. */
  | { readonly verdict: "lie"; readonly twin: SignedChange }
  | { readonly verdict: "refused"; readonly requirement: string };

/** The state that a change is validated against. */
export interface ValidationContext {
  /** The replica's owner. */
  readonly reader: Author;
  readonly log: ChangeLog;
  /** The document of the change's author. */
  readonly document: AuthorDocument;
  readonly budget: MergeBudget;
}

/** Validates `change`, and charges the budget if that takes decoding it. */
export function validateChange(
  change: SignedChange,
  { reader, log, document, budget }: ValidationContext,
): ChangeValidation {
  const refuse = (requirement: string): ChangeValidation => ({ verdict: "refused", requirement });
  if (log.holds(change)) return { verdict: "known" };
  const info = verifyChange(change, reader, (layout) => {
    // A snapshot replaces the history, so an author can always recover from reaching the limit.
    const isContinued = (layout.generation ?? 0) <= document.generation;
    const excess = isContinued ? historyError(withChange(document.size, layout)) : undefined;
    if (excess === undefined) budget.charge(layout);
    return excess;
  });
  if (typeof info === "string") return refuse(info);
  if (log.has(info.hash) || document.supersedes(info, change.incarnation)) {
    return { verdict: "known" };
  }
  const twin = log.at(info.actor, info.seq);
  if (twin !== undefined) return { verdict: "lie", twin };
  const foreign = info.operations.find((operation) => !isOwn(operation, change.author));
  if (foreign !== undefined) {
    return refuse(`operations on the author's own entry, not on ${foreign.key}`);
  }
  return { verdict: "fitting", info };
}

/** Invariant 2 of `RoomState`, for the shared maps. The second stage checks who created any other. */
function isOwn(operation: Operation, author: string): boolean {
  if (operation.object === ROOT_OBJECT) {
    return isOwnRow(operation, author) || isTerm(operation);
  }
  if (operation.object === WORKERS_OBJECT) {
    return operation.key === author && operation.action === "makeMap";
  }
  return true;
}

/** Whether the operation sets `admin_term`. */
function isTerm({ action, key, value }: Operation): boolean {
  return key === ADMIN_KEY && action === "set" && Number.isSafeInteger(value);
}

/**
 * Rows are short strings under their author's name. Rows of kinds from later versions are stored
 * and forwarded too, or the author's later changes would lack a dependency. The number of rows
 * is not limited here, because a change's validity must not depend on arrival order.
 */
function isOwnRow({ action, key, value }: Operation, author: string): boolean {
  if (!isRowKey(key, author)) return false;
  if (action === "del") return true;
  return action === "set" && typeof value === "string" && value.length <= ROW_LENGTH_MAX;
}
