/**
 * Simulates a supervised trainer, which survives its worker but not a power cut. The worker reads
 * its output from this object instead of the files in `run/`.
 */

import type { JobId } from "../../../../lib/base/id.ts";
import { below, type Random } from "../../../../lib/base/random.ts";
import type { StopRequest } from "../../../../lib/files/jobs/run_folder.ts";
import type { EndRequest } from "../../../../lib/protocol/job/run.ts";
import type { Timeline } from "../base/timeline.ts";

/** One item of a trainer's output: a row of its log, or a printed line. */
export type TrainerWord =
  | { readonly type: "row"; readonly epoch: number }
  | { readonly type: "line"; readonly text: string };

/** `lost` means that the trainer is gone and its supervisor recorded no exit. */
export type TrainerState = "runs" | "ended_well" | "ended_badly" | "terminated" | "lost";

/** The exit code of a trainer that fails by itself. */
export const FAILURE_CODE = 1;

const EPOCHS_MAX = 6;
const EPOCH_MS_MIN = 100;
const EPOCH_MS_MAX = 3_000;
/** The longest times that a trainer takes to obey a cancel or a stop. */
const CANCEL_MS_MAX = 2_000;
const STOP_MS_MAX = 6_000;

export class JobTrainer {
  readonly jobId: JobId;
  readonly #timeline: Timeline;
  readonly #random: Random;
  readonly #words: TrainerWord[] = [];
  readonly #epochs: number;
  #state: TrainerState = "runs";
  #stopRequest: StopRequest | undefined;
  #changed = () => {};

  constructor(jobId: JobId, timeline: Timeline, random: Random) {
    this.jobId = jobId;
    this.#timeline = timeline;
    this.#random = random;
    this.#epochs = 1 + below(EPOCHS_MAX, random);
    this.#train(0);
  }

  /** Its output so far. */
  get words(): readonly TrainerWord[] {
    return this.#words;
  }

  get state(): TrainerState {
    return this.#state;
  }

  /** The request to end. It is stored, so a restarted worker reads it too. */
  get stopRequest(): StopRequest | undefined {
    return this.#stopRequest;
  }

  /** Calls `changed` on every change, replacing the listener of an earlier incarnation. */
  follow(changed: () => void): void {
    this.#changed = changed;
  }

  /** Asks the trainer to end. Some trainers ignore `stop`, but all obey `cancel`. */
  end(how: EndRequest): void {
    if (this.#stopRequest === "cancel") return;
    this.#stopRequest = how;
    const isHeeded = how === "cancel" || this.#random.next() < 0.8;
    const delayMs = below(how === "cancel" ? CANCEL_MS_MAX : STOP_MS_MAX, this.#random);
    if (isHeeded) this.#timeline.after(delayMs, () => this.#over("ended_well"));
  }

  /** Kills the trainer together with its supervisor, as a power cut does. */
  lose(): void {
    this.#over("lost");
  }

  /** Sends SIGTERM, as a shutdown does. Its supervisor may get the signal too late to record that. */
  terminate(): void {
    if (this.#state !== "runs") return;
    if (this.#random.next() < 0.5) this.#stopRequest ??= "quit";
    this.#over("terminated");
  }

  #train(epoch: number): void {
    this.#timeline.after(EPOCH_MS_MIN + below(EPOCH_MS_MAX, this.#random), () => {
      if (this.#state !== "runs") return;
      if (epoch === this.#epochs) {
        return this.#over(this.#random.next() < 0.8 ? "ended_well" : "ended_badly");
      }
      if (this.#random.next() < 0.3) this.#words.push({ type: "line", text: `Epoch ${epoch}` });
      this.#words.push({ type: "row", epoch });
      this.#train(epoch + 1);
      this.#changed();
    });
  }

  #over(state: TrainerState): void {
    if (this.#state !== "runs") return;
    this.#state = state;
    this.#changed();
  }
}
