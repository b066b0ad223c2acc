/** Decides what becomes of the combined table, once the single tables are in place. */

import type { ReadResult } from "../../../base/read_result.ts";
import { combinedFrom, type CombinedPart } from "../../study/core/combined_parts.ts";
import type { StudyLedger } from "../../study/core/ledger.ts";

export type CombinedStep =
  | { readonly type: "none" | "current" }
  /** The file at its path was edited, or cannot be read. */
  | { readonly type: "blocked" }
  /** The study has a problem. The old file stays, because it may be the last place that has some poses. */
  | { readonly type: "leave" }
  /** The study has a problem, and no such file yet. */
  | { readonly type: "postpone" }
  /** A file with the digest `unrecorded` is there. It is ours only if the new one has the same bytes. */
  | {
    readonly type: "write";
    readonly parts: readonly CombinedPart[];
    readonly awaited: readonly string[];
    readonly basis: string;
    readonly unrecorded: string | undefined;
  };

/**
 * A combined table that the user has deleted is no longer wanted.
 *
 * @param found The digest of the file at its path.
 */
export function withCombinedWish(
  ledger: StudyLedger,
  found: ReadResult<string>,
  isAsked: boolean,
): StudyLedger {
  let { combined, vanished_combined: vanished } = ledger;
  if (found.state === "absent" && combined?.sha256.length) {
    vanished = combined.sha256;
    combined = undefined;
  }
  if (found.state === "present" && vanished?.includes(found.value)) {
    combined = { sha256: vanished, basis: "" };
  }
  if (isAsked) combined ??= { sha256: [], basis: "" };
  return { ...ledger, combined, vanished_combined: combined ? undefined : vanished };
}

/**
 * @param names The recordings that have tables. Absent if the study has a problem.
 * @param awaited Those whose predictions are still to come, which is no problem.
 */
export function planCombined(
  ledger: StudyLedger,
  found: ReadResult<string>,
  { names, awaited, digestOf }: {
    readonly names: readonly string[] | undefined;
    readonly awaited: readonly string[];
    digestOf(text: string): string;
  },
): CombinedStep {
  const known = ledger.combined;
  if (known === undefined) return { type: "none" };
  if (found.state === "unknown") return { type: "blocked" };
  const sha256 = found.state === "present" ? found.value : undefined;
  const isOwn = sha256 !== undefined && known.sha256.includes(sha256);
  if (sha256 !== undefined && !isOwn && known.sha256.length > 0) return { type: "blocked" };
  if (names === undefined) return { type: isOwn ? "leave" : "postpone" };
  const { parts, basis: arrived } = combinedFrom(ledger, names, digestOf);
  const basis = awaited.length === 0 ? arrived : digestOf(JSON.stringify([arrived, awaited]));
  if (isOwn && known.sha256.length === 1 && known.basis === basis) return { type: "current" };
  return { type: "write", parts, awaited, basis, unrecorded: isOwn ? undefined : sha256 };
}
