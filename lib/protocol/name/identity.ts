/**
 * Self-certifying peer IDs. An ID ends in its binding, a digest of the public key that owns it
 * (docs/dev/security.md#identity).
 */

import { createHash, createPublicKey, type KeyObject, verify } from "node:crypto";
import { base32nopad, base64urlnopad } from "@scure/base";
import { isPeerId, type PeerId } from "../../base/id.ts";
import { encodeName } from "../../text/name_encoding.ts";

/** An Ed25519 public key: 32 bytes, base64url without padding. */
export type PublicKey = string;

/** Length of the binding: 100 bits, too many for a second-preimage attack. */
const BINDING_LENGTH = 20;
/**
 * The binding length in protocol 1. Such IDs remain in stored jobs, but no peer can connect with
 * one.
 */
const SHORT_BINDING_LENGTH = 10;
/** Maximum length of the name before the binding. */
export const PEER_NAME_LENGTH_MAX = 40;

function bindingOf(publicKey: PublicKey): string {
  const digest = createHash("sha256").update(base64urlnopad.decode(publicKey)).digest();
  return base32nopad.encode(digest).slice(0, BINDING_LENGTH).toLowerCase();
}

/**
 * Converts `name` for use in a peer ID, replacing disallowed characters with `-`. A name without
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

/** Like {@linkcode bindingIn}, for the peer IDs of `publicKey`. */
export function bindingFor(publicKey: PublicKey): string {
  return isPublicKey(publicKey) ? `-${bindingOf(publicKey)}` : "";
}

/** Whether `peerId` is bound to `publicKey`. */
export function ownsPeerId(publicKey: PublicKey, peerId: PeerId): boolean {
  if (!isPublicKey(publicKey)) return false;
  return peerId.endsWith(`-${bindingOf(publicKey)}`);
}

/**
 * Whether both IDs have the same binding, as two processes of one installation do. This proves a
 * shared key only for IDs that were verified with {@linkcode ownsPeerId}.
 */
export function haveOneKey(one: PeerId, other: PeerId): boolean {
  if (one === other) return true;
  const first = bindingIn(one);
  const second = bindingIn(other);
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

/** Returns the binding of `peerId` with its hyphen, or an empty string if it has none. */
export function bindingIn(peerId: PeerId): string {
  const end = peerId.slice(-BINDING_LENGTH - 1);
  return /^-[a-z2-7]{20}$/.test(end) ? end : "";
}

/** Whether `text` is a canonically encoded {@linkcode PublicKey}, with zero padding bits. */
export function isPublicKey(text: string): text is PublicKey {
  return /^[A-Za-z0-9_-]{42}[AEIMQUYcgkosw048]$/.test(text);
}

/** Whether `signature` (64 bytes, base64url) is the Ed25519 signature of `bytes` under `publicKey`. */
export function isSignedBy(publicKey: PublicKey, bytes: Uint8Array, signature: string): boolean {
  return verifierOf(publicKey)(bytes, signature);
}

/**
 * Like {@linkcode isSignedBy}, for many signatures under one key. Importing a key takes as long as
 * verifying a signature.
 */
export function verifierOf(
  publicKey: PublicKey,
): (bytes: Uint8Array, signature: string) => boolean {
  const key = keyOf(publicKey);
  return (bytes, signature) =>
    key !== undefined && /^[A-Za-z0-9_-]{85}[AQgw]$/.test(signature) &&
    verify(null, bytes, key, Uint8Array.fromBase64(signature, { alphabet: "base64url" }));
}

/** Imports a public key. Returns `undefined` if it is invalid. */
function keyOf(publicKey: PublicKey): KeyObject | undefined {
  if (!isPublicKey(publicKey)) return undefined;
  try {
    return createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x: publicKey }, format: "jwk" });
  } catch {
    // Half of all 32-byte strings are not points on the curve, and untrusted peers may send them.
    return undefined;
  }
}
