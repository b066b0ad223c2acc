/** Defines the job events that a simulation reports to its observers. */

import type { JobId, LinkId, PeerId } from "../../../../lib/base/id.ts";
import type { Manifest } from "../../../../lib/protocol/job/manifest.ts";
import type {
  JobEvent,
  JobMessage,
  JobRefusal,
} from "../../../../lib/protocol/link/job_message.ts";
import type { TransferMessage } from "../../../../lib/protocol/link/transfer_message.ts";
import type { SlotWork } from "../../../../lib/protocol/worker/worker.ts";
import type { JobEffect } from "../../../../lib/worker/core/jobs/job_effect.ts";
import type { JobInput } from "../../../../lib/worker/core/jobs/job_input.ts";
import type { SimTime } from "../base/timeline.ts";

/** The published status of each of a worker's slots. */
export type Shown = readonly SlotWork[];

/** A job that holds slots. */
export interface WatchedJob {
  readonly jobId: JobId;
  readonly slots: readonly number[];
  /** The sequence number of its latest event, or `undefined` before it starts. */
  sequence: number | undefined;
}

/** A job service, as a watcher sees it. */
export interface WatchedJobService {
  /** The worker's name, which is the same in every incarnation. */
  readonly name: string;
  readonly jobs: readonly WatchedJob[];
  /** Whether it refuses new jobs. */
  readonly isClosed: boolean;
  /** The status that it publishes. */
  readonly shown: Shown;
  /** Its status in its own replica of the room state. Absent if the simulation has no room. */
  readonly known: Shown | undefined;
  /** Returns why it cannot run the job in those slots now, or `undefined` if it can. */
  lackingFor(jobId: JobId, slots: readonly number[], memoryMb: number): string | undefined;
  /** The virtual time from which deadlines apply to it. Before that, it was paused or slow. */
  readonly settledAt: SimTime;
}

export interface JobWatcher {
  /** Called after a worker's job state machine has stepped, before its effects are performed. */
  stepped(service: WatchedJobService, input: JobInput, effects: readonly JobEffect[]): void;
  /** Called after those effects are performed. */
  settled(service: WatchedJobService): void;
  /** Called when a worker sends a message on a link. */
  tells(service: WatchedJobService, linkId: LinkId, message: JobMessage | TransferMessage): void;
  /** Called when a trainer starts. `beside` is another job that is running on one of its GPUs. */
  begins(service: WatchedJobService, jobId: JobId, beside: JobId | undefined): void;
  /** Called when a client receives the next event of its job in sequence. */
  heard(client: PeerId, event: JobEvent): void;
  /** Called when a client receives an event out of sequence, although its link loses nothing. */
  misheard(client: PeerId, event: JobEvent, heard: number): void;
  /** Called when a client is offered the results of its job. */
  offered(client: PeerId, jobId: JobId, results: Manifest): void;
  /** Called when a client is refused the results of its finished job. */
  withheld(client: PeerId, jobId: JobId, reason: string): void;
  /** Called when a client may not follow a job from which it has already received events. */
  denied(client: PeerId, jobId: JobId, code: JobRefusal): void;
}

/** A watcher that does nothing. */
export const NOBODY: JobWatcher = {
  stepped() {},
  settled() {},
  tells() {},
  begins() {},
  heard() {},
  misheard() {},
  offered() {},
  withheld() {},
  denied() {},
};

/** Wraps `watcher` so that `stepped` is called before it at each step. */
export function watchedBy(watcher: JobWatcher, stepped: JobWatcher["stepped"]): JobWatcher {
  return {
    stepped: (service, input, effects) => {
      stepped(service, input, effects);
      watcher.stepped(service, input, effects);
    },
    settled: (service) => watcher.settled(service),
    tells: (service, linkId, message) => watcher.tells(service, linkId, message),
    begins: (service, jobId, beside) => watcher.begins(service, jobId, beside),
    heard: (client, event) => watcher.heard(client, event),
    misheard: (client, event, heard) => watcher.misheard(client, event, heard),
    offered: (client, jobId, results) => watcher.offered(client, jobId, results),
    withheld: (client, jobId, reason) => watcher.withheld(client, jobId, reason),
    denied: (client, jobId, code) => watcher.denied(client, jobId, code),
  };
}
