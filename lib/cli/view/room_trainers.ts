/** Shows the versions of sleap-nn in a room, if it has more than one. */

import type { PeerId } from "../../base/id.ts";
import { cleanText } from "../../text/terminal_text.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import { compareVersions } from "../../sleap/runner/sleap_nn_version.ts";
import { hasTrainer, trainerInfoOf } from "../../sleap/runner/trainer_info.ts";

/** Returns a line for each version, newest first, with the workers that have it. */
export function trainerLines(
  workers: readonly WorkerView[],
  nameOf: (peerId: PeerId) => string,
): string[] {
  const online = workers.filter(({ alive }) => alive);
  const versions = new Set(online.flatMap(({ metadata }) => trainerInfoOf(metadata).versions));
  if (versions.size < 2) return [];
  return [...versions].toSorted(compareVersions).toReversed().map((version) => {
    const having = online.filter(({ metadata }) => hasTrainer(metadata, version));
    const names = having.map(({ peer_id }) => nameOf(peer_id));
    return cleanText(`sleap-nn ${version}: ${names.join(", ")}`);
  });
}
