/** Calls the ports that a simulated worker remembers, under the real `Redial`. */

import { isLinkId, type PeerId } from "../../../../lib/base/id.ts";
import { FAR_FUTURE, type Instant } from "../../../../lib/base/time.ts";
import { Redial, type RedialInput } from "../../../../lib/net/core/redial.ts";
import type { Surroundings } from "./surroundings.ts";
import type { WorkerLife } from "./worker_life.ts";

/** The timeout of a call. */
const CALL_MS = 5_000;

export class PortCalls {
  readonly #life: WorkerLife;
  readonly #around: Surroundings;
  readonly #redial: Redial;
  /** The address at which each worker was last known. */
  readonly #ports = new Map<PeerId, string>();
  #wakeAt: Instant = FAR_FUTURE;
  #calls = 0;

  constructor(life: WorkerLife, around: Surroundings) {
    this.#life = life;
    this.#around = around;
    this.#redial = new Redial(around.random);
  }

  remember(worker: PeerId): void {
    this.#ports.set(worker, this.#around.server.network.addressOf(worker));
  }

  step(input: RedialInput): void {
    const { process } = this.#life;
    for (const worker of this.#redial.step(input, process.now)) this.#call(worker);
    const at = this.#redial.wakeAt;
    if (at === this.#wakeAt || at === FAR_FUTURE) return;
    this.#wakeAt = at;
    process.at(at, () => process.enqueue(() => this.#wake()));
  }

  #wake(): void {
    const unlinked = [...this.#ports.keys()].filter((worker) => !this.#isLinked(worker));
    this.step({ type: "woke", unlinked });
  }

  #call(worker: PeerId): void {
    const { links, server: { network }, listenerAt } = this.#around;
    const life = this.#life;
    const listener = listenerAt(worker);
    const isAnswered = listener?.state === "running" &&
      this.#ports.get(worker) === network.addressOf(worker) &&
      network.passesBothWays(life.name, worker);
    life.process.later(isAnswered ? 0 : CALL_MS, () => this.step({ type: "call_ended", worker }));
    if (!isAnswered) return;
    const linkId = `${life.name}.${life.incarnation}.call.${++this.#calls}`;
    if (!isLinkId(linkId)) throw new Error(`Invalid link ID: ${linkId}`);
    links.call(life, listener, linkId, CALL_MS);
  }

  #isLinked(worker: PeerId): boolean {
    return this.#around.links.endsOf(this.#life)
      .some(({ peerId, state }) => peerId === worker && state === "open");
  }
}
