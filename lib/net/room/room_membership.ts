/**
 * Holds this process's pass and the room's known removals, and verifies other peers against them.
 * It trusts anything signed with the room key, regardless of who delivers it.
 */

import type { RoomId } from "../../base/id.ts";
import { isPassOf, type Pass } from "../../protocol/member/pass.ts";
import {
  isPeerRevoked,
  isRemovalOf,
  isRevoked,
  type PassHolder,
  type Removal,
  REMOVALS_MAX,
} from "../../protocol/member/removal.ts";
import { type RoomKey, roomKeyOf } from "../../protocol/member/room_key.ts";
import { isSignedBy, type PublicKey } from "../../protocol/name/identity.ts";
import type { FromServer } from "../../protocol/signal/signal_message.ts";
import type { RoomAccess } from "../../settings/config.ts";
import type { MemberProof } from "../link/hello.ts";

/** The membership fields of the server's `registered_auth`. */
type ServerEntry = Pick<
  Extract<FromServer, { readonly type: "registered_auth" }>,
  "pass" | "room_key"
>;

/** The peer of a link. */
interface LinkedPeer {
  readonly public_key: PublicKey;
  readonly pass?: Pass | undefined;
}

export class RoomMembership implements MemberProof {
  readonly #roomId: RoomId;
  #roomKey: PublicKey;
  /** Set once the room's key is certain, so that no server can replace it. */
  #isKeyPinned: boolean;
  readonly #learned: (removals: readonly Removal[]) => void;
  readonly #ownKey: RoomKey;
  readonly #removals = new Map<string, Removal>();
  #pass: Pass | undefined;
  #inviteName: string | null = null;

  /** @param learned Called with removals that are new. */
  constructor(
    { roomId, token, roomKey, backupInvite }: Pick<
      RoomAccess,
      "roomId" | "token" | "roomKey" | "backupInvite"
    >,
    learned: (removals: readonly Removal[]) => void = () => {},
  ) {
    this.#learned = learned;
    this.#roomId = roomId;
    this.#ownKey = roomKeyOf(token);
    // Only a saved owner key has a `backupInvite`.
    this.#isKeyPinned = roomKey !== undefined || backupInvite !== undefined;
    this.#roomKey = roomKey ?? this.#ownKey.publicKey;
  }

  get pass(): Pass | undefined {
    return this.#pass;
  }

  /**
   * The name on our invite, as signed by the room key. Null if the server has sent no valid pass.
   */
  get inviteName(): string | null {
    return this.#inviteName;
  }

  /** The room's public key. */
  get roomKey(): PublicKey {
    return this.#roomKey;
  }

  /** All known removals. */
  get removals(): readonly Removal[] {
    return [...this.#removals.values()];
  }

  sign(bytes: Uint8Array): string {
    return this.#ownKey.sign(bytes);
  }

  admits(
    machineKey: PublicKey,
    pass: Pass | undefined,
    bytes: Uint8Array,
    signature: string,
  ): boolean {
    return this.isSignedByInvite(pass, bytes, signature) &&
      !isRevoked(machineKey, pass, this.removals);
  }

  /** Whether an invite to this room made `signature`. The invite may have been revoked since. */
  isSignedByInvite(pass: Pass | undefined, bytes: Uint8Array, signature: string): boolean {
    const isOurs = pass === undefined ||
      (pass.room_id === this.#roomId && isPassOf(this.#roomKey, pass));
    return isOurs && isSignedBy(pass?.key ?? this.#roomKey, bytes, signature);
  }

  /**
   * Records the pass that the server admitted us with. The server's room key is accepted only if
   * none is pinned.
   */
  entered({ pass, room_key: roomKey }: ServerEntry): void {
    this.#pass = pass;
    if (!this.#isKeyPinned && pass !== undefined) this.#roomKey = roomKey ?? this.#roomKey;
    const isOurs = pass?.key === this.#ownKey.publicKey && isPassOf(this.#roomKey, pass);
    this.#inviteName = isOurs ? pass.name : null;
    this.#isKeyPinned ||= this.isProven;
  }

  /** Whether our invite is the room's own key, or has a pass that this key has signed. */
  get isProven(): boolean {
    return this.#pass === undefined
      ? this.#ownKey.publicKey === this.#roomKey
      : this.#inviteName !== null;
  }

  /** Adds removals, stopping at the first invalid one. Returns those that were new. */
  learn(removals: readonly Removal[]): readonly Removal[] {
    const added: Removal[] = [];
    for (const removal of removals) {
      if (this.#removals.has(removal.signature)) continue;
      // Honest peers never forward invalid removals, and verifying more of them would let an
      // attacker waste our CPU.
      const isValid = this.#removals.size < REMOVALS_MAX && removal.room_id === this.#roomId &&
        isRemovalOf(this.#roomKey, removal);
      if (!isValid) break;
      this.#removals.set(removal.signature, removal);
      added.push(removal);
    }
    if (added.length > 0) this.#learned(added);
    return added;
  }

  /** Whether a job's submitter has been revoked. */
  isPeerRevoked(holder: PassHolder): boolean {
    return isPeerRevoked(holder, this.removals);
  }

  /** Whether a link's peer has been revoked. */
  isRevoked({ public_key, pass }: LinkedPeer): boolean {
    return isRevoked(public_key, pass, this.removals);
  }
}
