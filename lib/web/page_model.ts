/** Turns a snapshot of the room into what the page shows. Pure. */

import { queuedRequests } from "../client/view/active_runs.ts";
import { roomGpus } from "../client/view/room_gpus.ts";
import { isJobId } from "../base/id.ts";
import { SECOND_MS } from "../base/time.ts";
import { groupedSentences } from "../remote/run/message_groups.ts";
import type { QueueStatus } from "../remote/run/queue_status.ts";
import { weekStarts } from "../remote/record/week.ts";
import { freeTimeText } from "../remote/room/free_time_text.ts";
import type { MonitoredRoom } from "../remote/monitor/room_monitor.ts";
import { usageByPerson } from "../mesh/ledger/usage.ts";
import { personOf } from "../protocol/member/person.ts";
import { namesAmong } from "../protocol/name/peer_name.ts";
import { cleanText } from "../text/terminal_text.ts";
import { jobsOf } from "../protocol/worker/slots.ts";
import type { PageModel, PageRequest, PageUsage } from "./page/model.ts";
import { pageEventsOf } from "./page_events.ts";
import { pageJobsOf } from "./page_jobs.ts";
import { pageLinksOf, pageWorkersOf } from "./page_workers.ts";
import { runTitle, type ShownJob, type ShownRoom } from "./shown_job.ts";

/**
 * A list older than this is flagged as out of date. Lower: a mere election triggers the warning.
 */
const OUT_OF_DATE_MS = 6 * SECOND_MS;
/** Reasons shown for one job in the queue. */
const REASONS_MAX = 4;

/** The page for `room` and its `jobs` at `nowMs`, in milliseconds since 1970. */
export function pageModelOf(
  room: ShownRoom,
  jobs: readonly ShownJob[] | undefined,
  nowMs: number,
): PageModel {
  const nameOf = namesAmong(room.list.workers);
  const gpus = roomGpus(room.list, nowMs);
  return {
    room: cleanText(room.name),
    warning: warningOf(room),
    workers: pageWorkersOf(room, gpus.rows, nameOf, nowMs),
    gpus: { free: gpus.free.length, total: gpus.total },
    isServerDown: room.isServerDown,
    links: pageLinksOf(room),
    isLoadingJobs: jobs === undefined,
    jobs: pageJobsOf(jobs ?? [], room, nameOf, nowMs),
    queue: queueOf(room, nowMs),
    events: pageEventsOf(room, nameOf),
    usage: usageOf(room, nowMs),
  };
}

function warningOf({ list, listAgeMs }: MonitoredRoom): string {
  if (listAgeMs > OUT_OF_DATE_MS) {
    return "Cannot reach the server or any worker. This is the last known state.";
  }
  return list.stale && list.workers.length > 0
    ? "The reachable workers are disconnected from most of the room. Running jobs continue."
    : "";
}

function queueOf(room: ShownRoom, nowMs: number): PageRequest[] {
  return queuedRequests(room.list).map((request) => ({
    id: request.jobId,
    name: cleanText(runTitle(request.jobId, undefined, room)),
    owner: cleanText(personOf(request.party)),
    sinceMs: request.startedAtMs,
    place: request.position ?? null,
    reasons: request.detail === "away"
      ? ["The computer that submitted this job is offline. The job keeps its place."]
      : waitReasonSentences(request.queueStatus, room, nowMs),
  }));
}

/** Returns why a queued job does not run yet. */
export function waitReasonSentences(
  { turnAt, waitReasons }: QueueStatus,
  room: ShownRoom,
  nowMs: number,
): string[] {
  if (turnAt !== undefined) return ["This job is about to start"];
  const fitFirst = waitReasons.toSorted((one, other) =>
    Number(one.kind === "unfit") - Number(other.kind === "unfit")
  );
  const reasons = fitFirst.map(({ worker, reason, freeAtMs }) => ({
    worker,
    // The rest of the page calls jobs by their names, not their IDs.
    text: reason.replace(/\S+/g, (word) => isJobId(word) ? runTitle(word, worker, room) : word) +
      freeTimeText(freeAtMs, nowMs),
  }));
  const all = groupedSentences(reasons, room.list.workers.map(({ peer_id }) => peer_id));
  const rest = all.length > REASONS_MAX ? [`and ${all.length - REASONS_MAX} more`] : [];
  return [...all.slice(0, REASONS_MAX).map(cleanText), ...rest];
}

function usageOf({ list, runs }: MonitoredRoom, nowMs: number): PageUsage[] {
  const running = new Set(
    list.workers.filter(({ alive }) => alive).flatMap((worker) =>
      jobsOf(worker).map(({ job_id }) => `${job_id} ${worker.peer_id}`)
    ),
  );
  // The ledger counts a running job only every few minutes.
  const counted = runs.map((run) =>
    run.state === "running" && !run.is_on_cpu &&
      running.has(`${run.batch?.last_job_id ?? run.job_id} ${run.worker}`)
      ? { ...run, duration_ms: run.duration_ms + Math.max(0, nowMs - run.written_at_ms) }
      : run
  );
  return usageByPerson(counted, weekStarts(nowMs, 1), nowMs).map(({ person, gpuMs: [ms = 0] }) => ({
    person: cleanText(person),
    gpuMs: Math.round(ms / SECOND_MS) * SECOND_MS,
  }));
}
