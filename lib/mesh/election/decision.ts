/** The input and the outputs of `Election.reconcile`. */

import type { PeerId } from "../../base/id.ts";
import type { ServerRecord } from "../step/server_record.ts";
import type { Candidate } from "./candidate.ts";
import type { Quorum } from "./quorum.ts";

/** The facts that one reconciliation uses. */
export interface Situation {
  /** The workers that are alive or suspected, including this one. */
  readonly living: readonly Candidate[];
  /** The workers that we have a link to, and so can verify. */
  readonly linked: Pick<ReadonlySet<PeerId>, "has">;
  /** Workers that are dead or were never heard, but still count toward the quorum. */
  readonly inGrace: ReadonlySet<PeerId>;
  /** The server's record of the room, or `undefined` if it is not fresh. */
  readonly server: ServerRecord | undefined;
}

/** An action for `AdminDuties` to carry out. */
export type ElectionDecision =
  /** Send `admin_verify` to these candidates. */
  | { readonly type: "verify"; readonly peerIds: readonly PeerId[] }
  /** Suspect a candidate that did not answer in time. */
  | { readonly type: "doubt"; readonly peerId: PeerId }
  /** This worker becomes the admin in this term. */
  | { readonly type: "claim"; readonly term: number; readonly tookMs: number }
  /** This worker starts following another. */
  | {
    readonly type: "follow";
    readonly peerId: PeerId;
    readonly term: number;
    readonly tookMs: number;
  }
  /** This worker is no longer the admin. */
  | { readonly type: "demote"; readonly term: number }
  /** The quorum changed. */
  | {
    readonly type: "quorum";
    readonly before: Quorum;
    readonly quorum: Quorum;
    readonly living: number;
    readonly agreed: number;
    /** The voters that are unreachable. */
    readonly missing: readonly PeerId[];
  };
