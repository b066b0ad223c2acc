/**
 * Ends the lies that a worker told in heartbeats. Its node knows nothing of them and sends only what has
 * changed, so a false field would otherwise stand for as long as the link.
 */

import type { LinkId } from "../../../lib/base/id.ts";
import { type Heartbeat, NO_REPORT } from "../../../lib/protocol/link/heartbeat.ts";
import type { MeshMessage } from "../../../lib/protocol/link/mesh_message.ts";

/** The links on which one worker has sent a false report, and the truth for each. */
export class FalseReports {
  readonly #truths = new Map<LinkId, Heartbeat>();
  readonly #lies = new Map<LinkId, "standing" | "retracted">();

  /** A false heartbeat was sent on that link. */
  note(linkId: LinkId): void {
    this.#lies.set(linkId, "standing");
  }

  /** The next heartbeat on each of those links carries the whole true report. */
  retract(): void {
    for (const linkId of this.#lies.keys()) this.#lies.set(linkId, "retracted");
  }

  /** What to send for a message of the node. Must see every heartbeat of the link. */
  outgoing({ linkId, message }: { linkId: LinkId; message: MeshMessage }): MeshMessage {
    if (message.type !== "heartbeat") return message;
    const truth = Object.assign(this.#truths.get(linkId) ?? { ...NO_REPORT }, message);
    this.#truths.set(linkId, truth);
    if (this.#lies.get(linkId) !== "retracted") return message;
    this.#lies.delete(linkId);
    return { ...truth };
  }

  /** The link is closed. */
  forget(linkId: LinkId): void {
    this.#truths.delete(linkId);
    this.#lies.delete(linkId);
  }
}
