/**
 * Replays missed job events to the clients of a simulated worker, as
 * `lib/worker/jobs/event_replays.ts` does.
 */

import type { JobId, LinkId } from "../../../../lib/base/id.ts";
import type { JobEvent } from "../../../../lib/protocol/link/job_message.ts";
import type { JobEffect } from "../../../../lib/worker/core/jobs/job_effect.ts";

type Replay = Extract<JobEffect, { type: "replay" }>;

export interface JobReplaysOptions {
  readonly eventsOf: (jobId: JobId) => readonly JobEvent[];
  /** Runs an action after a disk read's delay. */
  readonly soon: (action: () => void) => void;
  readonly tell: (linkId: LinkId, event: JobEvent) => void;
  readonly caughtUp: (replay: Replay) => void;
}

/** The replays of one worker incarnation, at most one per link. */
export class JobReplays {
  readonly #options: JobReplaysOptions;
  readonly #underway = new Map<LinkId, Replay>();

  constructor(options: JobReplaysOptions) {
    this.#options = options;
  }

  /** Replays in two passes. The second sends the events that were logged during the first. */
  begin(replay: Replay): void {
    const { caughtUp, soon } = this.#options;
    const { afterSequence, linkId } = replay;
    this.#underway.set(linkId, replay);
    soon(() => {
      const told = this.#tell(replay, afterSequence);
      soon(() => {
        this.#tell(replay, told);
        if (this.#underway.get(linkId) !== replay) return;
        this.#underway.delete(linkId);
        caughtUp(replay);
      });
    });
  }

  /** Cancels the replay on a link. */
  end(linkId: LinkId): void {
    this.#underway.delete(linkId);
  }

  /**
   * Sends the events from index `first` on, unless the replay was cancelled. Returns the next
   * index.
   */
  #tell(replay: Replay, first: number): number {
    if (this.#underway.get(replay.linkId) !== replay) return first;
    const events = this.#options.eventsOf(replay.jobId).slice(first);
    for (const event of events) this.#options.tell(replay.linkId, event);
    return first + events.length;
  }
}
