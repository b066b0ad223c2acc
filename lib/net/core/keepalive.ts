/**
 * Decides when a client's link to a worker is dead. It counts ticks instead of time, so that a
 * laptop's sleep does not count as the worker's silence.
 */

import { LIVENESS_TIMING } from "./liveness_timing.ts";

export type KeepaliveInput =
  /** Due every `keepaliveMs`. */
  | {
    readonly type: "tick";
    /** All bytes that the link has received, including those of an incomplete frame. */
    readonly receivedBytes: number;
    /** Changes whenever the addresses of this machine do. */
    readonly addresses: string;
  }
  /** A whole message or piece of a file has arrived. */
  | { readonly type: "heard"; readonly receivedBytes: number }
  /** The worker's socket to the server has closed, or was replaced. */
  | { readonly type: "worker_left" };

export type KeepaliveEffect =
  | { readonly type: "ping" }
  | { readonly type: "stalled"; readonly isStalled: boolean }
  | { readonly type: "close"; readonly silenceMs: number };

export class Keepalive {
  #addresses: string;
  #receivedBytes: number;
  #silenceMs = 0;
  /** Whether something besides the silence suggests that the link is dead. */
  #isSuspect = false;
  /** Whether the last sign of life was a part of a frame. The next may then take seconds. */
  #isTrickling = false;

  constructor(addresses: string, receivedBytes: number) {
    this.#addresses = addresses;
    this.#receivedBytes = receivedBytes;
  }

  /** Whether the worker has been silent for some seconds. */
  get isStalled(): boolean {
    return this.#silenceMs >= LIVENESS_TIMING.linkStallMs;
  }

  /** Handles one input, and returns the effects to perform, in order. */
  step(input: KeepaliveInput): KeepaliveEffect[] {
    const wasStalled = this.isStalled;
    if (input.type === "worker_left") this.#isSuspect = true;
    else if (input.type === "heard") this.#hear(input.receivedBytes, { isWhole: true });
    else this.#tick(input.receivedBytes, input.addresses);
    const { isStalled } = this;
    const effects: KeepaliveEffect[] = isStalled === wasStalled
      ? []
      : [{ type: "stalled", isStalled }];
    if (input.type !== "tick") return effects;
    const { suspectSilenceMs, linkSilenceMs } = LIVENESS_TIMING;
    const limitMs = this.#isSuspect && !this.#isTrickling ? suspectSilenceMs : linkSilenceMs;
    const isDead = this.#silenceMs > limitMs;
    effects.push(isDead ? { type: "close", silenceMs: this.#silenceMs } : { type: "ping" });
    return effects;
  }

  #tick(receivedBytes: number, addresses: string): void {
    // On a slow line, one frame takes longer than the limit, and answers queue behind it (invariant
    // 4 in docs/dev/liveness.md).
    if (receivedBytes !== this.#receivedBytes) this.#hear(receivedBytes, { isWhole: false });
    // A change of the network can break a connection without any error.
    if (addresses !== this.#addresses) this.#isSuspect = true;
    this.#addresses = addresses;
    this.#silenceMs += LIVENESS_TIMING.keepaliveMs;
  }

  #hear(receivedBytes: number, { isWhole }: { isWhole: boolean }): void {
    this.#isTrickling = !isWhole;
    this.#receivedBytes = receivedBytes;
    this.#silenceMs = 0;
    this.#isSuspect = false;
  }
}
