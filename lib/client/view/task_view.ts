/** Defines the views of jobs and tasks that every front end displays. */

import type { JobId, PeerId } from "../../base/id.ts";
import type { QueueStatus } from "../../remote/run/queue_status.ts";
import type { StateCounts } from "../../keeper/core/job_summary.ts";
import { areResultsMissing, type NextStep } from "../../keeper/core/next_step.ts";
import type { Task } from "../../keeper/core/task_record.ts";
import type { PhaseProgress } from "../../protocol/job/progress.ts";
import type { PartRole } from "../../protocol/job/run.ts";
import type { TaskState } from "../../protocol/job/task.ts";
import { jobAccess, type JobParty } from "../../protocol/member/job_access.ts";
import { ownerName, personOf } from "../../protocol/member/person.ts";
import { haveOneKey } from "../../protocol/name/identity.ts";
import type { QualityFlagKind } from "../../sleap/quality/video_quality.ts";
import type { JobModel, MissingModels } from "./job_models.ts";

/**
 * The states by which jobs are filtered. `unknown`: no reachable worker knows how the job ended.
 */
export const VIEW_STATES = [
  "queued",
  "running",
  "succeeded",
  "failed",
  "cancelled",
  "unknown",
] as const satisfies readonly (TaskState | "unknown")[];

/** The state of a task or job, as far as this computer can tell. */
export type ViewState = typeof VIEW_STATES[number];

/** One task. Those of other people and of earlier releases lack the optional fields. */
export interface TaskView {
  readonly jobId: JobId;
  /** In a job's `tasks`: the ID under which a worker reports the authoritative run. */
  readonly runId?: JobId;
  readonly state: ViewState;
  /**
   * `away`: it is queued, but no computer that has its inputs is online. `reserved`: it is queued, and
   * its inputs are being sent to its worker. `lost`: it has failed because its machine or trainer died,
   * or its results were not downloaded and no worker has them any more.
   */
  readonly detail?: "away" | "reserved" | "lost" | undefined;
  /** The worker that runs it or ran it. */
  readonly worker: PeerId | undefined;
  /** Its place in the queue, from 1. */
  readonly position: number | undefined;
  /** Whether it belongs to this person. */
  readonly isOurs: boolean;
  /** Set if it is a member's, and this computer has the owner key, which may follow and cancel it. */
  readonly isSupervised?: true;
  /** Set if another computer submitted it. */
  readonly isFromElsewhere?: true;
  /** The person and computer that submitted it, for JSON. Absent if only this computer remembers the job. */
  readonly owner: string | undefined;
  /** The person that it is listed under, and that its GPU time is counted for. */
  readonly person?: string;
  readonly runName: string | undefined;
  /** The name that people see in place of `runName`: a video's path, or a batch's folder. */
  readonly title?: string | undefined;
  /** The name of the model that it predicts with. */
  readonly model?: string | undefined;
  /** When it started or was queued, in ms since 1970. Unknown for other people's running jobs. */
  readonly startedAtMs: number | undefined;
  /** The finished epochs, as far as this computer has followed them. */
  readonly epochs: number | undefined;
  /** How far it is, if it runs and its worker was asked. */
  readonly progress?: PhaseProgress | undefined;
  /** Set if it is a prediction that was stopped, and so lacks frames or exports. */
  readonly isPartial?: true;
  /** Set if it is no prediction, and was ended by `stop`. */
  readonly isStoppedEarly?: true;
  /** Why it waits in the queue. */
  readonly queueStatus: QueueStatus | undefined;
  readonly kind?: string;
  /** What it does, if it is a part of one training or prediction. */
  readonly role?: PartRole;
  /** Its input as the owner named it, or the name of a part. */
  readonly input?: string;
  readonly submittedAtMs?: number;
  /** When its last run ended, once it has finished. */
  readonly endedAtMs?: number;
  /** The workers that can run it or serve its results without the submitting computer. */
  readonly keepers?: readonly PeerId[];
  /** Who acts next on the task, and until when. */
  readonly next?: NextStep;
  readonly isDownloaded?: boolean;
  /** Why this computer could not save its results, until they are downloaded. */
  readonly downloadError?: string;
  /** Why it has failed. */
  readonly failure?: string;
  /** Why the last attempt to start it failed. */
  readonly trouble?: string;
  /** While it is unfinished: why the GPU of its run has failed, or else why its last run was lost. */
  readonly setback?: string;
  /** Set if it needs the submitting computer, because its keeper has evicted the inputs. */
  readonly isEvicted?: true;
  /** The tasks whose results it needs, and that are unfinished or have them only on offline workers. */
  readonly waitsFor?: readonly JobId[];
  /** The quality flags of its predictions, most serious first. Absent if they are not known. */
  readonly flags?: readonly QualityFlagKind[];
}

/** The tasks of a job by state. */
export interface TaskCounts extends StateCounts {
  /** Includes videos that were not submitted. Unknown for other people's jobs. */
  readonly total: number | undefined;
  /** Those of the succeeded tasks whose results are partial. Absent if there are none. */
  readonly partial?: number | undefined;
}

/** One job: the summary of its tasks, and each of them. */
export interface JobView extends TaskView {
  readonly tasks: readonly TaskView[];
  /** Absent if the job is its only task. */
  readonly counts?: TaskCounts;
  /** For a batch whose flags are known, how many of its tasks have any. */
  readonly flaggedTasks?: number;
  /** The models that it trains, as far as this computer knows them. */
  readonly models?: readonly JobModel[];
  /** Set if it has finished without some of its models. */
  readonly missing?: MissingModels | undefined;
}

/** Returns a batch's task counts, such as `3/5 done, 2 failed`. */
export function countsText(
  { total, succeeded, partial = 0, ...counts }: TaskCounts,
  states: readonly (keyof typeof counts)[] = ["running", "queued", "failed", "cancelled"],
): string {
  return [
    ...total === undefined ? [] : [`${succeeded - partial}/${total} done`],
    ...partial === 0 ? [] : [`${partial} partial`],
    ...states.filter((state) => counts[state] > 0).map((state) => `${counts[state]} ${state}`),
  ].join(", ");
}

/** Returns whether a task or job is queued or running. */
export function isActive({ state }: Pick<TaskView, "state">): boolean {
  return state === "queued" || state === "running";
}

/**
 * Shows a task as lost if its results can no longer be downloaded. Its record still says that it has
 * succeeded, so that no keeper repeats it.
 */
export function markMissingResults(view: TaskView, task: Task): TaskView {
  // Only the merge reads a shard's results, and it fails by itself if it lacks them.
  if (view.role === "shard" || !view.next || !areResultsMissing(task, view.next)) return view;
  const failure = "It finished, but no worker has its results any more. " +
    "They were lost or removed, or were downloaded to another computer.";
  return { ...view, state: "failed", detail: "lost", failure };
}

/** Returns the view of a task that is addressed as a job of its own. */
export function taskAsJob(task: TaskView): JobView {
  return { ...task, tasks: [task] };
}

/** Returns a job's ownership from the perspective of `self`. */
export function ownership(
  owner: JobParty,
  self: JobParty,
): Pick<TaskView, "isOurs" | "isSupervised" | "isFromElsewhere" | "owner" | "person"> {
  const access = jobAccess(owner, self);
  return {
    isOurs: access === "full",
    ...(access === "supervise" && { isSupervised: true }),
    ...(!haveOneKey(owner.client_id, self.client_id) && { isFromElsewhere: true }),
    owner: ownerName(owner),
    person: personOf(owner),
  };
}
