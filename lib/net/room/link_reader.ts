/**
 * Decodes the messages on a worker's links, and closes links that send invalid messages or exceed
 * their budget.
 */

import { type Clock, formatDuration } from "../../base/time.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { DecodedLinkMessage, LinkMessage } from "../../protocol/link/link_message.ts";
import type { PeerLink } from "../link/peer_link.ts";
import { BLOCKED_MS, LinkBudget } from "./link_budget.ts";
import { type SendingLink, sendToPeer } from "./link_sending.ts";

const BLOCKED_REASON = "This computer sent too many requests to the worker and is blocked for " +
  `${formatDuration(BLOCKED_MS)}`;

export class LinkReader {
  readonly #budget: LinkBudget;
  readonly #unknown: () => void;

  /** @param unknown Called for each message of a type that this version does not know. */
  constructor(clock: Pick<Clock, "now">, unknown: () => void) {
    this.#budget = new LinkBudget(clock);
    this.#unknown = unknown;
  }

  /** Closes a new link if its machine is blocked. Returns whether it did. */
  rejectIfBlocked(link: Pick<PeerLink, "close">, { public_key: machine }: Hello): boolean {
    const isBlocked = this.#budget.isBlocked(machine);
    if (isBlocked) link.close(BLOCKED_REASON);
    return isBlocked;
  }

  /** Charges for a data frame. Closes the link and returns false if the budget is exhausted. */
  admitsData(link: Pick<PeerLink, "close">, hello: Hello, bytes: number): boolean {
    const isTaken = this.#budget.affordsPiece(hello, bytes);
    if (!isTaken) link.close(BLOCKED_REASON);
    return isTaken;
  }

  /**
   * Decodes and charges for a message. Returns `undefined` if its type is unknown or it caused the
   * link to close. An unknown request is answered with `unknown_request`, so that its sender does
   * not wait.
   */
  read<Message extends LinkMessage>(
    link: SendingLink,
    hello: Hello,
    text: string,
    decode: (text: string) => DecodedLinkMessage<Message>,
  ): Message | undefined {
    const decoded = decode(text);
    const type = decoded.is === "message" ? decoded.message.type : undefined;
    if (!this.#budget.affords(hello, type, text.length)) link.close(BLOCKED_REASON);
    else if (decoded.is === "message") {
      // Each process paces itself, but only the worker sees the sum of a machine's processes.
      const duration_ms = hello.role === "client" ? this.#budget.pauseMs(hello.public_key) : 0;
      if (duration_ms > 0) sendToPeer(link, { type: "link_pause", duration_ms });
      return decoded.message;
    } else if (decoded.is === "nonsense") {
      link.close(`Invalid message: ${decoded.reason}`);
    } else {
      this.#unknown();
      const { type: asked, requestId: request_id } = decoded;
      if (request_id !== undefined) {
        sendToPeer(link, { type: "unknown_request", request_id, asked });
      }
    }
    return undefined;
  }
}
