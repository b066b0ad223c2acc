/** Provides the position of the first change in an author's document, for forged changes. */

import { GENESIS_HASH } from "../../../../lib/mesh/replica/automerge.ts";

/** Returns the dependencies and the first operation number of a first change. */
export function atBirth(): { deps: string[]; startOp: number } {
  return { deps: [GENESIS_HASH], startOp: 2 };
}
