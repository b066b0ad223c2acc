/** Prints a readable trace of each step of a simulation. */

import type { Effect } from "../../../lib/mesh/step/effect.ts";
import type { Input } from "../../../lib/mesh/step/input.ts";
import type { JobEffect } from "../../../lib/worker/core/jobs/job_effect.ts";
import type { JobInput } from "../../../lib/worker/core/jobs/job_input.ts";
import type { Timeline } from "./base/timeline.ts";

export class Trace {
  readonly #timeline: Timeline;
  readonly #write: ((line: string) => void) | undefined;

  /** Without `write`, tracing is off and costs nothing. */
  constructor(timeline: Timeline, write: ((line: string) => void) | undefined) {
    this.#timeline = timeline;
    this.#write = write;
  }

  /** Records an event in the room, such as a fault. */
  note(what: string): void {
    this.#write?.(`${this.#at} ### ${what}`);
  }

  /** Records a step of a worker's mesh node. */
  stepped(name: string, input: Input, effects: readonly Effect[]): void {
    this.#write?.(`${this.#at} ${name} < ${JSON.stringify(input)}`);
    for (const effect of effects) {
      this.#write?.(`${this.#at} ${name}     > ${JSON.stringify(effect)}`);
    }
  }

  /** Records a step of a worker's job state machine. */
  jobStepped(name: string, input: JobInput, effects: readonly JobEffect[]): void {
    this.#write?.(`${this.#at} ${name} jobs < ${JSON.stringify(input)}`);
    for (const effect of effects) {
      this.#write?.(`${this.#at} ${name} jobs > ${JSON.stringify(effect)}`);
    }
  }

  get #at(): string {
    return (this.#timeline.now / 1000).toFixed(3);
  }
}
