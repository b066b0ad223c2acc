/**
 * Makes a remote job behave like a local trainer in its output, its files and how it is stopped.
 */

import { join } from "node:path";
import type { Room } from "../../api/room.ts";
import type { PreparedPlan } from "../../client/submit/prepared_plan.ts";
import { onlyProgress } from "../../client/view/job_event.ts";
import { errorMessage } from "../../base/error_message.ts";
import type { SubmissionEvent } from "../../remote/run/event.ts";
import { placeOfResult } from "../../results/result_layout.ts";
import { LossViewer } from "../../drop_in/loss_viewer.ts";
import { PreviewFolder } from "../../drop_in/preview_folder.ts";
import type { TrainerCall } from "../../drop_in/trainer_call.ts";
import { systemClock } from "../../os/clock.ts";
import type { EndRequest } from "../../protocol/job/run.ts";
import { cleanText } from "../../text/terminal_text.ts";
import type { ResultPlace } from "../../planning/result_place.ts";
import { printable } from "../../worker/core/output/output_lines.ts";
import { Detachment } from "../job/detachment.ts";
import { printMissingVideos } from "../job/job_screens.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io, Writers } from "../terminal/io.ts";
import { fullPath } from "../terminal/output_style.ts";
import { plainLines } from "../view/job_display.ts";
import { advance, EMPTY_JOB_PROGRESS, type JobProgress } from "../view/job_progress.ts";
import { GUI_VARIABLE, GuiChannel } from "./gui_channel.ts";

/** Runs one job. */
export class RemoteTrainer {
  /** For sleap-rtc's own messages, which are prefixed to set them apart from the trainer's. */
  readonly io: Io;
  /** Present if SLEAP's GUI has started this process. */
  readonly gui: GuiChannel | undefined;
  /** What the user can do after a failure. */
  readonly advice: string[] = [];
  readonly #streams: Writers;
  readonly #detachment = new Detachment();
  readonly #leaving = new AbortController();
  #view: JobProgress = EMPTY_JOB_PROGRESS;
  #requestedEnding: EndRequest | undefined;
  #isFinished = false;
  /** Until the trainer has started, leaving the queue is enough to end the job. */
  #end: (how: EndRequest | undefined) => void = () => this.leave();

  constructor(io: Io) {
    const streams = { out: ignoreBrokenPipe(io.out), err: ignoreBrokenPipe(io.err) };
    this.gui = io.env(GUI_VARIABLE) === "1" ? new GuiChannel({ ...io, ...streams }) : undefined;
    this.#streams = this.gui?.output ?? streams;
    const err = (line: string) => this.#streams.err(`sleap-rtc: ${line}`);
    this.io = { ...io, err, interruption: () => this.#leaving.signal };
  }

  /** Whether the room has queued or started the job. */
  get isSubmitted(): boolean {
    return this.#detachment.milestone !== undefined;
  }

  /** Whether {@linkcode end} was called with `cancel`. */
  get isCancelled(): boolean {
    return this.#requestedEnding === "cancel";
  }

  /** Ends the job early. By default, a training still downloads its model. */
  end(how?: EndRequest): void {
    if (this.#requestedEnding === undefined || (how === "cancel" && !this.isCancelled)) {
      this.#requestedEnding = how ?? "stop";
      this.#end(how);
    }
  }

  /** Stops waiting for the job. */
  leave(): void {
    this.#leaving.abort();
  }

  /**
   * Follows the job until its results are in place, and returns the exit code.
   *
   * @throws {Failure} If the job does not produce complete results.
   */
  async run(
    call: TrainerCall,
    plan: PreparedPlan,
    place: ResultPlace,
    room: Room,
  ): Promise<number> {
    using viewer = new LossViewer(call.viewer, () => this.end(), room.options.log);
    const folder = join(place.outputFolder, placeOfResult("", place.layout ?? []));
    using previews = call.hasPreviews ? new PreviewFolder(folder, room.options.log) : undefined;
    await using live = !call.viewer.publish_port ? undefined : room.liveTraining((event) => {
      if (event.type === "preview") previews?.write(event.name, event.png);
      else if (event.type === "note") this.io.err(cleanText(event.text));
      else viewer.watch(event);
    });
    const watch = (event: SubmissionEvent) => {
      if (event.type === "started") this.#end = (how) => this.#askToEnd(how ?? call.ending, room);
      if (event.type === "trained") {
        // The results may contain a folder of the same name.
        previews?.[Symbol.dispose]();
        if (this.isCancelled) this.leave();
        this.#end = (how) =>
          how === "cancel"
            ? this.leave()
            : this.io.err(`Downloading the results.${this.#keyHint("to exit now")}`);
      }
      this.#detachment.watch(event);
      live?.watch(event);
      this.#show(event);
    };
    try {
      await room.newJob(plan).followAs(call, { watch: onlyProgress(watch) }, this.io.err);
      return EXIT.ok;
    } catch (error) {
      printMissingVideos(error, false, this.io);
      this.#detachment.printAdvice(error, false, {
        ...this.io,
        err: (line) => this.advice.push(line),
      });
      for (const line of this.advice) this.io.err(line);
      throw error;
    } finally {
      this.#isFinished = true;
    }
  }

  /** Asks the worker to end the job. `run` receives the outcome. */
  #askToEnd(ending: EndRequest, room: Room): void {
    const { jobId } = this.#view;
    if (jobId === undefined) return this.leave();
    this.io.err(
      `Asking the worker to ${ending} ${jobId}.${this.#keyHint("to exit without waiting")}`,
    );
    room.jobWithId(jobId).end(ending).catch((error: unknown) => {
      if (!room.options.signal.aborted && !this.#isFinished) {
        const problem = cleanText(`Could not ${ending} ${jobId}: ${errorMessage(error)}`);
        this.io.err(problem);
        this.gui?.warn(`${problem}\n\nTo try again, run: sleap-rtc ${ending} ${jobId}`);
      }
    });
  }

  #keyHint(effect: string): string {
    return this.gui === undefined ? ` Press Ctrl-C again ${effect}.` : "";
  }

  #show(event: SubmissionEvent): void {
    const before = this.#view;
    this.#view = advance(before, event, systemClock.now());
    this.gui?.show(this.#view);
    if (event.type === "waiting" && this.gui !== undefined) return;
    if (event.type === "output" && event.isOfWorker !== true) {
      this.#streams[event.stream === "stdout" ? "out" : "err"](printable(event.text));
    } else if (event.type !== "epoch") {
      const style = { isVerbose: false, showsSteps: true, epochStep: 1, showPath: fullPath };
      for (const line of plainLines(before, event, this.#view, style)) this.io.err(line);
    }
  }
}

/**
 * Ignores a broken pipe. In `sleap-nn train … | tee log`, Ctrl-C ends the reader first, and the job
 * must still be stopped.
 */
function ignoreBrokenPipe(write: Writers["out"]): Writers["out"] {
  return (line) => {
    try {
      write(line);
    } catch (error) {
      if (!(error instanceof Deno.errors.BrokenPipe)) throw error;
    }
  };
}
