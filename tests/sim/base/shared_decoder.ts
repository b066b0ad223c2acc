/** Decodes a change once for all simulated peers. Each of them still checks and applies it for itself. */

import { decodeChange } from "../../../lib/mesh/replica/automerge.ts";
import type { ChangeFacts } from "../../../lib/mesh/replica/change_facts.ts";

/** Changes that are remembered: those of several seeds. */
const REMEMBERED_MAX = 4_096;

const remembered = new Map<string, ChangeFacts | undefined>();

/** What `decodeChange` gives. */
export function decodeOnce(text: string): ChangeFacts | undefined {
  const facts = remembered.get(text) ?? decodeChange(text);
  if (remembered.size >= REMEMBERED_MAX) remembered.clear();
  remembered.set(text, facts);
  return facts;
}
