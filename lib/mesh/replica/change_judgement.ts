/**
 * Whether a change to the room state is its author's to make. Decides from the change and what came
 * before; whether it fits there is `change_place`'s to say, once that is complete.
 */

import type { SignedChange } from "../../protocol/link/mesh_message.ts";
import { ROW_LENGTH_MAX } from "../../protocol/worker/queue_message.ts";
import type { Author } from "./author.ts";
import { openChange } from "./authenticity.ts";
import type { AuthorDocument } from "./author_document.ts";
import { ADMIN_KEY, ROOT_OBJECT, WORKERS_OBJECT } from "./automerge.ts";
import type { ChangeFacts, Operation } from "./change_facts.ts";
import type { ChangeLog } from "./change_log.ts";
import { isRowKey } from "./row_key.ts";

/** May it be applied? */
export type Judgement =
  | { readonly verdict: "fitting"; readonly facts: ChangeFacts }
  /** It is held, or was compacted away. */
  | { readonly verdict: "known" }
  /** Its author signed another one under the same number: `twin`. */
  | { readonly verdict: "lie"; readonly twin: SignedChange }
  | { readonly verdict: "refused"; readonly reason: string };

/** Judges `change` for the room of `author`, by the history in `log` and the `document` that it is for. */
export function judgeChange(
  change: SignedChange,
  author: Author,
  log: ChangeLog,
  document: AuthorDocument,
): Judgement {
  const refuse = (wanted: string): Judgement => ({
    verdict: "refused",
    reason: `Rejected a change from ${change.author}: the registry requires ${wanted}`,
  });
  if (log.holds(change)) return { verdict: "known" };
  const facts = openChange(change, author);
  if (typeof facts === "string") return refuse(facts);
  if (log.has(facts.hash) || document.supersedes(facts, change.incarnation)) {
    return { verdict: "known" };
  }
  const twin = log.at(facts.actor, facts.seq);
  if (twin !== undefined) return { verdict: "lie", twin };
  const strange = facts.operations.find((operation) =>
    !isOwn(operation, change.author, log, facts)
  );
  if (strange !== undefined) {
    return refuse(`operations on the author's own entry, not on ${strange.key}`);
  }
  return { verdict: "fitting", facts };
}

/** Invariant 2 of `RoomState`: an object is its author's if an actor of the author's made it. */
function isOwn(operation: Operation, author: string, log: ChangeLog, facts: ChangeFacts): boolean {
  if (operation.object === ROOT_OBJECT) {
    return isOwnRow(operation, author) || isTerm(operation);
  }
  if (operation.object === WORKERS_OBJECT) {
    return operation.key === author && operation.action === "makeMap";
  }
  const actor = operation.object.split("@")[1] ?? "";
  return actor === facts.actor || log.authorOf(actor) === author;
}

/** The term in which its author led. */
function isTerm({ action, key, value }: Operation): boolean {
  return key === ADMIN_KEY && action === "set" && Number.isSafeInteger(value);
}

/**
 * Rows are short texts under their author's name. Those of a kind that only later versions know are kept and
 * passed on as all others: without them, nothing that their author writes after them would fit. How many of them count is decided where
 * they are read: a verdict on a change must not depend on the order in which changes came.
 */
function isOwnRow({ action, key, value }: Operation, author: string): boolean {
  if (!isRowKey(key, author)) return false;
  if (action === "del") return true;
  return action === "set" && typeof value === "string" && value.length <= ROW_LENGTH_MAX;
}
