/**
 * Measures how long the old admin had been silent when a new one was elected. An election starts only
 * once the admin is declared dead, but the room has had no working admin since it fell silent.
 */

import { type Instant, msBetween } from "../../base/time.ts";

export class AdminSilence {
  #silence: { readonly since: Instant; readonly term: number } | undefined;

  /** Records that the admin of `term` is suspected or dead, and when it was last heard. */
  onSilent(heardAt: Instant, term: number): void {
    this.#silence ??= { since: heardAt, term };
  }

  /** Records that the admin is responsive. */
  onAlive(): void {
    this.#silence = undefined;
  }

  /**
   * Ends the silence with the election of `term`, and returns its length. After a skipped term it is 0:
   * the room had another admin meanwhile, while this worker was cut off.
   */
  end(term: number, now: Instant): number {
    const silence = this.#silence;
    this.#silence = undefined;
    return silence === undefined || term > silence.term + 1 ? 0 : msBetween(silence.since, now);
  }
}
