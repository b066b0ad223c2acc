/** Saves the notes on a run as its events arrive, at a limited rate. */

import { errorMessage } from "../../base/error_message.ts";
import type { PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { FAR_PAST, type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { JobState } from "../core/job_state.ts";
import type { JobRecords } from "../../results/job_records.ts";
import type { RunNotes } from "../../results/task_notes.ts";
import { workerInfoOf } from "../../results/provenance.ts";

/** Intervals between writes. Higher: more events are repeated after a crash; lower: a longer record. */
const EPOCH_WRITE_MS = SECOND_MS;
const OUTPUT_WRITE_MS = 30 * SECOND_MS;

/** Writes the record of one job. A failed write is logged once, and the next one is still tried. */
export class RecordWriter {
  readonly #records: JobRecords | undefined;
  readonly #state: JobState;
  readonly #log: Log;
  #record: RunNotes;
  #written: { readonly record: RunNotes; readonly epochs: number } | undefined;
  #writtenAt: Instant = FAR_PAST;
  #hasWarned = false;

  /** `options.record` is the job's saved or initial record. */
  constructor(
    records: JobRecords | undefined,
    state: JobState,
    options: { readonly record: RunNotes; readonly log: Log },
  ) {
    this.#records = records;
    this.#state = state;
    this.#record = options.record;
    this.#log = options.log;
  }

  get record(): RunNotes {
    return this.#record;
  }

  /**
   * Notes the versions of the run's worker at first contact, because it may be upgraded later. A keeper
   * that only serves the results says nothing about how they were made.
   */
  greeted({ peer_id: id, metadata }: Pick<Hello, "peer_id" | "metadata">, ranOn: PeerId): void {
    const { request_facts: request, worker_facts: known } = this.#record;
    if (request === undefined || id !== ranOn || id === known?.id) return;
    this.#record = { ...this.#record, worker_facts: workerInfoOf(id, metadata.properties) };
  }

  /** Saves the progress after an event, unless a write was too recent. */
  onEvent(now: Instant): void {
    // The first event is saved at once, so that later commands can find the job.
    const isSameEpoch = this.#written?.epochs === this.#state.heard.epochs;
    const intervalMs = isSameEpoch ? OUTPUT_WRITE_MS : EPOCH_WRITE_MS;
    if (this.#hasNoEvents || msBetween(this.#writtenAt, now) < intervalMs) return;
    this.#writtenAt = now;
    this.#write();
  }

  /** Records that the results are downloaded. */
  onDownloaded(home: Manifest): void {
    this.#record = { ...this.#record, home };
    this.#write();
  }

  /** Saves the final progress. */
  close(): void {
    this.#write();
  }

  /** A job that has sent no event may never run, so it gets no record. */
  get #hasNoEvents(): boolean {
    return this.#state.heard.sequence === 0;
  }

  #write(): void {
    const { heard, standing } = this.#state;
    if (this.#hasNoEvents) return;
    try {
      const record = this.#record;
      const progress = { job_id: record.job_id, heard, standing };
      if (this.#written?.record !== record) this.#records?.saveRun({ ...record, ...progress });
      else this.#records?.add([{ id: jobOfRunId(record.job_id), progress }]);
      this.#written = { record, epochs: heard.epochs };
    } catch (error) {
      if (this.#hasWarned) return;
      this.#hasWarned = true;
      const reason = errorMessage(error);
      this.#log.write("warning", `Cannot save the job record: ${reason}`, {
        job_id: this.#record.job_id,
      });
    }
  }
}
