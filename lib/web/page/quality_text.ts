/** Formats what the server and the page both say about quality. Pure. */

import type { PageJob } from "./model.ts";

/** Returns a job's state as every list shows it, such as `done, flagged`. */
export function stateText({ state, isFlagged }: Pick<PageJob, "state" | "isFlagged">): string {
  return isFlagged ? `${state}, flagged` : state;
}

/** Formats the share of frames with all animals. Only a video without any loss shows 100%. */
export function completeText(share: number): string {
  return `${Math.min(100 * share, share < 1 ? 99.9 : 100).toFixed(1)}%`;
}
