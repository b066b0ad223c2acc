/** Runs the handover of a worker that is drained or shutting down, and reports what only it has. */

import { errorMessage } from "../base/error_message.ts";
import type { JobId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import { addMs, msBetween, SECOND_MS } from "../base/time.ts";
import type { Departure } from "../keeper/core/handover.ts";
import { groupCopies, taskCopy } from "../keeper/core/single_copy.ts";
import { isClosedTask } from "../keeper/core/task_record.ts";
import { systemClock } from "../os/clock.ts";
import { pause } from "../os/pause.ts";
import type { FailoverService } from "./failover/failover_service.ts";
import { HANDED_OVER, HandoverFile, type HandoverReport, lossWarning } from "./handover_report.ts";
import type { JobService } from "./jobs/job_service.ts";
import { drainSubject, handoverLimits, type ShutdownPolicy } from "./jobs/shutdown_policy.ts";
import type { ShutdownWaits } from "./shutdown_waits.ts";

/** Between two reports of a drained worker. */
const REPORT_MS = SECOND_MS / 2;
/** Between two checks at shutdown. Higher: every restart takes longer. */
const POLL_MS = 50;

/** What a departure works with. */
export interface DepartureParts {
  readonly failover: Pick<FailoverService, "leave" | "keeper">;
  readonly jobService: Pick<JobService, "drain" | "drainStatus">;
  /** The worker's folder. */
  readonly folder: string;
  readonly log: Log;
  readonly waits: ShutdownWaits;
  /** Aborted by the first Ctrl-C or SIGTERM. */
  readonly signal: AbortSignal;
  /** Returns the jobs that hold a slot. */
  jobIds(): readonly JobId[];
}

export class WorkerDeparture {
  readonly #parts: DepartureParts;
  #isDrained = false;
  /** Set once the worker is shutting down. */
  #shutdown: Departure | undefined;
  #lastMessage = "";

  constructor(parts: DepartureParts) {
    this.#parts = parts;
  }

  /** `sleap-rtc drain` has begun or ended. */
  setDrained(isDrained: boolean): void {
    if (isDrained === this.#isDrained) return;
    this.#isDrained = isDrained;
    this.#lastMessage = "";
    this.#announce();
  }

  /** Keeps the answer for `sleap-rtc drain` current, until `ended` is aborted. */
  async report(ended: AbortSignal): Promise<void> {
    const file = new HandoverFile(this.#parts.folder);
    for (let lastFault = ""; !ended.aborted; await pause(REPORT_MS, ended)) {
      if (!this.#isDrained) continue;
      const report = await this.#report();
      if (!report.is_copying) this.#logOutcome(report);
      await file.write(report).catch((error: unknown) => {
        const fault = `Cannot save the state of the handover: ${errorMessage(error)}`;
        if (fault !== lastFault) this.#parts.log.write("warning", fault);
        lastFault = fault;
      });
    }
  }

  /** Stops accepting jobs, and waits up to `limitMs` for the running ones and their clients. */
  drain(notice: string, limitMs = Infinity): Promise<void> {
    const { jobService, waits, jobIds } = this.#parts;
    return waits.wait(jobService.drain(notice, limitMs), () => {
      const { downloaders, until } = jobService.drainStatus;
      return { subject: drainSubject(jobIds(), downloaders), until, hint: this.#hint };
    });
  }

  /** Hands over while the worker's jobs end, and then for as long as `policy` allows. */
  async shutDown(notice: string, policy: ShutdownPolicy, ended: AbortSignal): Promise<void> {
    const { failover, waits, jobIds } = this.#parts;
    const startedAt = systemClock.now();
    const drained = this.drain(notice, policy.job === "ends" ? policy.drainMs : 0);
    this.#shutdown = policy.job === "stays" ? "restart" : "retirement";
    this.#announce();
    await drained;
    const drainedMs = msBetween(startedAt, systemClock.now());
    const limits = handoverLimits(policy, { drainedMs, isBusy: jobIds().length > 0 });
    let limitMs = limits.lastMs;
    const handOver = async () => {
      for (; !ended.aborted; await pause(POLL_MS, ended)) {
        const pending = (await failover.keeper.handovers()).filter(({ isPending }) => isPending);
        if (pending.length === 0) return;
        limitMs = pending.some(({ isLastCopy }) => isLastCopy) ? limits.lastMs : limits.spareMs;
      }
    };
    const subject = "other workers to copy its models, jobs and results";
    await waits.wait(
      handOver(),
      () => ({
        subject,
        until: addMs(startedAt, limitMs),
        hint: this.#hint,
        event: "handing_over",
      }),
    );
  }

  /** Logs what only this worker has, also if a second signal has ended the handover. */
  async end(): Promise<void> {
    if (this.#shutdown === undefined) return;
    const report = await this.#report();
    this.#lastMessage = "";
    if (report.only_here.length > 0) this.#logOutcome(report);
  }

  get #hint(): string | undefined {
    return this.#parts.signal.aborted ? "Press Ctrl-C again to exit now." : undefined;
  }

  #announce(): void {
    this.#parts.failover.leave(this.#isDrained ? "retirement" : this.#shutdown);
  }

  async #report(): Promise<HandoverReport> {
    const handovers = await this.#parts.failover.keeper.handovers();
    // Nobody misses a withdrawn model.
    const last = handovers.filter(({ isLastCopy, task }) =>
      isLastCopy && !(task.info.model && isClosedTask(task))
    );
    return {
      is_copying: handovers.some(({ isPending }) => isPending),
      only_here: groupCopies(last.map(({ task }) => taskCopy(task))),
    };
  }

  #logOutcome(report: HandoverReport): void {
    const warning = lossWarning(report);
    const message = warning ?? HANDED_OVER;
    if (message === this.#lastMessage) return;
    this.#lastMessage = message;
    const event = warning === undefined ? "handed_over" : "last_copies";
    this.#parts.log.write(warning === undefined ? "info" : "warning", message, { event });
  }
}
