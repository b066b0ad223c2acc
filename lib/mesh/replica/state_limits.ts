/**
 * Limits the memory and time that other workers' changes can cost
 * (docs/dev/mesh.md#limits-of-the-room-state). All limits apply before a change is decoded.
 */

import type { PeerId } from "../../base/id.ts";
import { type ChangeLayout, measureChange } from "./change_layout.ts";

/** Maximum size of a change, and of its keys once they are decoded. Lower: large entries fail. */
export const CHANGE_BYTES_MAX = 32 * 1024;
/** Replacing the largest valid metadata takes up to 3,900 operations, and the usual about 100. */
export const CHANGE_OPERATIONS_MAX = 4_096;
/** Operations decoded or read for one message. Higher: a message can delay heartbeats. */
export const MERGE_OPERATIONS_MAX = 16_384;

/** The totals of one author's stored changes. */
export interface HistorySize {
  readonly changes: number;
  readonly operations: number;
  readonly bytes: number;
}

/** The most that is stored of one author. Every release compacts its history after about 25 changes. */
export const HISTORY_LIMITS: HistorySize = {
  changes: 1_024,
  operations: 32_768,
  bytes: 2 * 1024 * 1024,
};

/** Returns the layout of a change that is safe to decode, or the requirement that it fails. */
export function boundedLayout(chunk: Uint8Array): ChangeLayout | string {
  const layout = measureChange(chunk);
  if (layout === undefined) return "an uncompressed Automerge change";
  if (layout.operations > CHANGE_OPERATIONS_MAX) {
    return `a change of at most ${CHANGE_OPERATIONS_MAX} operations`;
  }
  return layout.keyBytes > CHANGE_BYTES_MAX ? `at most ${CHANGE_BYTES_MAX} bytes of keys` : layout;
}

/** Returns the size of a history with one more change. */
export function withChange(size: HistorySize, { bytes, operations }: ChangeLayout): HistorySize {
  return {
    changes: size.changes + 1,
    operations: size.operations + operations,
    bytes: size.bytes + bytes,
  };
}

/** Returns the limit that a history exceeds, as a requirement. */
export function historyError(size: HistorySize): string | undefined {
  const unit = UNITS.find((unit) => size[unit] > HISTORY_LIMITS[unit]);
  return unit && `a history of at most ${HISTORY_LIMITS[unit]} ${unit}`;
}

/** Whether a history has passed half of a limit, which regular compaction never allows. */
export function isOvergrown(size: HistorySize): boolean {
  return UNITS.some((unit) => size[unit] > HISTORY_LIMITS[unit] / 2);
}

const UNITS = ["changes", "operations", "bytes"] as const;

/** The work left for one message. Changes beyond it are skipped, and anti-entropy fetches them later. */
export class MergeBudget {
  #operations = MERGE_OPERATIONS_MAX;
  readonly #read = new Set<PeerId>();

  get isSpent(): boolean {
    return this.#operations <= 0;
  }

  charge({ operations }: ChangeLayout | HistorySize): void {
    this.#operations -= operations;
  }

  /** Charges for reading a changed document, which happens once per message. */
  chargeReading(author: PeerId, size: HistorySize): void {
    if (!this.#read.has(author)) this.charge(size);
    this.#read.add(author);
  }
}
