/**
 * Provides a fast stand-in for Ed25519, whose 60 µs per signature would dominate a simulation. It
 * is deterministic, binds a key to one peer ID and refuses other keys' signatures, but it is
 * trivial to forge.
 */

import type { PeerId } from "../../../../lib/base/id.ts";
import type { Signer } from "../../../../lib/mesh/replica/signer.ts";
import { Digest } from "./digest.ts";

/** Returns the only key that is valid for `peerId`. */
export function standInKey(peerId: PeerId): string {
  return `key-of-${new Digest().add(peerId).hex}`;
}

export function createStandInSigner(self: PeerId): Signer {
  const publicKey = standInKey(self);
  return {
    publicKey,
    sign: (bytes) => signatureOf(publicKey, bytes),
    verify: (peerId, key, bytes, signature) =>
      key === standInKey(peerId) && signature === signatureOf(key, bytes),
    actorOf: (peerId, incarnation) => {
      const life = `${peerId}/${incarnation}`;
      return new Digest().add(life).hex + new Digest().add(`actor/${life}`).hex;
    },
  };
}

function signatureOf(publicKey: string, bytes: Uint8Array): string {
  return new Digest().add(publicKey).addBytes(bytes).hex;
}

/** The key of the invite with which all simulated peers register. */
export const INVITE_KEY = "A".repeat(43);
