/** A schedule while it is being drawn. */

import { below, pick, type Random } from "../../../../lib/base/random.ts";
import type { Schedule, Step } from "./schedule.ts";

/** Steps that follow each other directly. */
export type Block = readonly Step[];

/** A schedule whose steps are still in blocks, between which others may be put. */
export interface Draft extends Omit<Schedule, "seed" | "steps"> {
  readonly blocks: readonly Block[];
  /** Whether one of its incidents destroys data. */
  readonly isDestructive: boolean;
}

/** Inserts blocks in their order, at random places after the index `from`. */
export function insertBlocks(
  blocks: Block[],
  added: readonly Block[],
  from: number,
  random: Random,
): void {
  let index = from;
  for (const block of added) {
    index += 1 + below(blocks.length - index, random);
    blocks.splice(index, 0, block);
  }
}

/** Returns one of the items, of which there must be some. */
export function choose<T>(items: readonly T[], random: Random): T {
  const item = pick(items, random);
  if (item === undefined) throw new Error("Cannot choose from an empty list");
  return item;
}
