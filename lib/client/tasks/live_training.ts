/** Adds batch losses and previews to the events of a training of one model, in order. */

import { errorMessage } from "../../base/error_message.ts";
import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import {
  addMs,
  FAR_FUTURE,
  FAR_PAST,
  type Instant,
  msBetween,
  SECOND_MS,
} from "../../base/time.ts";
import type { SubmissionEvent } from "../../remote/run/event.ts";
import type { LiveEvent } from "../../remote/run/live_event.ts";
import { systemClock } from "../../os/clock.ts";
import { pause } from "../../os/pause.ts";
import { type LiveModel, PREVIEW_SPLITS, previewName } from "../../protocol/job/live_folder.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { isOver } from "../../protocol/link/job_message.ts";
import type { RoomConnection } from "../connection/job_context.ts";
import { RunPeek } from "./run_peek.ts";

const POLL_MS = SECOND_MS / 2;
/** Maximum time that one update may delay the job's events. */
const UPDATE_MS = 20 * SECOND_MS;
/** How long updates are skipped after one has failed. */
const RETRY_MS = 5 * SECOND_MS;
/** An epoch that has waited this long gets no previews: the link is slower than the trainer. */
const LAG_MS_MAX = 20 * SECOND_MS;

/** How far one run has been reported. */
interface Run {
  readonly id: JobId;
  model?: LiveModel | undefined;
  /** The epoch after the last that has ended. */
  epoch?: number;
  batch?: LiveModel["batches"][number];
  retryAt: Instant;
  hasNote?: true;
}

/** One training. Disposal waits until all events have been delivered. */
export class LiveTraining implements AsyncDisposable {
  readonly #room: RoomConnection;
  readonly #deliver: (event: LiveEvent) => void | Promise<void>;
  #queue = Promise.resolve();
  #run: Run | undefined;
  #polling: AbortController | undefined;
  #error: { readonly cause: unknown } | undefined;

  /** @param deliver Gets one event at a time. Disposal throws its first error. */
  constructor(room: RoomConnection, deliver: (event: LiveEvent) => void | Promise<void>) {
    this.#room = room;
    this.#deliver = deliver;
  }

  /** Handles the job's next event. */
  readonly watch = (event: SubmissionEvent): void => {
    if (["started", "trained", "moving"].includes(event.type)) this.#polling?.abort();
    if (event.type === "started") this.#run = { id: event.jobId, retryAt: FAR_PAST };
    const run = this.#run;
    const heardAt = systemClock.now();
    this.#enqueue(async () => {
      if (run !== undefined && event.type === "epoch" && isOver(event.epoch)) {
        const { epoch } = event.epoch;
        if (msBetween(heardAt, systemClock.now()) < LAG_MS_MAX) await this.#update(run, epoch);
        run.epoch = epoch + 1;
      }
      await this.#deliver(event);
    });
    if (run !== undefined && event.type === "started") this.#poll(run);
  };

  async [Symbol.asyncDispose](): Promise<void> {
    this.#polling?.abort();
    await this.#queue;
    if (this.#error !== undefined) throw this.#error.cause;
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    return this.#queue = this.#queue.then(work).catch((cause) => void (this.#error ??= { cause }));
  }

  async #poll(run: Run): Promise<void> {
    this.#polling = new AbortController();
    const signal = AbortSignal.any([this.#polling.signal, this.#room.options.signal]);
    for (await pause(POLL_MS, signal); !signal.aborted; await pause(POLL_MS, signal)) {
      await this.#enqueue(() => this.#update(run, undefined, signal));
    }
  }

  /** Delivers the current epoch's new batches, and its previews if it has `ended`. */
  async #update(run: Run, ended?: number, left = this.#room.options.signal): Promise<void> {
    if (left.aborted || systemClock.now() < run.retryAt) return;
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(new Error("The worker is too slow")), UPDATE_MS);
    const events: LiveEvent[] = [];
    try {
      await this.#read(run, ended, AbortSignal.any([left, late.signal]), events);
    } catch (error) {
      if (left.aborted) return;
      const text = `Batch losses or previews are missing: ${errorMessage(error)}`;
      const isLasting = error instanceof Failure && error.kind === "protocol";
      // A lost worker is reported by the job's own events.
      if (!isLasting) this.#room.options.log.write("debug", text);
      else if (!run.hasNote) events.push({ type: "note", text });
      if (isLasting) run.hasNote = true;
      const isOldWorker = isLasting && run.model === undefined;
      if (isOldWorker || !isLasting) {
        run.retryAt = isOldWorker ? FAR_FUTURE : addMs(systemClock.now(), RETRY_MS);
      }
    } finally {
      clearTimeout(timer);
    }
    for (const event of events) await this.#deliver(event);
  }

  async #read(run: Run, ended: number | undefined, signal: AbortSignal, events: LiveEvent[]) {
    const peek = new RunPeek(jobOfRunId(run.id), await this.#room.open());
    if (ended === undefined || (run.model?.batches.at(-1)?.epoch ?? -1) <= ended) {
      const { runId, models } = await peek.overview(signal);
      if (runId !== run.id) return;
      [run.model] = models;
    }
    const { batches = [], previews = [] } = run.model ?? {};
    const current = ended ?? run.epoch ?? batches[0]?.epoch;
    for (const batch of batches.filter(({ epoch }) => epoch === current)) {
      if (run.batch?.epoch === batch.epoch && run.batch.batch >= batch.batch) continue;
      run.batch = batch;
      events.push({ type: "batch", ...batch });
    }
    if (ended === undefined || !previews.includes(ended)) return;
    for (const split of PREVIEW_SPLITS) {
      const id = { epoch: ended, split };
      const png = await peek.preview({ model: 1, ...id }, signal);
      if (png !== undefined) events.push({ type: "preview", ...id, name: previewName(id), png });
    }
  }
}
