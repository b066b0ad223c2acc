/** Prints a batch's progress as a live display, plain lines or JSON, to suit the output. */

import { isProgress, type ObservedEvent } from "../../client/view/job_event.ts";
import type { JobId } from "../../base/id.ts";
import type { NoteKind } from "../../base/note.ts";
import type { Clock } from "../../base/time.ts";
import { systemTimers } from "../../net/link/system_timers.ts";
import { cleanText, jsonText } from "../../text/terminal_text.ts";
import { isNotice } from "../../sleap/runner/stage_title.ts";
import type { Io } from "../terminal/io.ts";
import { LiveArea } from "../terminal/live_area.ts";
import { pathStyle, showsDetails } from "../terminal/output_style.ts";
import { DisplayPulse, ProgressEvents } from "../view/display_pulse.ts";
import { batchHeartbeatLines, liveBatchLines, plainBatchLines } from "./batch_display.ts";
import { batchEventJson, predictedJson } from "./batch_json.ts";
import {
  advanceBatch,
  type BatchProgress,
  type VideoProgress,
  withVideos,
} from "./batch_progress.ts";
import { RepeatedNotes } from "./repeated_notes.ts";

export interface BatchScreenOptions {
  readonly json: boolean;
  /** Whether to print the trackers' output too. */
  readonly verbose: boolean;
  readonly clock: Pick<Clock, "now">;
}

/** Shows events until {@linkcode BatchScreen.close}. */
export class BatchScreen {
  readonly #io: Io;
  readonly #options: BatchScreenOptions;
  readonly #area: LiveArea | undefined;
  readonly #repeats = new RepeatedNotes();
  readonly #pulse: DisplayPulse;
  readonly #progressEvents = new ProgressEvents();
  #view: BatchProgress = { videos: [] };

  constructor(io: Io, options: BatchScreenOptions) {
    const { json, clock } = options;
    this.#io = io;
    this.#options = options;
    this.#pulse = new DisplayPulse(systemTimers, io.isTerminal, () => {
      if (this.#area !== undefined) return this.#area.update();
      for (const line of batchHeartbeatLines(this.#view, pathStyle(io), clock.now())) io.out(line);
    });
    if (io.isTerminal && !json) {
      this.#area = new LiveArea(io, clock, () => liveBatchLines(this.#view, io, clock.now()));
    }
  }

  get videos(): readonly VideoProgress[] {
    return this.#view.videos;
  }

  watch({ task, event }: ObservedEvent): void {
    const { clock, json, verbose } = this.#options;
    if (event.type === "submitted") return this.#printSubmitted(event.jobId);
    if (event.type === "stored") {
      if (json) this.#io.out(jsonText({ event: "stored", job_id: event.jobId }));
      return;
    }
    if (event.type === "videos") {
      this.#view = withVideos(this.#view, event.from, event.videos);
      for (const video of json ? event.videos : []) {
        if (video.state === "succeeded") this.#io.out(jsonText(predictedJson(video)));
      }
      return;
    }
    if (task === undefined) return;
    if (event.type === "note") return this.#note(task.name, event.note, event.kind);
    this.#view = advanceBatch(this.#view, task, event, clock.now());
    if (json) {
      if (!isProgress(event)) this.#progressEvents.forget(task.name);
      const isDue = event.type !== "progress" ||
        this.#progressEvents.isDue(task.name, event.progress, clock.now());
      return isDue ? this.#io.out(jsonText(batchEventJson(event, task))) : undefined;
    }
    if (event.type === "started") this.#pulse.start();
    const lines = plainBatchLines(event, pathStyle(this.#io)(task.name), this.#view);
    if (event.type === "output") {
      const { text, isOfWorker } = event;
      if (isOfWorker || isNotice(event)) return this.#note(task.name, text);
      if (verbose && text.trim() !== "") lines.push(`${cleanText(task.name)}: ${cleanText(text)}`);
    }
    if (this.#area === undefined) return lines.forEach((line) => this.#io.out(line));
    // The live area and the summary already show normal progress.
    const isNotable = event.type !== "predicted" && !isProgress(event) || verbose;
    if (isNotable) lines.forEach((line) => this.#area?.print(line));
    this.#area.update();
  }

  #printSubmitted(jobId: JobId): void {
    if (this.#options.json) this.#io.out(jsonText({ event: "submitted", job_id: jobId }));
    else this.#print(`Submitting the batch as ${jobId}`);
  }

  /** Prints a remark about one input, such as a substituted video. */
  #note(video: string, text: string, kind?: NoteKind): void {
    const name = pathStyle(this.#io)(video);
    if (
      showsDetails(this.#io, this.#options.verbose) || !this.#repeats.isRepeat(name, text, kind)
    ) {
      this.#print(cleanText(`${name}: ${text}`));
    }
  }

  #print(line: string): void {
    if (this.#area === undefined) this.#io.err(line);
    else this.#area.print(line);
  }

  /** Draws the final state. Call it before printing anything else. */
  close(): void {
    this.#pulse.stop();
    for (const line of this.#repeats.takeLines()) this.#print(cleanText(line));
    this.#area?.close();
  }
}
