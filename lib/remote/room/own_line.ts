/** Keeps one `NetworkLine` for each installation, because all the sessions of a batch share it. */

import { NetworkLine } from "../../files/transfer/line.ts";
import type { PeerIdentity } from "../../settings/credentials.ts";

const lines = new WeakMap<PeerIdentity, NetworkLine>();

export function lineOf(identity: PeerIdentity): NetworkLine {
  return lines.getOrInsertComputed(identity, () => new NetworkLine());
}
