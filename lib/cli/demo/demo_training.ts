/** The demo's training steps: submit a job, detach with Ctrl-C midway, and reattach. */

import { basename, join, resolve } from "node:path";
import type { RoomOptions } from "../../client/connection/job_context.ts";
import { Room } from "../../api/room.ts";
import { resultOf } from "../../client/view/follow_result.ts";
import { onlyProgress } from "../../client/view/job_event.ts";
import { isJobId, type JobId } from "../../base/id.ts";
import { SILENT_LOG } from "../../base/log.ts";
import { count, formatBytes } from "../../text/amount.ts";
import type { SubmissionEvent } from "../../remote/run/event.ts";
import type { FinishedRun } from "../../remote/run/following.ts";
import type { Lab } from "../../demo/lab/lab.ts";
import type { BackendName } from "../../net/link/lifecycle/link.ts";
import { systemClock } from "../../os/clock.ts";
import { type JobSpec, jobSpecSchema } from "../../protocol/job/job_spec.ts";
import { decode } from "../../protocol/decoding/decode.ts";
import { inspectPackage } from "../../sleap/labels/training_package.ts";
import { Detachment } from "../job/detachment.ts";
import { REATTACH_MS } from "../job/job_option.ts";
import type { Io } from "../terminal/io.ts";
import { JobScreen } from "../view/job_screen.ts";
import type { Narrator } from "./narrator.ts";
import type { DemoRequest } from "./request.ts";
import { writeSample } from "./sample.ts";

/** Enough epochs to show the loss falling, and few enough to finish in seconds. */
const EPOCHS = 100;
/** The client detaches after this many epochs, well before the job ends. */
const DETACH_EPOCHS = 30;
/** Without a terminal, only every tenth epoch is printed. */
const EPOCH_STEP = 10;

/** The dependencies of {@linkcode DemoTraining}. */
export interface DemoTrainingParts {
  readonly request: DemoRequest;
  /** Temporary folder, removed after the demo. */
  readonly folder: string;
  readonly io: Io;
  readonly narrator: Narrator;
  readonly signal: AbortSignal;
}

/** A training that one client submits and a second one finishes following. */
export class DemoTraining {
  readonly #parts: DemoTrainingParts;
  readonly #options: RoomOptions;
  /** The WebRTC backend that the links used. */
  #rtc: BackendName | undefined;

  constructor({ room, identity }: Lab, parts: DemoTrainingParts) {
    this.#parts = parts;
    this.#options = {
      room,
      identity,
      rtc: parts.request.rtc,
      iceServers: [],
      jobsFolder: join(parts.folder, "jobs"),
      log: SILENT_LOG,
      signal: parts.signal,
    };
  }

  /**
   * Runs both steps.
   *
   * @throws {Error} If the job produces no results.
   * @throws The signal's reason, if it is aborted.
   */
  async show(): Promise<{ result: FinishedRun; rtc: BackendName }> {
    const outputFolder = resolve(`sleap-rtc-demo-${timestamp()}`);
    const jobId = await this.#trainAndDetach(outputFolder);
    this.#parts.narrator.step("Reattach to the job from another client");
    this.#parts.narrator.command(`sleap-rtc follow ${jobId}`);
    await using room = new Room(this.#options);
    const job = room.jobWithId(jobId);
    const result = await this.#withScreen((watch) =>
      job.follow({ watch: onlyProgress(watch) }).then(resultOf)
    );
    this.#parts.narrator.passed("The job kept running without its client, and no output was lost");
    if (this.#rtc === undefined) throw new Error("The demo client did not connect to the worker");
    return { result, rtc: this.#rtc };
  }

  /** Trains until a simulated Ctrl-C, and returns the ID of the job, which keeps running. */
  async #trainAndDetach(outputFolder: string): Promise<JobId> {
    const packagePath = await this.#preparePackage();
    const detachment = new Detachment();
    const ctrlC = new AbortController();
    let jobId: string | undefined;
    let epochs = 0;
    const react = (event: SubmissionEvent) => {
      detachment.watch(event);
      if (event.type === "started") jobId = event.jobId;
      if (event.type !== "epoch") return;
      // Epochs are numbered from 0.
      epochs = event.epoch.epoch + 1;
      if (epochs >= DETACH_EPOCHS) ctrlC.abort("SIGINT");
    };
    const request = {
      packagePath,
      spec: specOf(basename(packagePath)),
      outputFolder,
      reattachMs: REATTACH_MS,
    };
    const { io, narrator, signal } = this.#parts;
    try {
      await using room = new Room(this.#options);
      await this.#withScreen((watch) =>
        room.run(request, {
          signal: ctrlC.signal,
          watch: (event) => {
            watch(event);
            react(event);
          },
        })
      );
    } catch (error) {
      if (!ctrlC.signal.aborted || signal.aborted) throw error;
      narrator.say("^C");
      detachment.printAdvice(error, false, { ...io, err: (line) => narrator.say(line) });
      if (jobId !== undefined && isJobId(jobId)) return jobId;
    }
    throw new Error(`The demo could not interrupt the training, which ran for ${epochs} epochs`);
  }

  /** Starts the training step and returns its package, generating a sample if none was given. */
  async #preparePackage(): Promise<string> {
    const { request, folder, narrator } = this.#parts;
    const path = request.file ?? join(folder, "sample.pkg.slp");
    if (request.file === undefined) await writeSample(path);
    const { labelledFrames, nodes, bytes } = await inspectPackage(path);
    const name = basename(path);
    narrator.step("Start training, then press Ctrl-C");
    if (request.file === undefined) narrator.command(`sleap-rtc demo --sample ${name}`);
    narrator.command(`sleap-rtc train ${request.file ?? name} --runner demo --epochs ${EPOCHS}`);
    const info = `${count(labelledFrames, "labelled frame")}, ${count(nodes.length, "keypoint")}`;
    narrator.say(`Labels ${name}: ${info}, ${formatBytes(bytes)}`);
    return path;
  }

  /** Runs `work` with a new screen for its events. */
  async #withScreen<T>(work: (watch: (event: SubmissionEvent) => void) => Promise<T>): Promise<T> {
    const { io, request } = this.#parts;
    const screen = new JobScreen(io, {
      json: false,
      clock: systemClock,
      showsSteps: true,
      ...(request.verbose ? { isVerbose: true } : { epochStep: EPOCH_STEP }),
    });
    try {
      return await work((event) => {
        if (event.type === "linked") this.#rtc = event.backend;
        screen.watch(event);
      });
    } finally {
      screen.close();
    }
  }
}

function specOf(name: string): JobSpec {
  const spec = decode({
    kind: "train",
    runner: "demo",
    package: name,
    run_name: "demo",
    max_epochs: EPOCHS,
  }, jobSpecSchema);
  if (spec.ok) return spec.value;
  throw new Error(`The demo's training job is invalid: ${spec.reason}`);
}

function timestamp(): string {
  return new Date().toISOString().replace(/\D/g, "").slice(0, 14);
}
