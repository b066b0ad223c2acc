/** Remembers in which order a study's table has listed its videos, so that the player can follow it. */

import type { PageQuality } from "./job_model.ts";

const KEY = "video-order";

export function rememberOrder(taskIds: readonly string[]): void {
  sessionStorage.setItem(KEY, taskIds.join());
}

/** Returns the task after a video in the last table, or else in its study. Empty after the last one. */
export function nextVideo(
  { taskId, nextTaskId }: Pick<PageQuality, "taskId" | "nextTaskId">,
): string {
  const order = sessionStorage.getItem(KEY)?.split(",") ?? [];
  return order.includes(taskId) ? order[order.indexOf(taskId) + 1] ?? "" : nextTaskId;
}
