/**
 * One worker's part in the ledger, as a pure state machine: `step(input, time):
 * AccountingEffect[]`. It records its own runs and holds, replicates everyone else's, and computes
 * the shares that order the queue.
 */

import { setNewest } from "../../base/bounded_map.ts";
import type { JobId, LinkId, PeerId, RoomId } from "../../base/id.ts";
import {
  addMs,
  earliest,
  FAR_PAST,
  formatDuration,
  type Instant,
  MINUTE_MS,
  msBetween,
} from "../../base/time.ts";
import { hasPrivateName, withSharedName } from "../../protocol/job/shared_name.ts";
import type { MemberList } from "../../protocol/member/member_list.ts";
import { personOf } from "../../protocol/member/person.ts";
import {
  type HoldRecord,
  type LedgerRecord,
  type RunRecord,
  type SignedRecord,
  signRecord,
} from "../../protocol/record/ledger_record.ts";
import type { LedgerMessage, RecordMessage } from "../../protocol/record/record_message.ts";
import type { Signer } from "../replica/signer.ts";
import type {
  AccountingEffect,
  AccountingInput,
  ClockPair,
  StartedRun,
} from "./accounting_step.ts";
import { sharesOf } from "./allowance.ts";
import { isOfLongBatch, tallyRun } from "./batch_tally.ts";
import {
  type AskedHold,
  currentHold,
  endOfHold,
  holdRefusal,
  isHolderRemoved,
  recordedHolder,
} from "./hold_rule.ts";
import { type FiledRecord, type Ledger, RECORDS_MAX } from "./ledger.ts";
import { LedgerPulls } from "./ledger_pulls.ts";

/**
 * Interval between updates of a running job's record. Higher: more goes uncounted when a machine
 * dies.
 */
export const METER_MS = 5 * MINUTE_MS;
/** Interval between steps while idle. */
const REST_MS = MINUTE_MS;
/** Debounces recomputing shares after other workers' records arrive. Lower: a flood costs more. */
const SETTLE_MS = 200;
/** Records that one step signs again. Higher: a long history delays heartbeats. */
const WITHDRAWALS_MAX = 200;

export interface AccountingOptions {
  readonly roomId: RoomId;
  readonly self: PeerId;
  readonly signer: Signer;
  readonly ledger: Ledger;
}

/** A job that is running here. */
interface MeteredRun {
  readonly run: RunRecord;
  /** The instant up to which it has been counted. */
  readonly countedTo: Instant;
  /** Its time in a CPU slot since this process has had it, which its record leaves out. */
  readonly cpuSlotMs: number;
}

export class Accounting {
  readonly #options: AccountingOptions;
  readonly #effects: AccountingEffect[] = [];
  readonly #pulls: LedgerPulls;
  readonly #running = new Map<JobId, MeteredRun>();
  /** How the jobs that are not running here have ended, including those from before a restart. */
  readonly #ends = new Map<JobId, RunRecord["state"]>();
  #hold: HoldRecord | undefined;
  #nextAt: Instant = FAR_PAST;

  constructor(options: AccountingOptions) {
    this.#options = options;
    this.#pulls = new LedgerPulls(options.ledger, (linkId, query) => this.#send(linkId, query));
  }

  /** When to step with `woke`. */
  get nextAt(): Instant {
    return this.#nextAt;
  }

  /** Processes one input and returns the effects to perform, in order. */
  step(input: AccountingInput, time: ClockPair): AccountingEffect[] {
    this.#record(input, time);
    for (const [jobId, { countedTo }] of this.#running) {
      const isDue = msBetween(countedTo, time.now) >= METER_MS || input.type === "stopping";
      if (isDue) this.#meter(jobId, "running", time);
    }
    this.#pulls.reconcile(time.now);
    if (time.now >= this.#nextAt) {
      this.#closeOrphanedRuns(time);
      this.#publish(this.#options.ledger.records, time);
      this.#withdrawNames(time);
    }
    return this.#effects.splice(0);
  }

  #record(input: AccountingInput, time: ClockPair): void {
    switch (input.type) {
      case "link_opened":
        return this.#pulls.open(input.linkId);
      case "link_closed":
        return this.#pulls.close(input.linkId);
      case "heard":
        return this.#onMessage(input.linkId, input.message, time);
      case "hold_asked":
        return this.#answerHold(input.linkId, input.asked, time);
      case "members_removed":
        return this.#endRemovedHold(input.members, time);
      case "job_started":
        return this.#start(input.run, time);
      case "job_left_gpu":
        return this.#meter(input.jobId, "running", time, true);
      case "job_ended":
        setNewest(this.#ends, input.jobId, input.state, RECORDS_MAX);
        this.#nextAt = earliest(this.#nextAt, addMs(time.now, SETTLE_MS));
        return this.#meter(input.jobId, input.state, time);
      case "woke":
      case "stopping":
        return;
    }
    input satisfies never;
  }

