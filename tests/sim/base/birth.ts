/** Where the first change in an author's document stands, for changes that are made by hand. */

import { GENESIS_HASH } from "../../../lib/mesh/replica/automerge.ts";

/** What it builds on, and the number of its first operation. */
export function atBirth(): { deps: string[]; startOp: number } {
  return { deps: [GENESIS_HASH], startOp: 2 };
}
