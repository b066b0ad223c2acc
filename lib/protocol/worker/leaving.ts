/** Tells the room that a worker is drained or shutting down, so that keepers do not rely on it. */

import { declaredProperties, propertyOf } from "./property.ts";
import type { Properties, WorkerEntry } from "./worker.ts";

/** The status cannot say it: an idle, drained worker is in `maintenance`, as is a pool. */
export const LEAVING_PROPERTIES: Properties = declaredProperties({ leaving: true });

/** Returns whether a worker may soon be gone. */
export function isLeaving({ status, metadata }: Pick<WorkerEntry, "status" | "metadata">): boolean {
  return status === "draining" || propertyOf(metadata, "leaving") === true;
}
