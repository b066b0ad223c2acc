/** Drives a `ClientJob` with named inputs, and renders its effects as short text. */

import { Failure } from "../../../lib/base/failure.ts";
import { isRequestId, type RequestId } from "../../../lib/base/id.ts";
import { type Instant, instant } from "../../../lib/base/time.ts";
import type { ClientJobEffect, ClientJobEnd } from "../../../lib/remote/core/client_effect.ts";
import type { ClientJobInput } from "../../../lib/remote/core/client_input.ts";
import { ClientJob } from "../../../lib/remote/core/client_job.ts";
import type { JobOperation } from "../../../lib/remote/core/job_operation.ts";
import type { WorkerJobMessage } from "../../../lib/remote/core/job_requests.ts";
import { JobState } from "../../../lib/remote/core/job_state.ts";
import type { Manifest } from "../../../lib/protocol/job/manifest.ts";
import type { JobRefusal } from "../../../lib/protocol/link/job_message.ts";
import { peer } from "../../mesh/peers.ts";
import { jobOf } from "../../mesh/queued.ts";
import { INPUTS, SPEC } from "../../worker/core/slot/slot_scene.ts";

const REFUSALS = ["busy", "unsuitable", "unknown_job", "over"] as const satisfies JobRefusal[];

export const RUN: JobOperation = { type: "run", spec: SPEC, inputs: INPUTS };

/** Local inputs, by name. */
const HAPPENINGS = {
  "started": { type: "started" },
  "linked": { type: "linked" },
  "lost": { type: "lost", failure: new Failure("worker_lost", "The link is gone") },
  "inputs sent": { type: "inputs_sent" },
  "folder held": { type: "folder_held" },
  "results home": { type: "results_home" },
  "given up": { type: "given_up", reason: "SIGINT" },
} as const satisfies Readonly<Record<string, ClientJobInput>>;

/** The worker's job events, by name. Each gets the next sequence number. */
const EVENTS = {
  runs: { type: "job_accepted", epochs_max: 3 },
  learns: { type: "job_metric", epoch: { epoch: 0, train_loss: 0.5, val_loss: null } },
  done: { type: "job_done", duration_ms: 1, results: INPUTS, stopped_early: false },
  cancelled: { type: "job_cancelled", duration_ms: 1 },
} as const;

/** The worker's answers to the latest request, by name. */
const ANSWERS = {
  lease: { type: "job_lease", lease_ms: 15_000 },
  following: { type: "job_following" },
} as const;

const NO_FILES: Manifest = { files: [] };
/** The worker's messages about the results, by name. */
const OFFERS = {
  "offer": { type: "transfer_offer", purpose: "results", manifest: INPUTS },
  "another offer": { type: "transfer_offer", purpose: "results", manifest: NO_FILES },
  "no results": { type: "transfer_failed", purpose: "results", reason: "None" },
} as const;

/** The name of an input. */
export type Happening =
  | keyof typeof HAPPENINGS
  | keyof typeof EVENTS
  | keyof typeof ANSWERS
  | keyof typeof OFFERS
  | typeof REFUSALS[number]
  | "not started"
  /** Advances the clock to the latest requested wake-up. */
  | "time";

export class ClientScene {
  /** The time that is passed to the job. */
  now: Instant = instant(0);
  readonly #job: ClientJob;
  readonly #state = new JobState();
  #questions = 0;
  #wakeAt = instant(0);

  constructor(aim: JobOperation, reattachMs = 0) {
    const newRequestId = () => questionId(++this.#questions);
    const job = { jobId: jobOf("mine"), worker: peer("gpu"), aim, reattachMs };
    this.#job = new ClientJob({ ...job, state: this.#state, newRequestId });
  }

  /** The ID of the latest request. */
  get asked(): RequestId {
    return questionId(this.#questions);
  }

  /** Applies `happening`, and returns its effects except wake-ups. */
  after(happening: Happening): string {
    if (happening === "time") {
      this.now = this.#wakeAt;
      return this.take({ type: "woke", at: this.now });
    }
    if (has(HAPPENINGS, happening)) return this.take(HAPPENINGS[happening]);
    return this.take({ type: "heard", message: this.word(happening) });
  }

  /** Like `after`, but for a raw input. */
  take(input: ClientJobInput): string {
    const effects = this.#job.step(input, this.now);
    for (const effect of effects) if (effect.type === "wake") this.#wakeAt = effect.at;
    return effects.filter(({ type }) => type !== "wake").map(line).join(", ");
  }

  /** Builds a worker's message. An answer refers to the request `back` before the latest. */
  word(
    said: Exclude<Happening, keyof typeof HAPPENINGS | "time">,
    back = 0,
    job = "mine",
  ): WorkerJobMessage {
    const job_id = jobOf(job);
    const { sequence } = this.#state.heard;
    if (has(EVENTS, said)) return { ...EVENTS[said], job_id, attempt: 1, sequence: sequence + 1 };
    if (has(OFFERS, said)) return { ...OFFERS[said], job_id };
    const stamp = { request_id: questionId(this.#questions - back), job_id };
    if (said === "following") return { type: "job_following", ...stamp, after_sequence: sequence };
    if (has(ANSWERS, said)) return { ...ANSWERS[said], ...stamp };
    if (said === "not started") {
      return {
        type: "job_refused",
        ...stamp,
        code: "unsuitable",
        reason: "Not yet",
        is_early: true,
      };
    }
    return { type: "job_refused", ...stamp, code: said, reason: "So" };
  }
}

function has<T extends object>(names: T, name: string): name is keyof T & string {
  return Object.hasOwn(names, name);
}

function questionId(number: number): RequestId {
  const id = `question-${number}`;
  if (!isRequestId(id)) throw new Error(`Invalid request ID: ${id}`);
  return id;
}

function line(effect: ClientJobEffect): string {
  switch (effect.type) {
    case "say":
      return effect.message.type;
    case "tell":
      return `tell ${effect.event.type}`;
    case "ended":
      return endLine(effect.end);
    default:
      return effect.type.replaceAll("_", " ");
  }
}

function endLine(end: ClientJobEnd): string {
  if (end.type === "done") return end.type;
  const why = end.type === "failed" ? end.reason : end.cause;
  if (why instanceof Failure) return `${end.type}: ${why.kind}`;
  return `${end.type}: ${
    typeof why === "object" && why !== null && "code" in why ? why.code : why
  }`;
}
