/**
 * Builds job views without task records, as for other people's jobs and those of earlier releases.
 */

import { fail } from "node:assert/strict";
import { jobViews } from "../../../lib/client/view/job_view.ts";
import type { JobView, TaskView } from "../../../lib/client/view/task_view.ts";
import type { JobParty } from "../../../lib/protocol/member/job_access.ts";
import type { WorkerList } from "../../../lib/protocol/worker/query.ts";

export function untaskedViews(
  list: WorkerList,
  self: JobParty,
  followed: readonly TaskView[] = [],
): JobView[] {
  const none = { tasks: [], submissions: [], partialResults: () => undefined };
  return jobViews({
    list,
    self,
    followed,
    runId: (id) => id,
    nextStep: () => fail("It has no task"),
    ...none,
  });
}
