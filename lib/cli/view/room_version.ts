/** Which versions of the program run in a room, where they are not all this one's. Judges none of them. */

import { SOFTWARE_VERSION } from "../../protocol/name/version.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import type { Column } from "./table.ts";

/** The version that a worker says it runs. */
function versionOf({ metadata }: WorkerView): string | undefined {
  const stated = metadata.properties["sleap_rtc_version"];
  return typeof stated === "string" ? stated : undefined;
}

function isOther(version: string | undefined): boolean {
  return version !== undefined && version !== SOFTWARE_VERSION;
}

/** The column of versions; none where no worker says another one than ours. */
export function versionColumn(
  workers: readonly WorkerView[],
  droppedAt: number,
): readonly Column<WorkerView>[] {
  if (!workers.some((worker) => isOther(versionOf(worker)))) return [];
  return [{ head: "VERSION", droppedAt, cell: (worker) => versionOf(worker) ?? "-" }];
}

/**
 * The versions that no row tells, where there is more than one in the room.
 *
 * @param server What the server says; an old one says nothing.
 */
export function versionNote(
  workers: readonly WorkerView[],
  server: string | undefined,
): readonly string[] {
  if (![server, ...workers.map(versionOf)].some(isOther)) return [];
  const atServer = server === undefined ? "" : `, the server is ${server}`;
  return [`Versions differ: this program is ${SOFTWARE_VERSION}${atServer}`];
}
