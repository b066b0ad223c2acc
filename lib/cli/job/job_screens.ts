/** Shows a job's events on one or more outputs, and prints advice if the command exits first. */

import type { Observer } from "../../client/connection/job_context.ts";
import { isProgress, type ObservedEvent } from "../../client/view/job_event.ts";
import type { JobId } from "../../base/id.ts";
import type { SubmissionEvent } from "../../remote/run/event.ts";
import { RefusedByWorkers } from "../../remote/run/refusal.ts";
import { systemClock } from "../../os/clock.ts";
import { jsonText } from "../../text/terminal_text.ts";
import { BatchScreen } from "../batch/batch_screen.ts";
import { printBatchDetached } from "../batch/batch_summary.ts";
import { roomHints } from "../command/room_hint.ts";
import type { Io } from "../terminal/io.ts";
import { JobScreen } from "../view/job_screen.ts";
import { missingLines } from "../view/missing_view.ts";
import type { Detachment } from "./detachment.ts";

/** The flags that decide how a job is shown. */
export interface DisplayFlags {
  readonly json: boolean;
  readonly verbose: boolean;
}

/** The screens of one job. The first output is the user's. */
export class JobScreens implements Observer {
  readonly #outputs: readonly Io[];
  readonly #flags: DisplayFlags;
  readonly #detachment: Detachment | undefined;
  #job: JobScreen[] | undefined;
  #batch: BatchScreen[] | undefined;
  #batchId: JobId | undefined;

  /** @param detachment Absent if the command only downloads, or runs unattended. */
  constructor(outputs: readonly Io[], flags: DisplayFlags, detachment: Detachment | undefined) {
    this.#outputs = outputs;
    this.#flags = flags;
    this.#detachment = detachment;
    this.#batchId = detachment?.jobId;
  }

  readonly watch = (given: ObservedEvent): void => {
    const { task, event } = given;
    if (task === undefined && isProgress(event)) this.#showJob(event);
    else this.#showBatch(given);
  };

  #showJob(event: SubmissionEvent): void {
    const { json, verbose: isVerbose } = this.#flags;
    this.#job ??= this.#outputs.map((io) =>
      new JobScreen(io, { json, isVerbose, clock: systemClock })
    );
    this.#detachment?.watch(event);
    const milestone = this.#detachment?.milestone;
    if (milestone !== undefined) this.#outputs[0]?.reached?.(milestone);
    for (const screen of this.#job) screen.watch(event);
  }

  #showBatch(given: ObservedEvent): void {
    const { event } = given;
    this.#batch ??= this.#outputs.map((io) =>
      new BatchScreen(io, { ...this.#flags, clock: systemClock })
    );
    if (event.type === "submitted") this.#batchId = event.jobId;
    if (this.#batchId !== undefined && (event.type === "submitted" || event.type === "videos")) {
      const standing = event.type === "submitted" ? "waiting" : "running";
      this.#outputs[0]?.reached?.({ standing, jobId: this.#batchId });
    }
    for (const screen of this.#batch) screen.watch(given);
  }

  /** Whether the job has turned out to be a batch. */
  get isBatch(): boolean {
    return this.#batch !== undefined;
  }

  /** Draws the final state. Call it before printing anything else. */
  close(): void {
    for (const screen of [...this.#job ?? [], ...this.#batch ?? []]) screen.close();
  }

  /** Prints the job's state and the next steps when the command exits with `error`. */
  printError(error: unknown, io: Io): void {
    const { json } = this.#flags;
    const [batch] = this.#batch ?? [];
    if (batch !== undefined) {
      if (this.#detachment !== undefined) printBatchDetached(batch.videos, this.#batchId, json, io);
      return;
    }
    this.#job?.[0]?.printLastLines(error);
    printMissingVideos(error, json, io);
    this.#detachment?.printAdvice(error, json, roomHints(io, this.#flags));
  }
}

/** Prints the table of missing videos, if they are why the workers rejected the job. */
export function printMissingVideos(error: unknown, isJson: boolean, io: Io): void {
  if (!(error instanceof RefusedByWorkers)) return;
  if (isJson) {
    for (const list of error.lists) io.out(jsonText({ event: "missing", ...list }));
  }
  for (const line of missingLines(error.lists, io)) io.err(line);
}
