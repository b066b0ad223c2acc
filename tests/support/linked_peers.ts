/** Links two peers in memory, for tests of the messages between them. */

import type { HelloSelf } from "../../lib/net/link/hello.ts";
import { PeerLink } from "../../lib/net/link/peer_link.ts";
import { systemTimers } from "../../lib/net/link/system_timers.ts";
import type { CloseCode } from "../../lib/protocol/compat/sentences.ts";
import { type LinkMessage, linkMessageSchema } from "../../lib/protocol/link/link_message.ts";
import { decodeJson } from "../../lib/protocol/decoding/decode.ts";
import { linkOf, selfOf } from "../net/link/hello_self.ts";
import { MemoryBackend, settled } from "../net/link/memory_backend.ts";

/** The peer that sends requests. */
export const CLIENT = selfOf("laptop", "a", "client");
/** The peer that answers them. */
export const WORKER = selfOf("gpu", "b");

/**
 * One end of a link, which records the messages that it receives. Replace the handlers to respond.
 */
export class LinkEnd {
  readonly link: PeerLink;
  readonly heard: LinkMessage[] = [];
  closedBecause: string | undefined;
  closeCode: CloseCode | undefined;
  onMessage: (message: LinkMessage) => void = () => {};
  onData: (index: number, offset: number, bytes: Uint8Array) => void = () => {};
  onClosed: () => void = () => {};

  constructor(backend: MemoryBackend, self: HelloSelf, id: string) {
    this.link = new PeerLink(backend, {
      id: linkOf(id),
      role: self.role === "client" ? "offerer" : "answerer",
      iceServers: [],
      self,
      expectedPeerId: undefined,
      timers: systemTimers,
      handlers: {
        signal: () => {},
        opened: () => {},
        message: (text) => {
          const decoded = decodeJson(text, linkMessageSchema);
          if (!decoded.ok) throw new Error(decoded.reason);
          this.heard.push(decoded.value);
          this.onMessage(decoded.value);
        },
        data: (index, offset, bytes) => this.onData(index, offset, bytes),
        closed: (reason, code) => {
          this.closedBecause = reason;
          this.closeCode = code;
          this.onClosed();
        },
      },
    });
  }

  say(message: LinkMessage): void {
    this.link.sendMessage(JSON.stringify(message));
  }

  /** The types of all received messages. */
  get types(): string[] {
    return this.heard.map(({ type }) => type);
  }
}

let links = 0;

/** Returns a client and a worker with an open link between them. */
export async function linkedPeers(
  client: HelloSelf = CLIENT,
): Promise<{ client: LinkEnd; worker: LinkEnd }> {
  const backend = new MemoryBackend();
  const id = `link${links++}`;
  const ends = {
    client: new LinkEnd(backend, client, id),
    worker: new LinkEnd(backend, WORKER, id),
  };
  await settled();
  return ends;
}
