/** Runs one `ClusterNode` over Redis, from joining until it leaves or is fenced. */

import { errorMessage } from "../../lib/base/error_message.ts";
import type { Clock } from "../../lib/base/time.ts";
import type { Meter } from "../metrics/metric_event.ts";
import type { ServerId } from "../ownership/bus.ts";
import { ClusterNode } from "../ownership/node.ts";
import type { ClusterEffect, ClusterInput, ClusterNodeOptions } from "../ownership/step.ts";
import { StepQueue } from "../socket/step_queue.ts";
import { RedisBus } from "./redis_bus.ts";

/**
 * Renewals per lease period. Lower: a shorter pause loses the lease, and dead servers are found
 * later.
 */
const RENEWALS = 10;

/** The effects that a session passes on to its server. */
export type ServerEffect = Exclude<ClusterEffect, { kind: "command" | "fenced" }>;

export interface ClusterSessionOptions extends ClusterNodeOptions {
  readonly url: string;
  readonly address: string;
  readonly clock: Clock;
  readonly meter: Meter;
  perform(effect: ServerEffect): void;
}

export class ClusterSession {
  readonly id: ServerId;
  readonly node: ClusterNode;
  readonly #options: ClusterSessionOptions;
  readonly #bus: RedisBus;
  readonly #steps = new StepQueue((input: ClusterInput) => this.#step(input));
  readonly #joined = Promise.withResolvers<undefined>();
  readonly #ended = Promise.withResolvers<string>();

  constructor(options: ClusterSessionOptions) {
    this.id = options.id;
    this.node = new ClusterNode(options);
    this.#options = options;
    this.#bus = new RedisBus({
      ...options,
      onEvent: (event) => {
        this.step({ kind: "bus", event });
        if (event.kind === "renewed") this.#joined.resolve(undefined);
      },
      onFailure: (reason) => this.#end(reason),
    });
  }

  /** Resolves with the reason when the session ends. */
  get ended(): Promise<string> {
    return this.#ended.promise;
  }

  /**
   * Resolves once the server holds a lease, or with the reason why it failed.
   *
   * @param previous This server's last session. Ending it frees its rooms before its lease expires.
   */
  async join(previous?: ServerId): Promise<string | undefined> {
    try {
      await this.#bus.open();
      if (previous !== undefined) this.#bus.send({ kind: "leave", server: previous });
      const renew = () => this.step({ kind: "renew" });
      const timer = setInterval(renew, this.#options.leaseMs / RENEWALS);
      void this.ended.then(() => clearInterval(timer));
      renew();
    } catch (error) {
      this.#end(errorMessage(error));
    }
    return await Promise.race([this.#joined.promise, this.ended]);
  }

  step(input: ClusterInput): void {
    this.#steps.push(input);
  }

  /** Releases the lease. Takes at most one lease period. */
  async leave(): Promise<void> {
    if (this.node.isServing(this.#options.clock.now())) {
      this.#bus.send({ kind: "leave", server: this.id });
      await this.#bus.flushed();
    }
    this.#end("it is stopping");
  }

  #end(reason: string): void {
    this.step({ kind: "bus_failed", reason });
  }

  #step(input: ClusterInput): void {
    const { clock, meter, perform } = this.#options;
    for (const effect of this.node.step(input, clock.now())) {
      if (effect.kind === "command") {
        this.#bus.send(effect.command);
        if ("body" in effect.command) meter.count({ kind: "bridged" });
      } else if (effect.kind === "fenced") {
        this.#bus.close();
        this.#ended.resolve(effect.reason);
      } else perform(effect);
    }
  }
}