  #onMessage(linkId: LinkId, message: LedgerMessage, time: ClockPair): void {
    switch (message.type) {
      case "ledger_query":
        return this.#send(linkId, this.#options.ledger.answer(message));
      case "ledger_page":
        if (this.#pulls.onPage(linkId, message)) this.#merge(message.records, time);
        return;
      case "ledger_news": {
        if (this.#pulls.links.has(linkId)) return this.#merge([message.record], time);
        // Any machine key can sign a run or a hold, so accept only the owner's limits from a
        // client.
        const changed = this.#options.ledger.mergeLimits([message.record], time.wallMs);
        this.#save(changed, time);
        // Workers broadcast their own records, but the owner sends limits to only one worker.
        if (changed.length > 0) this.#broadcast(message.record);
        return;
      }
    }
    message satisfies never;
  }

  #start(started: StartedRun, time: ClockPair): void {
    const { ledger } = this.#options;
    const { job_id, person } = started;
    this.#ends.delete(job_id);
    const recovered = this.#openRuns().find((run) => latestJobOf(run) === job_id);
    const run: RunRecord = recovered ??
      tallyRun(
        { kind: "run", ...started, ...this.#span(0, time), state: "running" },
        ledger.records,
      );
    const written = this.#write(withSharedName(run), time);
    this.#running.set(job_id, { run: written, countedTo: time.now, cpuSlotMs: 0 });
    this.#log("job_started", `${job_id} from ${person} ${recovered ? "was recovered" : "started"}`);
  }

  /** Updates a job's record. A job whose trainer never started has none. */
  #meter(jobId: JobId, state: RunRecord["state"], time: ClockPair, leavesGpu = false): void {
    const running = this.#running.get(jobId);
    if (running === undefined) return;
    const { is_on_cpu, batch } = running.run;
    const passedMs = Math.round(msBetween(running.countedTo, time.now));
    const duration_ms = running.run.duration_ms + (is_on_cpu ? 0 : passedMs);
    const cpuSlotMs = running.cpuSlotMs + (is_on_cpu ? passedMs : 0);
    const metered = { ...running.run, duration_ms, ...(leavesGpu && { is_on_cpu: true } as const) };
    const run = this.#write(state === "running" ? metered : endedRun(metered, state), time);
    if (state === "running") {
      this.#running.set(jobId, { run, countedTo: time.now, cpuSlotMs });
      return;
    }
    this.#running.delete(jobId);
    const after = formatDuration(duration_ms - (batch?.earlier_ms ?? 0) + cpuSlotMs);
    this.#log("job_ended", `${jobId} from ${run.person} ended after ${after}: ${state}`);
  }

