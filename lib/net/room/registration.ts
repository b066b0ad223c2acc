/** Builds a peer's signed registration, and classifies the server's refusals. */

import { Failure } from "../../base/failure.ts";
import type { PeerId, RoomId } from "../../base/id.ts";
import { type RoomKey, roomKeyOf } from "../../protocol/member/room_key.ts";
import { tokenProof } from "../../protocol/member/token_proof.ts";
import type { Role } from "../../protocol/name/name.ts";
import { PROTOCOL_VERSION, SOFTWARE_VERSION } from "../../protocol/name/version.ts";
import type { RefusalCode } from "../../protocol/signal/refusal_code.ts";
import { registrationBytes } from "../../protocol/signal/registration.ts";
import type { ToServer } from "../../protocol/signal/signal_message.ts";
import type { Metadata } from "../../protocol/worker/worker.ts";
import type { PeerIdentity } from "../../settings/credentials.ts";

/** A peer's identity, and the room that it registers in. */
export interface Registrant {
  /** The server's address, `http://…` or `https://…`. */
  readonly server: string;
  readonly roomId: RoomId;
  readonly token: string;
  readonly peerId: PeerId;
  readonly role: Role;
  readonly incarnation: number;
  readonly identity: PeerIdentity;
  /** False opts this peer out of the mesh and the room state. */
  readonly registry?: boolean | undefined;
  /** Returns our current metadata. Called at each registration. */
  readonly metadata: () => Metadata;
  /** The room's key, if we have been in the room. The server then tells a lost room from a deleted one. */
  readonly pinnedKey?: () => string | undefined;
}

export class SignedRegistration {
  readonly #registrant: Registrant;
  readonly #memberKey: RoomKey;

  constructor(registrant: Registrant) {
    this.#registrant = registrant;
    this.#memberKey = roomKeyOf(registrant.token);
  }

  /** Answers the server's challenge. `resumes` is set after a move between servers. */
  answer(nonce: string, resumes = false): ToServer {
    const { roomId: room_id, peerId: peer_id, role, incarnation, identity } = this.#registrant;
    const claim = registrationBytes({ nonce, room_id, peer_id, role, incarnation });
    return {
      type: "register",
      room_id,
      peer_id,
      role,
      incarnation,
      protocol: PROTOCOL_VERSION,
      version: SOFTWARE_VERSION,
      public_key: identity.publicKey,
      signature: identity.sign(claim),
      member_key: this.#memberKey.publicKey,
      member_signature: this.#memberKey.sign(claim),
      room_key: this.#registrant.pinnedKey?.(),
      token_proof: tokenProof(this.#registrant.token),
      metadata: this.#registrant.metadata(),
      can_move: true,
      ...(role === "worker" ? { can_wait: true } : {}),
      ...(this.#registrant.registry === false ? { registry: false } : {}),
      ...(resumes ? { resumes } : {}),
    };
  }
}

/** Refusals that a retry cannot fix. */
const FINAL: ReadonlySet<RefusalCode> = new Set(
  ["ROOM_REFUSED", "IDENTITY_REFUSED", "PROTOCOL_VERSION", "ROOM_FULL"] as const,
);

/**
 * Whether an error ends a registration permanently. A peer that a newer process has replaced must
 * not return, or the two would replace each other forever. An earlier member keeps retrying a full
 * room: another peer took its place after a server restart, and the mesh still needs it.
 */
export function isFinal(code: RefusalCode, isRegistered: boolean, wasRegistered: boolean): boolean {
  if (isRegistered) return code === "REPLACED";
  return FINAL.has(code) && !(code === "ROOM_FULL" && wasRegistered);
}

/** The failure for a final refusal. A full room has a kind of its own: trying later may help. */
export function registrationFailure(code: RefusalCode, message: string): Failure {
  return new Failure(code === "ROOM_FULL" ? "room_full" : "room_refused", message);
}

/** The failure for a server that is unreachable, or lacks the room. */
export function outageFailure(
  server: string,
  { reason, next, isMissing }: { reason: string; next: string; isMissing: boolean },
): Failure {
  return isMissing ? new Failure("room_refused", reason) : new Failure(
    "server_unreachable",
    `Cannot connect to the signaling server at ${server}: ${reason}; ${next}`,
  );
}
