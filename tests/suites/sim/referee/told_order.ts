/**
 * Checks that each link carries a job's events in order, starting where the worker said that it
 * would.
 */

import type { JobId, LinkId } from "../../../../lib/base/id.ts";
import type { JobMessage } from "../../../../lib/protocol/link/job_message.ts";
import type { TransferMessage } from "../../../../lib/protocol/link/transfer_message.ts";
import type { JobEffect } from "../../../../lib/worker/core/jobs/job_effect.ts";
import type { WatchedJobService } from "../job/job_watcher.ts";
import { Violation } from "./violation.ts";

/** The last event of a job that was sent on a link. */
interface JobPlace {
  readonly jobId: JobId;
  readonly sequence: number;
}

/** Tracks the event order on all links of one simulation. */
export class ToldOrder {
  readonly #places = new Map<WatchedJobService, Map<LinkId, JobPlace>>();

  /** Records the start of a replay of missed events. */
  replays(
    service: WatchedJobService,
    { afterSequence: sequence, jobId, linkId }: Extract<JobEffect, { type: "replay" }>,
  ): void {
    this.#placesAt(service).set(linkId, { jobId, sequence });
  }

  /** Checks a message that a worker sends on a link. */
  tells(service: WatchedJobService, linkId: LinkId, message: JobMessage | TransferMessage): void {
    if (!("job_id" in message)) return;
    const places = this.#placesAt(service);
    const { job_id: jobId } = message;
    const place = places.get(linkId);
    const told = place?.jobId === jobId ? place.sequence : undefined;
    if (message.type === "job_following") {
      // A request to end the job during a replay does not skip the rest of the replay.
      const sequence = Math.min(message.after_sequence, told ?? Infinity);
      places.set(linkId, { jobId, sequence });
    } else if ("sequence" in message) {
      const { sequence } = message;
      const wanted = (told ?? 0) + 1;
      if (sequence !== wanted) {
        throw new Violation(`${service.name} tells word ${sequence} of ${jobId}, not ${wanted}`);
      }
      places.set(linkId, { jobId, sequence });
    }
  }

  #placesAt(service: WatchedJobService): Map<LinkId, JobPlace> {
    const places = this.#places.get(service) ?? new Map<LinkId, JobPlace>();
    this.#places.set(service, places);
    return places;
  }
}
