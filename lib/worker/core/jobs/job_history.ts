/**
 * Answers requests about an existing job from its record on disk: replays its events, sends its
 * results, or refuses.
 */

import type { JobId, PeerId } from "../../../base/id.ts";
import type { JobOwnership, RecordedJob, VerdictEvent } from "../../../files/core/job_record.ts";
import { NOT_STARTED } from "../../../protocol/compat/sentences.ts";
import type { Manifest } from "../../../protocol/job/manifest.ts";
import { refusalMessage, type Refused } from "../slot/refusal.ts";
import type { RefusalSource } from "../slot/slot_input.ts";
import type { ClientTable } from "./client_table.ts";
import type { JobOutbox } from "./job_effect.ts";
import { type JobGrant, UNKNOWN_JOB } from "./job_permission.ts";
import type { JobLocation, JobLookup, PendingFetch, PendingLookup } from "./pending_request.ts";

/** Maximum length of a refusal's reason. */
const REASON_LENGTH_MAX = 1_000;

const ENDED: Readonly<Record<VerdictEvent["type"], string>> = {
  job_done: "has already finished",
  job_failed: "has already failed",
  job_cancelled: "was already cancelled",
  job_lost: "was lost",
};

type Found = { readonly verdict: VerdictEvent | undefined; readonly grant: JobGrant };
type Permit = (client: PeerId, request: JobLookup, job: JobOwnership) => JobGrant | Refused;
type Lookup<Type extends JobLookup["type"]> = Extract<JobLookup, { type: Type }>;

export class JobHistory {
  readonly #emit: JobOutbox;
  readonly #clients: ClientTable;
  readonly #permit: Permit;
  /** Why new jobs are refused. A job's leftover processes are keyed by its ID. */
  readonly #leftovers = new Map<RefusalSource, string>();
  #isStopping = false;

  constructor(emit: JobOutbox, clients: ClientTable, permit: Permit) {
    this.#permit = permit;
    this.#emit = emit;
    this.#clients = clients;
  }

  /** Records a reason to refuse new jobs, or clears it if `reason` is undefined. */
  noteLeftover(by: RefusalSource, reason: string | undefined): void {
    if (reason === undefined) this.#leftovers.delete(by);
    else this.#leftovers.set(by, reason);
  }

  /** Refuses further downloads, which would delay the shutdown. */
  stop(): void {
    this.#isStopping = true;
  }

  /** Answers a request once the job's record has been read. */
  answer(asked: PendingLookup, record: RecordedJob): void {
    const { client, linkId, request } = asked;
    if (this.#clients.linkOf(client) !== linkId) return;
    const found = this.#authorize(asked, record);
    switch (request.type) {
      case "job_follow":
        return this.#follow(asked, request, found);
      case "job_fetch":
        return this.#fetch(asked, found);
      case "job_peek": {
        if ("code" in found) return this.#clients.send(client, refusalMessage(request, found));
        const results = found.verdict?.type === "job_done" ? found.verdict.results : undefined;
        return this.#emit({ type: "peek", linkId, request, results });
      }
      case "job_stop_model": {
        const isRunning = !("code" in found) && found.verdict === undefined &&
          asked.location.sequence !== undefined;
        if (isRunning) return this.#emit({ type: "stop_model", linkId, request });
        const refused = this.#whyNotEnded(asked, found);
        return this.#clients.send(client, refusalMessage(request, refused));
      }
      case "job_cancel":
      case "job_stop":
        return this.#clients.send(
          client,
          refusalMessage(request, this.#whyNotEnded(asked, found)),
        );
    }
    request satisfies never;
  }

  /** Sends the files of a failed or lost job, which may still include a usable model. */
  answerWith(asked: PendingFetch, verdict: VerdictEvent["type"], results: Manifest): void {
    if (this.#clients.linkOf(asked.client) !== asked.linkId) return;
    if (results.files.length > 0) return this.#send(asked, results);
    this.#withhold(asked, `The job ${ENDED[verdict]}, and its trainer wrote no files`);
  }

  /** Returns the job if it exists and the client may make this request. */
  #authorize({ client, request }: PendingLookup, record: RecordedJob): Found | Refused {
    if (record.state === "absent") return UNKNOWN_JOB;
    const { job_id } = request;
    if (record.owner !== undefined) {
      const grant = this.#permit(client, request, record);
      if (typeof grant !== "string") return grant;
      if (record.state === "found") return { verdict: record.verdict, grant };
    }
    if (record.state === "removed") {
      const reason = `The results of ${job_id} are gone: ${record.why}. Submit the job again.`;
      return { code: "unknown_job", reason };
    }
    const reason = this.#leftovers.get(job_id) ?? `The worker cannot read the job: ${record.why}`;
    return { code: "unsuitable", reason: reason.slice(0, REASON_LENGTH_MAX) };
  }

  /** Starts a replay: from the beginning, if the client is ahead of the event log. */
  #follow(
    { client, location }: PendingLookup,
    request: Lookup<"job_follow">,
    found: Found | Refused,
  ): void {
    const { request_id, job_id, after_sequence: seen } = request;
    const last = "code" in found ? undefined : found.verdict?.sequence ?? location.sequence;
    if (last === undefined) {
      const refused = "code" in found ? found : this.#notRunning(job_id, location);
      return this.#clients.send(client, refusalMessage(request, refused));
    }
    // A power cut can lose events that the client has seen. Their numbers are then reused.
    const after_sequence = seen <= last ? seen : 0;
    const following = { request_id, job_id, after_sequence, last_sequence: last };
    this.#clients.send(client, { type: "job_following", ...following });
    this.#clients.replay(client, job_id, after_sequence);
  }

