/** Decides what becomes of the combined table, once the single tables are in place. */

import { combinedFrom, type CombinedPart } from "../../study/core/combined_parts.ts";
import type { Decision, Inventory } from "../../study/core/inventory.ts";
import {
  COMBINED_NAME,
  type KnownRecording,
  type TablesRecord,
} from "../../study/core/study_records.ts";
import type { ListedRecording } from "./study_listing.ts";

/** Where `time_s` comes from: the video's timestamps, or the frame number and an even rate. */
export type TimeSource = "video" | "assumed";

export type CombinedStep =
  | { readonly type: "none" | "current" }
  /** The file at its path was edited, or cannot be read. */
  | { readonly type: "blocked" }
  /** The study has a problem. The old file stays, because it may be the last place that has some poses. */
  | { readonly type: "leave" }
  /** A file with the digest `unrecorded` is there. It is ours only if the new one has the same bytes. */
  | {
    readonly type: "write";
    readonly parts: readonly CombinedPart[];
    readonly basis: string;
    readonly unrecorded: string | undefined;
  };

/** A combined table that the user has deleted is no longer wanted. */
export function* withCombinedWish(
  inventory: Inventory,
  record: TablesRecord,
  { home, isAsked }: { readonly home: string; readonly isAsked: boolean },
): Decision<TablesRecord> {
  let { combined, vanished_combined: vanished } = record;
  if (combined?.sha256.length || vanished) {
    const found = yield* inventory.fact("sha256", inventory.paths.join(home, COMBINED_NAME));
    if (found.state === "absent" && combined) {
      vanished = combined.sha256;
      combined = undefined;
    }
    if (found.state === "present" && vanished?.includes(found.value)) {
      combined = { sha256: vanished, basis: "" };
    }
  }
  if (isAsked) combined ??= { sha256: [], basis: "" };
  return { ...record, combined, vanished_combined: combined ? undefined : vanished };
}

export function timeSourceOf({ clock, facts }: KnownRecording): TimeSource | null {
  if (clock) return "video";
  return facts?.fps ? "assumed" : null;
}

interface CombinedInput {
  readonly home: string;
  readonly record: TablesRecord;
  readonly recordings: readonly ListedRecording[];
  readonly hasOpenQuestions: boolean;
  digestOf(text: string): string;
}

export function* planCombined(
  inventory: Inventory,
  { home, record, recordings, hasOpenQuestions, digestOf }: CombinedInput,
): Decision<CombinedStep> {
  const known = record.combined;
  if (known === undefined) return { type: "none" };
  const found = yield* inventory.fact("sha256", inventory.paths.join(home, COMBINED_NAME));
  if (found.state === "unknown") return { type: "blocked" };
  const sha256 = found.state === "present" ? found.value : undefined;
  const isOwn = sha256 !== undefined && known.sha256.includes(sha256);
  if (sha256 !== undefined && !isOwn && known.sha256.length > 0) return { type: "blocked" };
  if (hasOpenQuestions || recordings.some(({ problem }) => problem !== undefined)) {
    return { type: isOwn ? "leave" : "none" };
  }
  const { parts, basis } = combinedFrom(record, recordings.map(({ name }) => name), digestOf);
  if (isOwn && known.sha256.length === 1 && known.basis === basis) return { type: "current" };
  return { type: "write", parts, basis, unrecorded: isOwn ? undefined : sha256 };
}
