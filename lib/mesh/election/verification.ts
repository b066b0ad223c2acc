/** Tracks the `admin_verify` requests of one election, and which candidates have responded. */

import type { PeerId } from "../../base/id.ts";
import { addMs, FAR_PAST, type Instant } from "../../base/time.ts";

interface Check {
  readonly askedAt: Instant;
  answered: boolean;
}

/** A response counts only in the election during which it arrived. */
export class Verification {
  readonly #verifyMs: number;
  readonly #checks = new Map<PeerId, Check>();

  /** @param verifyMs The timeout for a response. */
  constructor(verifyMs: number) {
    this.#verifyMs = verifyMs;
  }

  /** Whether the candidate has been asked, or has responded unasked. */
  has(peerId: PeerId): boolean {
    return this.#checks.has(peerId);
  }

  /** Whether the candidate has responded. */
  hasAnswered(peerId: PeerId): boolean {
    return this.#checks.get(peerId)?.answered === true;
  }

  /** Records that a request was sent. */
  ask(peerId: PeerId, now: Instant): void {
    this.#checks.set(peerId, { askedAt: now, answered: false });
  }

  /** Records a response, even an unsolicited one. */
  answered(peerId: PeerId): void {
    this.#checks.getOrInsert(peerId, { askedAt: FAR_PAST, answered: true }).answered = true;
  }

  /** Returns the candidates that timed out, and forgets their requests. */
  takeSilent(now: Instant): PeerId[] {
    const silent: PeerId[] = [];
    for (const [peerId, { askedAt, answered }] of this.#checks) {
      if (!answered && now >= addMs(askedAt, this.#verifyMs)) silent.push(peerId);
    }
    for (const peerId of silent) this.#checks.delete(peerId);
    return silent;
  }

  /** Forgets a candidate. */
  dismiss(peerId: PeerId): void {
    this.#checks.delete(peerId);
  }

  /** Forgets all candidates except the `living`. */
  keep(living: ReadonlySet<PeerId>): void {
    for (const peerId of this.#checks.keys()) {
      if (!living.has(peerId)) this.#checks.delete(peerId);
    }
  }

  /** Ends the election. */
  clear(): void {
    if (this.#checks.size > 0) this.#checks.clear();
  }

  /** The deadlines of the outstanding requests. */
  get dueAts(): Instant[] {
    return [...this.#checks.values()]
      .filter(({ answered }) => !answered)
      .map(({ askedAt }) => addMs(askedAt, this.#verifyMs));
  }
}
