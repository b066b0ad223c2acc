/** Provides a raw werift peer that sends the fragments of a message that never ends. */

import { Buffer } from "node:buffer";
import { setImmediate } from "node:timers/promises";
import { RTCPeerConnection } from "werift";
import type { LinkBackend } from "../../../lib/net/link/lifecycle/link.ts";
import { linkOf } from "./hello_self.ts";

/** An SCTP chunk, with werift's private field names. */
interface Part {
  type: number;
  flags: number;
  tsn: number;
  userData: Buffer;
}

interface Association {
  sendChunk(part: Part): Promise<void>;
}

/** The SCTP chunk type of a message fragment (RFC 9260, 3.3.1). */
const DATA = 0;

/** The offering end of a link to the backend under test. */
export class EndlessSender {
  readonly #peer: RTCPeerConnection;
  readonly #association: Association;
  readonly #last: Part;
  readonly #refusals: readonly string[];

  private constructor(peer: RTCPeerConnection, last: Part, refusals: readonly string[]) {
    this.#peer = peer;
    this.#association = associationOf(peer);
    this.#last = last;
    this.#refusals = refusals;
  }

  /** The reason for which the other end closed the link. */
  get refusal(): string | undefined {
    return this.#refusals[0];
  }

  /** Opens a link to `backend`. */
  static async begin(backend: LinkBackend): Promise<EndlessSender> {
    const peer = new RTCPeerConnection({ iceServers: [], iceUseDefaultStunServer: false });
    const refusals: string[] = [];
    const heard = Promise.withResolvers<void>();
    const link = backend.create({
      id: linkOf("endless.1"),
      role: "answerer",
      iceServers: [],
      handlers: {
        signal: async (signal) => {
          if (signal.kind === "candidate") await peer.addIceCandidate(signal);
          else await peer.setRemoteDescription({ type: "answer", sdp: signal.sdp });
        },
        opened: () => {},
        received: () => heard.resolve(),
        closed: (reason) => refusals.push(reason),
      },
    });
    peer.onIceCandidate.subscribe((candidate) => {
      if (candidate === undefined || candidate.candidate === "") return;
      const { candidate: line, sdpMid = "0", sdpMLineIndex = 0 } = candidate;
      link.accept({ kind: "candidate", candidate: line, sdpMid, sdpMLineIndex });
    });
    const channel = peer.createDataChannel("sleap-rtc");
    const opened = channel.stateChanged.watch((state) => state === "open");
    const offer = await peer.createOffer();
    link.accept({ kind: "offer", sdp: offer.sdp });
    await peer.setLocalDescription(offer);
    await opened;
    const last = lastPartOf(associationOf(peer));
    channel.send(Buffer.of(1));
    await heard.promise;
    return new EndlessSender(peer, await last, refusals);
  }

  /** Sends a middle fragment of a message, and yields so that the other end can read it. */
  async sendPart(bytes: number): Promise<void> {
    const part = this.#last;
    part.flags = 0;
    part.tsn = (part.tsn + 1) % 2 ** 32;
    part.userData = Buffer.alloc(bytes);
    await this.#association.sendChunk(part);
    await setImmediate();
  }

  async close(): Promise<void> {
    await this.#peer.close();
  }
}

function associationOf({ sctpTransport }: RTCPeerConnection): Association {
  return Object(sctpTransport?.sctp);
}

/** Captures the next DATA chunk that werift sends. */
function lastPartOf(association: Association): Promise<Part> {
  return new Promise((resolve) => {
    const send = association.sendChunk;
    association.sendChunk = async (part) => {
      if (part.type === DATA) resolve(part);
      await send.call(association, part);
    };
  });
}
