/**
 * Performs a `MeshNode`'s effects: it sends, dials, sets timers and logs. Inputs are queued, so one
 * input and all its effects finish before the next begins.
 */

import { errorMessage } from "../../base/error_message.ts";
import type { LinkId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { type Clock, type Instant, msBetween, unixSeconds } from "../../base/time.ts";
import type { MeshNode } from "../../mesh/node.ts";
import type { Effect } from "../../mesh/step/effect.ts";
import type { Asker, Input } from "../../mesh/step/input.ts";
import type { WorkerListMessage } from "../../protocol/link/directory_message.ts";
import type { ToServer } from "../../protocol/signal/signal_message.ts";
import type { PeerLink } from "../link/peer_link.ts";
import type { LinkAttempt } from "./link_hub.ts";

/** Maximum bytes buffered for a watching client. Higher: one that does not read costs more. */
const SUBSCRIBER_BUFFERED_BYTES_MAX = 1024 * 1024;

/** The runtime services that a runner uses. */
export interface MeshRuntime {
  readonly clock: Clock;
  readonly log: Log;
  /** Starts a link as its offerer or answerer. `link_opened` or `link_closed` must follow. */
  begin(role: "offerer" | "answerer", attempt: LinkAttempt): void;
  /** Returns a link, unless it has closed. */
  link(linkId: LinkId): PeerLink | undefined;
  /** Passes a queue's refusal to this worker's keeper. Returns whether the request was its own. */
  refuseOwn(linkId: LinkId, reason: string): boolean;
  /** Sends a message to the server, and returns whether it could. */
  tellServer(message: ToServer): boolean;
  /** Another process has this worker's identity. The node is now inert. */
  superseded(message: string): void;
  /** Called after each step, since the node's view may have changed. */
  stepped(): void;
}

/** The traffic that one node has sent to other workers. */
export interface MeshTraffic {
  readonly messages: number;
  /** As JSON. */
  readonly bytes: number;
  /** The heartbeats' share of those counts. */
  readonly heartbeats: number;
  readonly heartbeatBytes: number;
}

export class MeshRunner {
  readonly #node: MeshNode;
  readonly #runtime: MeshRuntime;
  readonly #inputs: Input[] = [];
  readonly #timers = new Set<ReturnType<typeof setTimeout>>();
  readonly #traffic = { messages: 0, bytes: 0, heartbeats: 0, heartbeatBytes: 0 };
  #running = false;
  #stopped = false;

  constructor(node: MeshNode, runtime: MeshRuntime) {
    this.#node = node;
    this.#runtime = runtime;
  }

  /** The traffic sent so far. */
  get traffic(): MeshTraffic {
    return { ...this.#traffic };
  }

  /** Queues an input, and processes the queue unless it is already running. */
  push(input: Input): void {
    if (this.#stopped) return;
    this.#inputs.push(input);
    if (this.#running) return;
    this.#running = true;
    try {
      for (let next = this.#inputs.shift(); next !== undefined; next = this.#inputs.shift()) {
        const effects = this.#node.step(next, this.#runtime.clock.now());
        const texts = new Map<object, string>();
        for (const effect of effects) this.#perform(effect, texts);
        this.#runtime.stepped();
      }
    } finally {
      this.#running = false;
    }
  }

  /** Lets the node leave gracefully, and frees it. */
  stop(): void {
    this.push({ type: "stopping" });
    this.#stopped = true;
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
    this.#node.dispose();
  }

  /** `texts` caches the JSON of this step's messages, since one often goes to every link. */
  #perform(effect: Effect, texts: Map<object, string>): void {
    const { log, tellServer, link, begin, refuseOwn } = this.#runtime;
    switch (effect.type) {
      case "send": {
        const text = textOf(effect.message, texts);
        this.#count(effect.message.type, text.length);
        return this.#send(effect.linkId, text);
      }
      case "tell_subscriber": {
        const { linkId, message } = effect;
        if (message.type === "queue_refused" && refuseOwn(linkId, message.reason)) return;
        return this.#tellSubscriber(linkId, textOf(message, texts));
      }
      case "tell_server":
        if (!tellServer(effect.message)) {
          log.write("debug", `Not sent to the server: ${effect.message.type}`);
        }
        return;
      case "dial":
        return begin("offerer", { ...effect, isWorker: true });
      case "answer":
        return begin("answerer", effect);
      case "deliver":
        return link(effect.linkId)?.accept(effect.signal);
      case "drop":
        return link(effect.linkId)?.close(effect.reason);
      case "reply":
        return this.#reply(effect.asker, effect);
      case "wake":
        return this.#wakeAt(effect.at);
      case "stand_down":
        return this.#runtime.superseded(effect.message);
      case "log":
        return log.write(effect.level, effect.message, effect.fields);
    }
    effect satisfies never;
  }

  #count(type: string, bytes: number): void {
    const traffic = this.#traffic;
    traffic.messages++;
    traffic.bytes += bytes;
    if (type !== "heartbeat") return;
    traffic.heartbeats++;
    traffic.heartbeatBytes += bytes;
  }

  #reply(asker: Asker, { requestId, list }: Extract<Effect, { type: "reply" }>): void {
    const answer = { type: "worker_list", request_id: requestId, list } as const;
    if (asker.by === "server") {
      const timestamp = unixSeconds(this.#runtime.clock.wallMs());
      this.#runtime.tellServer({ ...answer, to_peer_id: asker.peerId, timestamp });
    } else {
      this.#send(asker.linkId, JSON.stringify(answer satisfies WorkerListMessage));
    }
  }

  /** Drops messages for a link that has just closed. The node is about to get `link_closed`. */
  #send(linkId: LinkId, text: string): void {
    const link = this.#runtime.link(linkId);
    if (link?.hello === undefined) return;
    try {
      link.sendMessage(text);
    } catch (error) {
      link.close(`A message could not be sent: ${errorMessage(error)}`);
    }
  }

  #tellSubscriber(linkId: LinkId, text: string): void {
    const link = this.#runtime.link(linkId);
    if (link !== undefined && link.bufferedBytes > SUBSCRIBER_BUFFERED_BYTES_MAX) {
      return link.close("The watching client is receiving updates too slowly");
    }
    this.#send(linkId, text);
  }

  #wakeAt(dueAt: Instant): void {
    // Round up: a timer of 2.5 ms may fire after 2, when the node has nothing to do yet.
    const delayMs = Math.ceil(Math.max(0, msBetween(this.#runtime.clock.now(), dueAt)));
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      this.push({ type: "woke", dueAt });
    }, delayMs);
    this.#timers.add(timer);
  }
}

function textOf(message: object, texts: Map<object, string>): string {
  return texts.getOrInsertComputed(message, () => JSON.stringify(message));
}
