/**
 * Retracts the lies injected into a worker's heartbeats. Its node is unaware of them and sends only
 * changed fields, so a false field would otherwise last as long as the link.
 */

import type { LinkId } from "../../../../lib/base/id.ts";
import { type Heartbeat, NO_REPORT } from "../../../../lib/protocol/link/heartbeat.ts";
import type { MeshMessage } from "../../../../lib/protocol/link/mesh_message.ts";

/** Tracks the links on which one worker has sent a false report, and the true report for each. */
export class FalseReports {
  readonly #truths = new Map<LinkId, Heartbeat>();
  readonly #lies = new Map<LinkId, "standing" | "retracted">();

  /** Records that a false heartbeat was sent on the link. */
  note(linkId: LinkId): void {
    this.#lies.set(linkId, "standing");
  }

  /** Makes the next heartbeat on each affected link carry the complete true report. */
  retract(): void {
    for (const linkId of this.#lies.keys()) this.#lies.set(linkId, "retracted");
  }

  /**
   * Returns what to send in place of the node's message. Every heartbeat on the link must pass
   * through here.
   */
  outgoing({ linkId, message }: { linkId: LinkId; message: MeshMessage }): MeshMessage {
    if (message.type !== "heartbeat") return message;
    const truth = Object.assign(this.#truths.get(linkId) ?? { ...NO_REPORT }, message);
    this.#truths.set(linkId, truth);
    if (this.#lies.get(linkId) !== "retracted") return message;
    this.#lies.delete(linkId);
    return { ...truth };
  }

  /** Forgets a closed link. */
  forget(linkId: LinkId): void {
    this.#truths.delete(linkId);
    this.#lies.delete(linkId);
  }
}
