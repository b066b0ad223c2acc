/** What goes into a step of `Accounting`, and what comes out. */

import type { JobId, LinkId } from "../../base/id.ts";
import type { Instant } from "../../base/time.ts";
import type { RunRecord } from "../../protocol/record/ledger_record.ts";
import type { LedgerMessage, RecordMessage } from "../../protocol/record/record_message.ts";
import type { WorkerHold } from "../../protocol/worker/hold.ts";
import type { Shares } from "../../protocol/worker/shares.ts";
import type { AskedHold } from "./hold_rule.ts";

/** One moment by both clocks: durations go by the monotonic one, dates by the wall clock. */
export interface ClockPair {
  readonly now: Instant;
  /** Whole milliseconds since 1970. */
  readonly wallMs: number;
}

/** A job whose trainer starts, or is taken up after a restart. */
export type StartedRun = Pick<RunRecord, "job_id" | "run_name" | "person" | "gpus" | "is_high">;

/** One thing that happened. */
export type AccountingInput =
  /** A link to a worker that keeps a ledger is open. */
  | { readonly type: "link_opened"; readonly linkId: LinkId }
  | { readonly type: "link_closed"; readonly linkId: LinkId }
  | { readonly type: "heard"; readonly linkId: LinkId; readonly message: LedgerMessage }
  | { readonly type: "hold_asked"; readonly linkId: LinkId; readonly asked: AskedHold }
  | { readonly type: "job_started"; readonly run: StartedRun }
  | { readonly type: "job_ended"; readonly jobId: JobId; readonly state: RunRecord["state"] }
  /** Time has passed. */
  | { readonly type: "woke" }
  /** The process is about to end; its trainers may run on. */
  | { readonly type: "stopping" };

/** One thing to be done. */
export type AccountingEffect =
  | { readonly type: "send"; readonly linkId: LinkId; readonly message: RecordMessage }
  /** Write the ledger's records of this day to disk. */
  | { readonly type: "save"; readonly day: number }
  /** Order the queue by these from now on. */
  | { readonly type: "shares"; readonly shares: Shares }
  /** Tell the room who holds this worker, or that nobody does. */
  | { readonly type: "hold"; readonly hold: WorkerHold | undefined }
  | { readonly type: "log"; readonly event: string; readonly message: string };
