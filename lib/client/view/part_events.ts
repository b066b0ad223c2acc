/**
 * Orders the events of a job's parts as if one worker ran them, under the job's ID. Scripts then see the
 * same events whether or not the job was split.
 */

import type { JobId } from "../../base/id.ts";
import type { SubmissionEvent } from "../../remote/run/event.ts";
import type { SavedResults } from "../../results/result_folder.ts";
import type { StageCode } from "../../protocol/job/stage_outcome.ts";

/** The line that a worker would log at the start of a part, if the job were one task. */
export interface PartTitle {
  readonly text: string;
  readonly stage: StageCode;
}

/** A part whose events are reported. */
export interface ReportedPart {
  readonly id: JobId;
  /** The line that a worker prints before that stage of a job that is not split. */
  readonly title: PartTitle | undefined;
}

/** The events that are buffered, because they are still valid when their part's turn comes. */
const HELD: readonly SubmissionEvent["type"][] = [
  "linked",
  "started",
  "epoch",
  "output",
  "trained",
];

/** The events of one split job, which starts and finishes once. */
export class PartEvents {
  readonly #jobId: JobId;
  readonly #emit: (event: SubmissionEvent) => void;
  /** The parts that are not fully reported, with their buffered events. */
  readonly #parts: { part: ReportedPart; held: SubmissionEvent[]; isEnded: boolean }[];
  readonly #isStored: () => boolean;
  /** The handover of one part, which is not yet true of the job. */
  #handOver: SubmissionEvent | undefined;
  #hasStarted = false;
  #durationMs: number | undefined;

  /** @param isStored Returns whether the job can finish without this computer. */
  constructor(
    jobId: JobId,
    parts: readonly ReportedPart[],
    emit: (event: SubmissionEvent) => void,
    isStored: () => boolean,
  ) {
    this.#isStored = isStored;
    this.#jobId = jobId;
    this.#emit = emit;
    this.#parts = parts.map((part) => ({ part, held: [], isEnded: false }));
  }

  /** Handles an event of a part. It is buffered until the earlier parts have ended. */
  watch(id: JobId, event: SubmissionEvent): void {
    // Progress is only about the present, so it cannot wait for its part's turn.
    if (event.type === "progress") return this.report({ ...event, taskId: id });
    const entry = this.#parts.find(({ part }) => part.id === id);
    if (entry === undefined || entry === this.#parts[0]) {
      return this.report(event, entry?.part.title);
    }
    // Keep only the latest queue position.
    if (entry.held.at(-1)?.type === "waiting") entry.held.pop();
    if (HELD.includes(event.type) || event.type === "waiting") entry.held.push(event);
  }

  /** Marks a part as ended, and flushes the next part's events. */
  end(id: JobId): void {
    const entry = this.#parts.find(({ part }) => part.id === id);
    if (entry !== undefined) entry.isEnded = true;
    while (this.#parts[0]?.isEnded) {
      this.#parts.shift();
      const [next] = this.#parts;
      for (const event of next?.held.splice(0) ?? []) this.report(event, next?.part.title);
    }
  }

  /** Reports a part's handover once all parts are stored, because people close their laptops on it. */
  reportHandOver(): void {
    const event = this.#handOver;
    if (event === undefined || !this.#isStored()) return;
    this.#handOver = undefined;
    this.#emit(event);
  }

  /** Reports an event without waiting for the earlier parts. */
  report(event: SubmissionEvent, title?: PartTitle): void {
    if (event.type === "handed_over") {
      this.#handOver = { ...event, jobId: this.#jobId };
      return this.reportHandOver();
    }
    if (event.type === "trained") {
      this.#durationMs = Math.max(this.#durationMs ?? 0, event.durationMs);
    }
    if (["trained", "downloaded", "saved"].includes(event.type)) return;
    const isRepeated = event.type === "started" && this.#hasStarted && !event.resumed;
    if (!isRepeated) this.#emit("jobId" in event ? { ...event, jobId: this.#jobId } : event);
    if (event.type !== "started") return;
    this.#hasStarted = true;
    if (title !== undefined && !event.resumed) {
      this.#emit({ type: "output", stream: "stdout", ...title });
    }
  }

  /** Reports the end of the job, with the results of all parts. */
  finish({ folder, files }: SavedResults): void {
    const durationMs = this.#durationMs;
    if (durationMs !== undefined) this.#emit({ type: "trained", durationMs });
    this.#emit({ type: "saved", folder, files });
  }
}
