/** Prints a job's progress as a live display, plain lines or JSON, to suit the output. */

import { Failure } from "../../base/failure.ts";
import { type Clock, MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import type { SubmissionEvent } from "../../remote/run/event.ts";
import type { Timers } from "../../net/link/lifecycle/timers.ts";
import { systemTimers } from "../../net/link/system_timers.ts";
import { cleanText, jsonText } from "../../text/terminal_text.ts";
import type { Io } from "../terminal/io.ts";
import { LiveArea } from "../terminal/live_area.ts";
import { pathStyle, showsDetails } from "../terminal/output_style.ts";
import { jsonEvent } from "./event_json.ts";
import { liveLines, permanentLines, plainLines, type PlainStyle } from "./job_display.ts";
import { advance, EMPTY_JOB_PROGRESS, finishingStatus, type JobProgress } from "./job_progress.ts";
import { stillWorkingLines } from "./progress_text.ts";

/** Lines of output shown for a failed trainer: enough for the end of a traceback. */
const LAST_LINES_MAX = 20;
/**
 * Interval between "Still…" lines for a silent trainer. Higher: users assume that it hangs. Lower:
 * logs fill up.
 */
const STILL_EVERY_MS = 10 * MINUTE_MS;

export interface JobScreenOptions extends Partial<Omit<PlainStyle, "showPath">> {
  readonly json: boolean;
  readonly clock: Pick<Clock, "now">;
  /** Defaults to the system timers. */
  readonly timers?: Timers;
}

/** Shows events until {@linkcode JobScreen.close}. */
export class JobScreen {
  readonly #io: Io;
  readonly #isJson: boolean;
  readonly #style: PlainStyle;
  readonly #clock: Pick<Clock, "now">;
  readonly #timers: Timers;
  readonly #area: LiveArea | undefined;
  /** Cancels the timer for the next update about a silent trainer. */
  #cancelIdleUpdate: (() => void) | undefined;
  #view: JobProgress = EMPTY_JOB_PROGRESS;
  /** The trainer's most recent output. */
  #lastLines: string[] = [];

  constructor(
    io: Io,
    {
      json,
      clock,
      timers = systemTimers,
      isVerbose = false,
      showsSteps = showsDetails(io, isVerbose),
      epochStep = 1,
    }: JobScreenOptions,
  ) {
    this.#io = io;
    this.#isJson = json;
    this.#style = { isVerbose, showsSteps, epochStep, showPath: pathStyle(io) };
    this.#clock = clock;
    this.#timers = timers;
    if (io.isTerminal && !json) {
      this.#area = new LiveArea(io, clock, () => liveLines(this.#view, io, clock.now()));
    }
  }

  watch(event: SubmissionEvent): void {
    const before = this.#view;
    const now = this.#clock.now();
    this.#view = advance(before, event, now);
    if (event.type === "output" && event.text.trim() !== "") {
      this.#lastLines = [...this.#lastLines.slice(1 - LAST_LINES_MAX), cleanText(event.text)];
    }
    if (this.#isJson) this.#io.out(jsonText(jsonEvent(event)));
    else if (this.#area !== undefined) {
      for (const line of permanentLines(before, event, this.#view, this.#style.isVerbose)) {
        this.#area.print(line);
      }
      this.#area.update();
    } else {
      for (const line of plainLines(before, event, this.#view, this.#style)) this.#io.out(line);
    }
    this.#scheduleIdleUpdate();
  }

  /**
   * If `error` is a job failure, prints the trainer's last lines unless they were already shown.
   */
  printLastLines(error: unknown): void {
    const isFailed = error instanceof Failure && error.kind === "job_failed" &&
      !error.hasNoResult;
    if (!isFailed || this.#isJson || this.#style.isVerbose || this.#lastLines.length === 0) return;
    this.#io.err("Last lines of the trainer's output:");
    for (const line of this.#lastLines) this.#io.err(`  ${line}`);
  }

  /** Draws the final state. Call it before printing anything else. */
  close(): void {
    this.#cancelIdleUpdate?.();
    this.#area?.close();
  }

  /** Keeps the output alive after the last epoch or frame, when no events may arrive for hours. */
  #scheduleIdleUpdate(): void {
    this.#cancelIdleUpdate?.();
    this.#cancelIdleUpdate = undefined;
    if (this.#isJson || finishingStatus(this.#view) === undefined) return;
    const everyMs = this.#area === undefined ? STILL_EVERY_MS : SECOND_MS;
    this.#cancelIdleUpdate = this.#timers.set(everyMs, () => {
      if (this.#area !== undefined) this.#area.update();
      else for (const line of stillWorkingLines(this.#view, this.#clock.now())) this.#io.out(line);
      this.#scheduleIdleUpdate();
    });
  }
}
