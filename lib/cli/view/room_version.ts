/** Shows the sleap-rtc versions in a room, if any differs from this program's. */

import { SOFTWARE_VERSION } from "../../protocol/name/version.ts";
import { propertyOf } from "../../protocol/worker/property.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import type { Column } from "./table.ts";

/** Returns the version that a worker reports. */
function versionOf({ metadata }: WorkerView): string | undefined {
  return propertyOf(metadata, "sleap_rtc_version");
}

function isOther(version: string | undefined): boolean {
  return version !== undefined && version !== SOFTWARE_VERSION;
}

/** Returns the version column, or none if no worker reports a different version. */
export function versionColumn(
  workers: readonly WorkerView[],
  droppedAt: number,
): readonly Column<WorkerView>[] {
  if (!workers.some((worker) => isOther(versionOf(worker)))) return [];
  return [{ head: "VERSION", droppedAt, cell: (worker) => versionOf(worker) ?? "-" }];
}

/**
 * Returns a note with this program's and the server's versions, if any version in the room differs.
 *
 * @param server The server's version. Old servers do not report it.
 */
export function versionNote(
  workers: readonly WorkerView[],
  server: string | undefined,
): readonly string[] {
  if (![server, ...workers.map(versionOf)].some(isOther)) return [];
  const atServer = server === undefined ? "" : `, the server is ${server}`;
  return [`Versions differ: this program is ${SOFTWARE_VERSION}${atServer}`];
}
