/** Routes each message on a worker's links to the component that handles it. */

import type { LinkId } from "../../base/id.ts";
import { msBetween } from "../../base/time.ts";
import type { Input } from "../../mesh/step/input.ts";
import { systemClock } from "../../os/clock.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import {
  type FromClient,
  isClientMessage,
  isCopyMessage,
  isPathMessage,
  isRecordMessage,
  isTaskMessage,
  readBetweenWorkers,
  readFromClient,
} from "../../protocol/link/link_message.ts";
import { refusalIfOutdated } from "../../protocol/link/outdated_client.ts";
import { shownPass } from "../../protocol/member/pass.ts";
import type { Removal } from "../../protocol/member/removal.ts";
import type { PeerLink } from "../link/peer_link.ts";
import type { LinkHub } from "./link_hub.ts";
import type { LinkReader } from "./link_reader.ts";
import { sendToPeer } from "./link_sending.ts";
import { LinkStats } from "./link_stats.ts";
import type { MeshPeerHandlers } from "./mesh_peer_handlers.ts";
import type { MeshRunner } from "./mesh_runner.ts";
import type { ServerStatus } from "./server_status.ts";

/** The sender of a request, and its link. */
interface Sender {
  readonly linkId: LinkId;
  readonly hello: Hello;
}

/** The client messages that concern the room. */
type RoomRequest = Extract<
  FromClient,
  {
    type:
      | "query_workers"
      | "query_room"
      | "forget_workers"
      | "watch"
      | "queue_join"
      | "queue_leave";
  }
>;

export interface LinkDispatchParts {
  readonly reader: LinkReader;
  readonly hub: LinkHub;
  readonly runner: MeshRunner;
  readonly handlers: MeshPeerHandlers;
  readonly standing: ServerStatus;
  /** Handles removals that a peer has forwarded. */
  learn(removals: readonly Removal[]): void;
}

export class LinkDispatch {
  readonly #parts: LinkDispatchParts;
  readonly #linkStats: LinkStats;

  constructor(parts: LinkDispatchParts) {
    this.#parts = parts;
    this.#linkStats = new LinkStats(() => parts.hub.all, systemClock);
  }

  /** Decodes and routes one message, by the sender's role. */
  onMessage(link: PeerLink, hello: Hello, text: string): void {
    if (hello.role === "client") return this.#onClientMessage(link, hello, text);
    const { reader, hub, runner, handlers, learn } = this.#parts;
    const message = reader.read(link, hello, text, readBetweenWorkers);
    if (message === undefined) return;
    if (message.type === "members_removed") return learn(message.removals);
    if (isRecordMessage(message)) return handlers.records?.hear(link, hello, message);
    if (isTaskMessage(message)) return handlers.tasks?.hear(link, hello, message);
    if (message.type === "link_ping") return void sendToPeer(link, { type: "link_pong" });
    if (message.type === "link_pong") return this.#linkStats.ponged(link);
    if (isPathMessage(message)) return hub.onPathMessage(link, message);
    runner.push({ type: "peer_said", linkId: link.id, peerId: hello.peer_id, message });
  }

  #onClientMessage(link: PeerLink, hello: Hello, text: string): void {
    const { reader, hub, runner, handlers, learn } = this.#parts;
    const arrivedAt = systemClock.now();
    const message = reader.read(link, hello, text, readFromClient);
    if (message === undefined) return;
    const refusal = refusalIfOutdated(hello, message);
    if (refusal !== undefined) return void sendToPeer(link, refusal);
    if (message.type === "members_removed") return learn(message.removals);
    if (isRecordMessage(message)) return handlers.records?.hear(link, hello, message);
    if (isTaskMessage(message)) return handlers.tasks?.hear(link, hello, message);
    if (isClientMessage(message)) return handlers.clientSaid(hello.peer_id, message, link);
    if (isCopyMessage(message)) return handlers.copyAsked?.(hello.peer_id, link, message);
    if (message.type === "direct_port") return hub.onPathMessage(link, message);
    if (message.type === "disk_query") return handlers.disksAsked?.(link);
    if (message.type === "progress_query") return handlers.progress?.(link, message);
    if (message.type === "link_query") return this.#linkStats.answer(link);
    if (message.type === "link_pong") return this.#linkStats.ponged(link);
    const report = message.type === "query_room" ? this.#parts.standing.report : undefined;
    if (report !== undefined) sendToPeer(link, report);
    const input = inputOf(message, { linkId: link.id, hello }, systemClock.wallMs());
    runner.push(input);
    if (input.type !== "asked") return;
    runner.push({ type: "query_answered", tookMs: msBetween(arrivedAt, systemClock.now()) });
  }
}

/**
 * Converts a client's request into an input of the mesh node.
 *
 * @param wallMs When it arrived, in milliseconds since 1970.
 */
function inputOf(message: RoomRequest, { linkId, hello }: Sender, wallMs: number): Input {
  const { peer_id: peerId } = hello;
  const pass = hello.pass && shownPass(hello.pass);
  switch (message.type) {
    case "query_room":
    case "query_workers": {
      const { request_id: requestId, filters } = message;
      return { type: "asked", asker: { by: "link", peerId, linkId }, requestId, filters };
    }
    case "forget_workers":
      return { type: "forget_asked", peerIds: message.peer_ids };
    case "watch":
      return { type: "watched", linkId, peerId, heads: message.heads };
    case "queue_join": {
      const { job_id: jobId, needs } = message;
      return { type: "queue_joined", linkId, peerId, pass, jobId, needs, wallMs };
    }
    case "queue_leave":
      return { type: "queue_left", linkId, peerId, pass, jobId: message.job_id };
  }
}
