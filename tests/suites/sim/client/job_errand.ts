/**
 * Performs the effects of the real `ClientJob` over a simulated link. It is the counterpart of
 * `lib/remote/run/job_driver.ts`, with timed transfers instead of files.
 */

import { Failure } from "../../../../lib/base/failure.ts";
import { isRequestId, type JobId, type PeerId, type RequestId } from "../../../../lib/base/id.ts";
import { type Instant, msBetween } from "../../../../lib/base/time.ts";
import type { ClientJobEffect, ClientJobEnd } from "../../../../lib/remote/core/client_effect.ts";
import type { ClientJobInput } from "../../../../lib/remote/core/client_input.ts";
import type { ClientJob, ClientJobOptions } from "../../../../lib/remote/core/client_job.ts";
import type { JobOperation } from "../../../../lib/remote/core/job_operation.ts";
import type { JobState } from "../../../../lib/remote/core/job_state.ts";
import { sha256Of } from "../../../../lib/files/transfer/file_digest.ts";
import {
  jobFromClientSchema,
  type JobFromWorker,
  type JobMessage,
} from "../../../../lib/protocol/link/job_message.ts";
import type { TransferMessage } from "../../../../lib/protocol/link/transfer_message.ts";
import type { GpuNeeds } from "../../../../lib/protocol/worker/gpu_fit.ts";
import type { JobWatcher } from "../job/job_watcher.ts";
import type { ClientReferee } from "../referee/client_referee.ts";

const INPUTS = { files: [{ path: "fly.pkg.slp", bytes: 7, sha256: sha256Of("a".repeat(64)) }] };
/** Builds the aim of running a demo training. */
export function runAim({ gpus, min_gpu_memory_mb }: GpuNeeds): JobOperation {
  const spec = { kind: "train", runner: "demo", package: "fly.pkg.slp", run_name: "fly" };
  return {
    type: "run",
    spec: { ...spec, ...(gpus && { gpus }) },
    inputs: INPUTS,
    minGpuMemoryMb: min_gpu_memory_mb,
  };
}
const CLIENT_WORDS: ReadonlySet<string> = new Set(
  jobFromClientSchema.options.map(({ shape }) => shape.type.value),
);
/** How long a client tries to reconnect to a lost worker. */
export const REATTACH_MS = 30_000;
/** How long an upload may stall before the link is closed. */
const STALLED_MS = 30_000;
const ALIVE_MS = 5_000;
/** The delay before a dial that could not start is reported as failed. */
const UNREACHED_MS = 3_000;
const RECEIVE_MS = 500;

/** Messages from simulated workers, which never answer `unknown_request`. */
type Said = JobFromWorker | TransferMessage;

/** Creates a client's job state machine: the real one, or one with a planted fault. */
export type ClientJobFactory = (options: ClientJobOptions) => Pick<ClientJob, "step">;

/** A connection to one worker at a time. */
export interface ErrandLine {
  /** Starts to dial, and returns whether that was possible. */
  call(worker: PeerId): boolean;
  say(message: JobMessage | TransferMessage): void;
  hangUp(): void;
}

export interface ErrandOptions {
  readonly client: PeerId;
  readonly worker: PeerId;
  readonly jobId: JobId;
  readonly aim: JobOperation;
  readonly state: JobState;
  readonly line: ErrandLine;
  readonly createClientJob: ClientJobFactory;
  readonly referee: ClientReferee;
  readonly watcher: JobWatcher;
  readonly now: () => Instant;
  readonly after: (delayMs: number, action: () => void) => void;
  /** Called once the worker has the job. */
  readonly settled: () => void;
  readonly ended: (end: ClientJobEnd) => void;
}

/** Drives one job at one worker, in one client process. */
export class JobErrand {
  readonly #options: ErrandOptions;
  readonly #job: Pick<ClientJob, "step">;
  readonly #inputs: ClientJobInput[] = [];
  #isStepping = false;
  #isStartAsked = false;
  #isOver = false;
  /** Counts closed links, so that actions scheduled for an earlier link are skipped. */
  #links = 0;
  #questions = 0;

