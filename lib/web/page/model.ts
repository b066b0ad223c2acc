/**
 * Defines the data of the overview, shared by the server and the browser. Times are Unix
 * milliseconds.
 */

import type { StateLabel } from "../../client/view/state_label.ts";

/** What a GPU is doing. `paused` takes no jobs for now; `down` has failed or does not respond. */
export type PageGpuState = "free" | "reserved" | "busy" | "paused" | "down";

/** One GPU of a worker, or its CPU. */
export interface PageGpu {
  /** Null for a CPU. */
  readonly number: number | null;
  readonly model: string;
  readonly state: PageGpuState;
  /** The state in a few words, or the job that has the GPU. */
  readonly note: string;
  /** Such as `12m left`, or empty. */
  readonly timeLeft: string;
  readonly totalMb: number;
  readonly usedMb: number | null;
}

/** One worker. */
export interface PageWorker {
  readonly id: string;
  readonly name: string;
  readonly isAdmin: boolean;
  readonly isAlive: boolean;
  /** A note on anything unusual, or empty. */
  readonly note: string;
  readonly gpus: readonly PageGpu[];
}

/** The path that a link takes. */
export type PagePath = "local" | "internet" | "worker" | "relay" | "unknown";

/** A link from a worker to another worker or to a client. */
export interface PageLink {
  /** The ids of its ends. */
  readonly from: string;
  readonly to: string;
  /** The name of the far end, if that is a client. */
  readonly client: string | null;
  readonly path: PagePath;
  readonly rttMs: number | null;
  /** Both directions together. */
  readonly bytesPerS: number | null;
  /** Whether most of the traffic goes towards `from`. */
  readonly isInbound: boolean;
}

/** The losses after an epoch. Epochs count from 1. */
export type PagePoint = readonly [epoch: number, train: number | null, validation: number | null];

/** The progress of one model of a training. */
export interface PageJobModel {
  /** The task that trains it. A job that is not split is its own task. */
  readonly taskId: string;
  /** Its position among the models of that task, from 1. */
  readonly number: number;
  /** Its type, or its setting in a sweep. The only model of a job may have no name. */
  readonly name: string;
  /** A job state, or `not trained` if its task ended before reaching it. */
  readonly state: StateLabel | "not trained";
  readonly worker: string;
  readonly failure: string;
  /** Such as `Epoch 12 of 50`. */
  readonly progress: string;
  /** From 0 to 1, if the total is known. */
  readonly share: number | null;
  readonly curve: readonly PagePoint[];
}

/** A job, or one of its tasks. */
export interface PageJob {
  /** Names its current run and worker. */
  readonly id: string;
  /** The ID that commands accept. */
  readonly jobId: string;
  readonly name: string;
  /** The model that it predicts with. Empty for other people's jobs. */
  readonly model: string;
  /** `train`, `track` or `run`; empty for other people's jobs. */
  readonly kind: string;
  /** For a batch of this computer: the job that began its study, and `track`, `resume` or `export`. */
  readonly step?: { readonly first: string; readonly kind: string };
  readonly owner: string;
  /** Empty if it has none, or several. */
  readonly worker: string;
  readonly state: StateLabel;
  /** Whether any of its videos is known to have a quality flag. */
  readonly isFlagged: boolean;
  /** How many of its videos or models run. Any other job counts as one. */
  readonly running: number;
  /** Whether it is queued or running. */
  readonly isActive: boolean;
  readonly endedAtMs: number | null;
  /** Its progress as text, such as `Epoch 12 of 50`. */
  readonly progress: string;
  /** From 0 to 1, if the total is known. */
  readonly share: number | null;
  /** How long it has left, or how long it took. */
  readonly time: string;
  /** Empty unless it trains. */
  readonly models: readonly PageJobModel[];
}

/** A job in the queue. */
export interface PageRequest {
  readonly id: string;
  readonly name: string;
  readonly owner: string;
  readonly sinceMs: number;
  /** The queue position, from 1. Null while its client is offline. */
  readonly place: number | null;
  readonly reasons: readonly string[];
}

/** One line of the timeline. */
export interface PageEvent {
  readonly id: string;
  readonly atMs: number;
  readonly kind: "worker" | "election" | "job" | "trouble";
  readonly text: string;
}

/** One person's GPU time this week. */
export interface PageUsage {
  readonly person: string;
  readonly gpuMs: number;
}

/** Everything on the page. */
export interface PageModel {
  readonly room: string;
  /** Why the rest may be out of date; empty if it is current. */
  readonly warning: string;
  /** Whether the room's server is unreachable. The workers may still keep the page current. */
  readonly isServerDown: boolean;
  readonly workers: readonly PageWorker[];
  readonly gpus: { readonly free: number; readonly total: number };
  readonly links: readonly PageLink[];
  /** In the order of `sleap-rtc jobs`. */
  readonly jobs: readonly PageJob[];
  /** Whether the first list of jobs is still to come. */
  readonly isLoadingJobs: boolean;
  readonly queue: readonly PageRequest[];
  /** Newest first. */
  readonly events: readonly PageEvent[];
  /** Heaviest users first. */
  readonly usage: readonly PageUsage[];
}

/** The page before anything is known. */
export const BLANK_PAGE: PageModel = {
  room: "",
  warning: "",
  isServerDown: false,
  workers: [],
  gpus: { free: 0, total: 0 },
  links: [],
  jobs: [],
  isLoadingJobs: true,
  queue: [],
  events: [],
  usage: [],
};

/** One row of `GET /api/models`. If the room is unreachable, the answer is a string that says so. */
export interface PageTrainedModel {
  readonly name: string;
  /** Its training, if it is on this computer. */
  readonly jobId: string | null;
  readonly type: string;
  readonly trainedAtMs: number;
  readonly frames: string;
  readonly error: string;
  /** The frames and files that the error was measured on. */
  readonly measuredOn: string;
  /** Why the error is missing or incomplete. */
  readonly warning: string;
  /** Where it is, and who has published it. */
  readonly place: string;
}