  /**
   * Ends the records that a crash has left open although their jobs have ended. Such a record may
   * arrive from a peer at any time, if this worker died before it had saved its own copy.
   */
  #closeOrphanedRuns(time: ClockPair): void {
    for (const run of this.#openRuns()) {
      const state = this.#ends.get(latestJobOf(run));
      if (state === undefined) continue;
      // The earliest possible timestamp, so that any version from before the crash still wins.
      this.#write(withSharedName(endedRun(run, state)), time, run.written_at_ms);
    }
  }

  /**
   * Supersedes this worker's records from earlier releases, whose names may be those of files. Only
   * their author can sign them. Peers pull the new versions, because so many at once would be a flood.
   */
  #withdrawNames(time: ClockPair): void {
    const { ledger, self, roomId, signer } = this.#options;
    const named = runsWithPrivateNames(ledger.records, self);
    if (named.length === 0) return;
    const versions = named.slice(0, WITHDRAWALS_MAX)
      .map((run) => ({ ...withSharedName(run), written_at_ms: run.written_at_ms + 1 }));
    this.#merge(versions.map((run) => signRecord(roomId, run, signer)), time);
  }

  #openRuns(): RunRecord[] {
    const { ledger, self } = this.#options;
    return ledger.records.filter((record): record is RunRecord =>
      record.kind === "run" && record.worker === self && record.state === "running"
    );
  }

  #answerHold(linkId: LinkId, asked: AskedHold, time: ClockPair): void {
    const { ledger: { records }, self } = this.#options;
    const { request_id, duration_ms } = asked.request;
    const person = personOf(asked.client);
    const current = currentHold(records, self, time.wallMs);
    const refusal = holdRefusal(asked, current, { records, nowMs: time.wallMs });
    this.#send(linkId, { type: "hold_answer", request_id, person, refusal });
    if (refusal !== undefined) return;
    const holder = recordedHolder(asked.client);
    if (current?.person === person) {
      return this.#endHoldIn(duration_ms, { ...current, holder }, time);
    }
    if (current !== undefined) this.#endHoldIn(0, current, time);
    if (duration_ms > 0) {
      this.#write({ kind: "hold", person, holder, ...this.#span(duration_ms, time) }, time);
    }
  }

  #endRemovedHold(members: MemberList, time: ClockPair): void {
    const hold = currentHold(this.#options.ledger.records, this.#options.self, time.wallMs);
    if (hold !== undefined && isHolderRemoved(hold, members)) this.#endHoldIn(0, hold, time);
  }

  #endHoldIn(leftMs: number, hold: HoldRecord, time: ClockPair): void {
    const heldMs = Math.max(0, time.wallMs - hold.started_at_ms);
    this.#write({ ...hold, duration_ms: heldMs + leftMs }, time);
  }

  #span(duration_ms: number, { wallMs }: ClockPair) {
    return { worker: this.#options.self, started_at_ms: wallMs, duration_ms, written_at_ms: 0 };
  }

  /** Writes a new version of `draft`, with a later timestamp even if the clock went back. */
  #write<Draft extends LedgerRecord>(draft: Draft, time: ClockPair, atMs = time.wallMs): Draft {
    const record = { ...draft, written_at_ms: Math.max(draft.written_at_ms + 1, atMs) };
    const signed = signRecord(this.#options.roomId, record, this.#options.signer);
    this.#merge([signed], time);
    this.#broadcast(signed);
    // Recompute shares now, so that a freed slot is assigned with its last job's usage counted.
    this.#nextAt = time.now;
    return record;
  }

  #merge(records: readonly SignedRecord[], time: ClockPair): void {
    this.#save(this.#options.ledger.merge(records, time.wallMs), time);
  }

  #save(changed: readonly FiledRecord[], { now }: ClockPair): void {
    const mayWait = changed.every(({ record }) => isOfLongBatch(record));
    for (const day of new Set(changed.map(({ day }) => day))) {
      this.#effects.push({ type: "save", day, ...(mayWait && { mayWait }) });
    }
    if (changed.length > 0) this.#nextAt = earliest(this.#nextAt, addMs(now, SETTLE_MS));
  }

  #publish(records: readonly LedgerRecord[], { now, wallMs }: ClockPair): void {
    const hold = currentHold(records, this.#options.self, wallMs);
    const untilMs = hold === undefined ? Infinity : endOfHold(hold);
    this.#nextAt = addMs(now, Math.min(REST_MS, untilMs - wallMs));
    this.#effects.push({ type: "shares", shares: sharesOf(records, wallMs) });
    if (hold === this.#hold) return;
    this.#hold = hold;
    const left = hold && `${hold.person} holds the worker for ${formatDuration(untilMs - wallMs)}`;
    this.#log(hold ? "hold_started" : "hold_ended", left ?? "The hold has ended");
    this.#effects.push({ type: "hold", hold: hold && { person: hold.person, untilMs } });
  }

  #broadcast(record: SignedRecord): void {
    for (const linkId of this.#pulls.links) this.#send(linkId, { type: "ledger_news", record });
  }

  #send(linkId: LinkId, message: RecordMessage): void {
    this.#effects.push({ type: "send", linkId, message });
  }

  #log(event: string, message: string): void {
    this.#effects.push({ type: "log", event, message });
  }
}

/** Returns the job that a record is counting. The record of a batch has counted others before. */
function latestJobOf({ batch, job_id }: RunRecord): JobId {
  return batch?.last_job_id ?? job_id;
}

function endedRun({ is_on_cpu: _, ...run }: RunRecord, state: RunRecord["state"]): RunRecord {
  const { batch } = run;
  if (batch === undefined || state !== "done") return { ...run, state };
  return { ...run, state, batch: { ...batch, succeeded: batch.succeeded + 1 } };
}

/** The records of a worker's runs whose names it will withdraw. */
export function runsWithPrivateNames(
  records: readonly LedgerRecord[],
  worker: PeerId,
): RunRecord[] {
  return records.filter((record): record is RunRecord =>
    record.kind === "run" && record.worker === worker && hasPrivateName(record)
  );
}