  #fetch(asked: PendingLookup, found: Found | Refused): void {
    const { location, request: { job_id } } = asked;
    if ("code" in found) {
      const isUnknown = found === UNKNOWN_JOB;
      const none =
        "The job's results are not on this worker: the job ID is wrong, they were removed " +
        "after download, or the job belongs to someone else";
      return this.#withhold(asked, isUnknown ? none : found.reason);
    }
    const { verdict, grant } = found;
    const download = { ...asked, isDelivery: grant === "submitter" };
    switch (verdict?.type) {
      case "job_done":
        return this.#send(download, verdict.results);
      case "job_failed":
      case "job_lost":
        return this.#emit({ type: "list_results", asked: download, verdict: verdict.type });
      case "job_cancelled":
        return this.#withhold(asked, `The job ${ENDED[verdict.type]} and has no results`);
      case undefined:
        return this.#withhold(
          asked,
          location.sequence === undefined
            ? this.#notRunning(job_id, location).reason
            : `The job is still running. Use \`sleap-rtc follow ${job_id}\` to wait for it, or ` +
              `\`sleap-rtc stop ${job_id}\` to stop it early and keep its results.`,
        );
    }
    verdict satisfies never;
  }

  #send(asked: PendingFetch, results: Manifest): void {
    const { client, linkId, isDelivery, request: { job_id: jobId } } = asked;
    // A refusal would be final, but a client that loses its link looks for the results elsewhere.
    if (this.#isStopping) {
      return this.#emit({ type: "close_link", linkId, reason: "The worker is stopping" });
    }
    this.#clients.markServed(client);
    this.#emit({ type: "send_results", linkId, jobId, results, isDelivery });
  }

  #withhold({ client, request: { job_id } }: PendingLookup, reason: string): void {
    this.#clients.send(client, { type: "transfer_failed", job_id, purpose: "results", reason });
  }

  #whyNotEnded({ location, request }: PendingLookup, found: Found | Refused): Refused {
    if ("code" in found) return found;
    if (found.verdict === undefined) return this.#notRunning(request.job_id, location);
    return { code: "over", reason: `The job ${ENDED[found.verdict.type]}` };
  }

  #notRunning(jobId: JobId, { isHere }: JobLocation): Refused {
    const leftover = this.#leftovers.get(jobId);
    if (leftover !== undefined) return { code: "unsuitable", reason: leftover };
    return isHere
      ? { code: "unsuitable", reason: NOT_STARTED, isEarly: true }
      : { code: "over", reason: "The job is no longer running" };
  }
}
