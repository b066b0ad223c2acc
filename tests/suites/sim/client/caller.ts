/** Simulates a client's direct link to one worker, which need not be the admin, and its queries. */

import {
  isLinkId,
  isPeerId,
  isRequestId,
  type LinkId,
  type PeerId,
  type RequestId,
} from "../../../../lib/base/id.ts";
import { serverSignalMessage } from "../../../../lib/mesh/links/signal_router.ts";
import type { Input } from "../../../../lib/mesh/step/input.ts";
import { signalOf } from "../../../../lib/protocol/signal/link_signal.ts";
import type { FromServer, ToServer } from "../../../../lib/protocol/signal/signal_message.ts";
import type { WorkerList } from "../../../../lib/protocol/worker/query.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";
import type { LinkLayer, LinkUser, LinkWord } from "../network/link_layer.ts";
import type { WireCheck } from "../network/wire_check.ts";

/** The name of the client's machine. */
export const CLIENT = "laptop";
/** The timeout of one dial. */
const DIAL_MS = 6_000;

/** A query sent over the link, and its outcome. */
export interface LinkQuestion {
  readonly askedAt: SimTime;
  readonly linkId: LinkId;
  readonly worker: PeerId;
  /** When the link that carried the query opened. */
  readonly openedAt: SimTime;
  answer: WorkerList | undefined;
  /** Whether the link closed before the answer came. */
  abandoned: boolean;
}

interface Call {
  readonly linkId: LinkId;
  readonly worker: PeerId;
  openedAt: SimTime | undefined;
  readonly questions: Map<RequestId, LinkQuestion>;
}

export interface CallerSurroundings {
  readonly timeline: Timeline;
  readonly links: LinkLayer;
  readonly wire: WireCheck;
  /** Sends a message to the server, if connected. */
  readonly tell: (message: ToServer) => void;
}

export class Caller implements LinkUser {
  readonly name = CLIENT;
  readonly peerId = clientId();
  readonly incarnation = 1;
  readonly state = "running";
  readonly metadata = { tags: [], properties: {} };
  readonly role = "client";
  readonly #around: CallerSurroundings;
  #call: Call | undefined;
  #count = 0;

  constructor(around: CallerSurroundings) {
    this.#around = around;
  }

  /** Whether a link to a worker is open. */
  get linked(): boolean {
    return this.#call?.openedAt !== undefined;
  }

  /** Dials `worker`, unless a link is already open or opening. */
  call(worker: PeerId): void {
    if (this.#call !== undefined) return;
    const linkId = `call${++this.#count}`;
    if (!isLinkId(linkId)) throw new Error(`Expected a link id, got ${linkId}`);
    this.#call = { linkId, worker, openedAt: undefined, questions: new Map() };
    this.#around.links.begin(this, linkId, worker, true, DIAL_MS);
  }

  /** Queries for all workers. Returns `undefined` if no link is open. */
  ask(): LinkQuestion | undefined {
    const { links, timeline, wire } = this.#around;
    const call = this.#call;
    if (call?.openedAt === undefined) return undefined;
    const request_id = `call-${++this.#count}`;
    if (!isRequestId(request_id)) throw new Error(`Expected a request id, got ${request_id}`);
    const { worker, openedAt, questions, linkId } = call;
    const question: LinkQuestion = {
      askedAt: timeline.now,
      linkId,
      worker,
      openedAt,
      answer: undefined,
      abandoned: false,
    };
    questions.set(request_id, question);
    links.send(this, linkId, wire.client({ type: "query_workers", request_id, filters: {} }));
    return question;
  }

  /** Drops the link on which `question` timed out. */
  giveUp(question: LinkQuestion): void {
    this.#around.links.drop(this, question.linkId, "The worker does not answer");
  }

  /** Handles a message from the server. */
  hear(message: FromServer): void {
    if (message.type !== "mesh_answer" && message.type !== "ice_candidate") return;
    this.#around.links.deliver(this, message.link_id, signalOf(message));
  }

  take(input: Input): void {
    const call = this.#call;
    if (input.type === "link_signal" && call !== undefined) {
      this.#around.tell(serverSignalMessage(call.worker, input.linkId, input.signal));
    } else if (input.type === "link_opened" && input.linkId === call?.linkId) {
      call.openedAt = this.#around.timeline.now;
    } else if (input.type === "link_closed" && input.linkId === call?.linkId) {
      for (const question of call.questions.values()) question.abandoned = true;
      this.#call = undefined;
    }
  }

  hearOn(linkId: LinkId, _from: PeerId, message: LinkWord): void {
    if (message.type !== "worker_list" || linkId !== this.#call?.linkId) return;
    const question = this.#call.questions.get(message.request_id);
    if (question !== undefined) question.answer = message.list;
    this.#call.questions.delete(message.request_id);
  }
}

function clientId(): PeerId {
  if (!isPeerId(CLIENT)) throw new Error(`Expected a peer id, got ${CLIENT}`);
  return CLIENT;
}
