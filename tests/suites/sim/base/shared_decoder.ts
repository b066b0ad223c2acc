/**
 * Decodes each change once for all simulated peers, which still validate and apply it separately.
 */

import { decodeChange } from "../../../../lib/mesh/replica/automerge.ts";
import type { ChangeInfo } from "../../../../lib/mesh/replica/change_info.ts";

/** Enough for the changes of several seeds. */
const REMEMBERED_MAX = 4_096;

const remembered = new Map<string, ChangeInfo | undefined>();

/** A memoized `decodeChange`. */
export function decodeOnce(text: string): ChangeInfo | undefined {
  const info = remembered.get(text) ?? decodeChange(text);
  if (remembered.size >= REMEMBERED_MAX) remembered.clear();
  remembered.set(text, info);
  return info;
}