  constructor(options: ErrandOptions) {
    const { aim, createClientJob, jobId, state, worker } = options;
    this.#options = options;
    const newRequestId = () => questionId(++this.#questions);
    const reattachMs = aim.type === "end" ? 0 : REATTACH_MS;
    this.#job = createClientJob({ jobId, worker, aim, state, reattachMs, newRequestId });
  }

  /** Whether `job_start` was sent, so that the job may be running. */
  get isStartAsked(): boolean {
    return this.#isStartAsked;
  }

  begin(): void {
    this.#push({ type: "started" });
  }

  /** Handles the opening of the link. */
  opened(): void {
    this.#push({ type: "linked" });
    this.#giveSigns();
  }

  /** Handles the end of the link, even if it never opened. */
  closed(): void {
    this.#links++;
    this.#push({ type: "lost", failure: new Failure("worker_lost", "The line is gone") });
  }

  /** Handles a message from the worker. */
  hear(message: JobMessage | TransferMessage): void {
    if (this.#isOver || !isWorkerWord(message)) return;
    if (!("job_id" in message) || message.job_id !== this.#options.jobId) return;
    this.#show(message);
    if (message.type === "transfer_done") return this.#push({ type: "inputs_sent" });
    const isUnsent = message.type === "transfer_failed" && message.purpose === "inputs";
    if (!isUnsent) return this.#push({ type: "heard", message });
    this.#push({ type: "given_up", reason: new Failure("job_refused", message.reason) });
  }

  /** Simulates Ctrl-C. `ended` is called afterwards. */
  giveUp(): void {
    this.#push({ type: "given_up", reason: "SIGINT" });
  }

  /** Simulates a kill. No further callback is made. */
  die(): void {
    this.#isOver = true;
  }

  #push(input: ClientJobInput): void {
    if (this.#isOver) return;
    this.#inputs.push(input);
    if (this.#isStepping) return;
    const { now, referee } = this.#options;
    this.#isStepping = true;
    for (let next = this.#inputs.shift(); next !== undefined; next = this.#inputs.shift()) {
      const effects = this.#job.step(next, now());
      referee.stepped(this.#options, next, effects);
      for (const effect of effects) this.#perform(effect);
    }
    this.#isStepping = false;
  }

  #perform(effect: ClientJobEffect): void {
    const { line, now, settled } = this.#options;
    switch (effect.type) {
      case "link":
        return this.#call();
      case "say":
        this.#isStartAsked ||= effect.message.type === "job_start";
        return line.say(effect.message);
      case "send_inputs":
        return this.#send();
      case "hold_folder":
        return this.#push({ type: "folder_held" });
      case "receive":
        return this.#onLink(RECEIVE_MS, () => this.#push({ type: "results_home" }));
      case "close":
        this.#links++;
        return line.hangUp();
      case "settled":
        return settled();
      case "tell":
        return;
      case "wake":
        return this.#options.after(
          msBetween(now(), effect.at),
          () => this.#push({ type: "woke", at: effect.at }),
        );
      case "ended":
        this.#isOver = true;
        return this.#options.ended(effect.end);
    }
    effect satisfies never;
  }

  #call(): void {
    const { line, worker } = this.#options;
    if (!line.call(worker)) this.#onLink(UNREACHED_MS, () => this.closed());
  }

  #send(): void {
    const { jobId: job_id, line } = this.#options;
    line.say({ type: "transfer_offer", job_id, purpose: "inputs", manifest: INPUTS });
    this.#onLink(STALLED_MS, () => {
      if (this.#isStartAsked) return;
      line.hangUp();
      this.closed();
    });
  }

  /** Sends keepalives while the link is open. */
  #giveSigns(): void {
    this.#onLink(ALIVE_MS, () => {
      this.#options.line.say({ type: "job_alive" });
      this.#giveSigns();
    });
  }

  #onLink(delayMs: number, action: () => void): void {
    const link = this.#links;
    this.#options.after(delayMs, () => {
      if (this.#links === link && !this.#isOver) action();
    });
  }

  /** Reports a received message to the watcher. */
  #show(message: Exclude<Said, { type: "job_alive" }>): void {
    const { client, jobId, state, watcher } = this.#options;
    const { sequence } = state.heard;
    if ("sequence" in message) {
      if (message.sequence === sequence + 1) watcher.heard(client, message);
      else watcher.misheard(client, message, sequence);
    } else if (message.type === "job_refused") {
      if (sequence > 0 && message.code !== "over") watcher.denied(client, jobId, message.code);
    } else if (message.type === "transfer_offer") {
      watcher.offered(client, jobId, message.manifest);
    } else if (message.type === "transfer_failed" && message.purpose === "results") {
      watcher.withheld(client, jobId, message.reason);
    }
  }
}

/** Narrows a link message to those that a worker sends. */
function isWorkerWord(message: JobMessage | TransferMessage): message is Said {
  return !CLIENT_WORDS.has(message.type);
}

/** Builds a request ID from a number. */
export function questionId(number: number): RequestId {
  const id = `question-${number}`;
  if (!isRequestId(id)) throw new Error(`Expected a request id, got ${id}`);
  return id;
}
