/** Keeps one `Line` for each installation, because all the sessions of a batch share it. */

import { Line } from "../../files/transfer/line.ts";
import type { PeerIdentity } from "../../settings/credentials.ts";

const lines = new WeakMap<PeerIdentity, Line>();

export function lineOf(identity: PeerIdentity): Line {
  const line = lines.get(identity) ?? new Line();
  lines.set(identity, line);
  return line;
}
