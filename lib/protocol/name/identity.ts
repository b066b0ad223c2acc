/**
 * Who owns a name: a peer id ends in a digest of the public key that may speak for it
 * (docs/design/security.md#identity). Knows public keys only; private ones stay in the runtime.
 */

import { createHash, createPublicKey, type KeyObject, verify } from "node:crypto";
import { base32nopad, base64urlnopad } from "@scure/base";
import { isPeerId, type PeerId } from "../../base/id.ts";
import { encodeName } from "./name_encoding.ts";

/** An Ed25519 public key: 32 bytes, base64url without padding. */
export type PublicKey = string;

/** Characters of the digest at the end of a peer id: 100 bits, too many to find another key for. */
const BINDING_LENGTH = 20;
/** Protocol 1 had this many. Such ids remain in stored jobs; no peer can connect with one. */
const SHORT_BINDING_LENGTH = 10;
/** Characters that a peer's own name may have before the digest. */
export const PEER_NAME_LENGTH_MAX = 40;

function bindingOf(publicKey: PublicKey): string {
  const digest = createHash("sha256").update(base64urlnopad.decode(publicKey)).digest();
  return base32nopad.encode(digest).slice(0, BINDING_LENGTH).toLowerCase();
}

/**
 * `name` as it stands in a peer id: characters that it cannot have there become `-`. A name without
 * any ASCII letter or digit is encoded instead, or hashed if its encoding is too long.
 */
export function labelOf(name: string): string {
  const label = name.replace(/[^A-Za-z0-9._-]+/g, "-").replace(/^[^A-Za-z0-9]+/, "");
  if (label !== "" || name === "") return label.slice(0, PEER_NAME_LENGTH_MAX);
  const encoded = encodeName(name.slice(0, PEER_NAME_LENGTH_MAX));
  if (encoded.length <= PEER_NAME_LENGTH_MAX && isPeerId(encoded)) return encoded;
  return `worker-${createHash("sha256").update(encoded).digest("hex").slice(0, 8)}`;
}

/**
 * The peer id of `name` under `publicKey`.
 *
 * @throws {Error} If the name is empty, or the key is not base64url.
 */
export function peerIdOf(name: string, publicKey: PublicKey): PeerId {
  const label = labelOf(name);
  const id = `${label}-${bindingOf(publicKey)}`;
  if (label === "" || !isPeerId(id)) {
    throw new Error(`The name ${JSON.stringify(name)} must contain a letter or digit`);
  }
  return id;
}

/** Whether `publicKey` may speak for `peerId`. */
export function ownsPeerId(publicKey: PublicKey, peerId: PeerId): boolean {
  if (!isPublicKey(publicKey)) return false;
  return peerId.endsWith(`-${bindingOf(publicKey)}`);
}

/**
 * Whether one key speaks for both, as far as their ids tell: two processes of one installation have
 * different names and the same digest. Only ids that were checked with {@linkcode ownsPeerId} prove it.
 */
export function haveOneKey(one: PeerId, other: PeerId): boolean {
  if (one === other) return true;
  const [first, second] = [bindingIn(one), bindingIn(other)];
  if (first !== "" && second !== "") return first === second;
  const [binding, short] = first === "" ? [second, one] : [first, other];
  return binding !== "" && short.endsWith(shortPeerId(binding));
}

/** The id that a peer had under protocol 1. */
export function shortPeerId(peerId: string): string {
  return peerId.slice(0, SHORT_BINDING_LENGTH - BINDING_LENGTH);
}

/** Whether `peerId` has the form that protocol 1 used. */
export function isShortPeerId(peerId: PeerId): boolean {
  return /-[a-z2-7]{10}$/.test(peerId);
}

/** The current id of a stored peer, if it is short and exactly one of `peers` had it; otherwise `stored`. */
export function currentPeerId(
  stored: PeerId,
  peers: readonly { readonly peer_id: PeerId }[],
): PeerId {
  const [only, ...others] = peers.filter(({ peer_id }) => shortPeerId(peer_id) === stored);
  return isShortPeerId(stored) && only !== undefined && others.length === 0 ? only.peer_id : stored;
}

/** The end of `peerId` that a key has made, with its hyphen; empty where it has none. */
export function bindingIn(peerId: PeerId): string {
  const end = peerId.slice(-BINDING_LENGTH - 1);
  return /^-[a-z2-7]{20}$/.test(end) ? end : "";
}

/** Whether `text` has the form of an {@linkcode PublicKey}, with no bit set that stands for nothing. */
export function isPublicKey(text: string): text is PublicKey {
  return /^[A-Za-z0-9_-]{42}[AEIMQUYcgkosw048]$/.test(text);
}

/** Whether `signature` (64 bytes, base64url) is the Ed25519 signature of `bytes` under `publicKey`. */
export function isSignedBy(publicKey: PublicKey, bytes: Uint8Array, signature: string): boolean {
  return verifierOf(publicKey)(bytes, signature);
}

/**
 * What {@linkcode isSignedBy} finds, for many signatures under one key: to read the key takes as long
 * as to check a signature.
 */
export function verifierOf(
  publicKey: PublicKey,
): (bytes: Uint8Array, signature: string) => boolean {
  const key = keyOf(publicKey);
  return (bytes, signature) =>
    key !== undefined && /^[A-Za-z0-9_-]{85}[AQgw]$/.test(signature) &&
    verify(null, bytes, key, Uint8Array.fromBase64(signature, { alphabet: "base64url" }));
}

/** The key that the text stands for; `undefined` where it stands for none. */
function keyOf(publicKey: PublicKey): KeyObject | undefined {
  if (!isPublicKey(publicKey)) return undefined;
  try {
    return createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x: publicKey }, format: "jwk" });
  } catch {
    // Half of all 32 bytes are no point of the curve; strangers may send them.
    return undefined;
  }
}
