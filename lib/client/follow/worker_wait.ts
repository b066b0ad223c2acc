/**
 * Waits for something that needs a task's worker, for as long as `follow` would wait for that worker.
 * A `TaskFollower` decides when to give up. Its attempts only keep a link open, and download nothing.
 */

import { Failure, UnknownRun } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { RunSource } from "../../keeper/core/run_sources.ts";
import { hasRunEnded, newestRun, runKey } from "../../keeper/core/task_record.ts";
import { systemClock } from "../../os/clock.ts";
import { parseJobOptions } from "../../planning/job_description.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import type { JobContext } from "../connection/job_context.ts";
import { type FollowerInput, type FollowRules, TaskFollower } from "./core/task_follower.ts";
import { followedRoom } from "./followed_room.ts";

const RULES: FollowRules = {
  isFetchOnly: false,
  reattachMs: parseJobOptions({}).reattach * SECOND_MS,
  waitsForWorkers: false,
};

/**
 * Resolves once `isDone` holds.
 *
 * @throws {Failure} The error with which `follow` would end before that.
 */
export async function waitLikeFollower(
  id: JobId,
  isDone: () => boolean,
  { keeper, options: { log } }: JobContext,
  signal: AbortSignal,
): Promise<void> {
  const follower = new TaskFollower<never>(id, followedRoom(keeper), RULES);
  let attempt: { readonly left: AbortController; readonly ended: Promise<void> } | undefined;
  let isAnnounced = false;

  function step(input: FollowerInput<never>): void {
    const now = { at: systemClock.now(), wallMs: systemClock.wallMs() };
    for (const effect of follower.step(input, now)) {
      if (effect.type === "missed") keeper.missed(effect.worker, effect.startedAt);
      else if (effect.type === "leave") attempt?.left.abort(effect.reason);
      else if (effect.type === "attach") {
        const left = new AbortController();
        const ended = holdLink(effect.source, left.signal).catch((cause: unknown) => {
          const error = left.signal.aborted ? left.signal.reason : cause;
          step({ type: "failed", error, isRefused: false, last: undefined, hasModel: false });
        });
        attempt = { left, ended };
      }
    }
  }

  async function holdLink({ run, worker }: RunSource, left: AbortSignal): Promise<never> {
    // A pool knows a run only once that has ended, so a link to it proves nothing.
    if (worker !== run.worker) throw new UnknownRun(`${workerName(worker)} does not run ${id}`);
    const isOpen = () =>
      keeper.scheduler.get(id)?.record.runs
        .some((one) => runKey(one) === runKey(run) && !hasRunEnded(one));
    await keeper.sessions.withLink(worker, left, async (link) => {
      step({ type: "link_up" });
      step({ type: "run_started" });
      while (link.isOpen && isOpen()) await keeper.next(left);
    });
    throw new Failure("worker_lost", `${workerName(worker)} no longer reports on ${id}`);
  }

  function announceWait(): void {
    const task = keeper.scheduler.get(id);
    const run = task && newestRun(task.record);
    if (isAnnounced || run === undefined || run.end !== undefined) return;
    if (keeper.scheduler.presence.isAlive(run.worker)) return;
    isAnnounced = true;
    const message = `Waiting for ${workerName(run.worker)}, which is not responding`;
    log.write("warning", message, { event: "command_waiting" });
  }

  try {
    for (; !isDone(); await keeper.next(signal)) {
      step({ type: follower.state.name === "waiting" ? "due" : "tick" });
      if (follower.state.name === "ended") throw follower.state.outcome.error;
      announceWait();
    }
  } finally {
    attempt?.left.abort(new Error("The wait has ended"));
    await attempt?.ended;
  }
}
