/** Writes our hello and verifies the peer's: identity, room membership and channel binding. */

import type { z } from "zod";
import type { PeerId, RoomId } from "../../base/id.ts";
import { type Hello, helloSchema } from "../../protocol/link/hello.ts";
import { roleOf } from "../../protocol/member/invite_role.ts";
import type { Pass } from "../../protocol/member/pass.ts";
import { boundedParse } from "../../protocol/decoding/bounded_parse.ts";
import { isSignedBy, ownsPeerId, type PublicKey } from "../../protocol/name/identity.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { SOFTWARE_VERSION } from "../../protocol/name/version.ts";
import { outdatedReason } from "../../protocol/worker/oldest_peer.ts";
import type { Certificates, LinkOptions } from "./lifecycle/link.ts";

/** Our identity and credentials, the same on every link. */
export interface HelloSelf {
  readonly roomId: RoomId;
  /** The room secret, from which the handshake's pre-shared key is derived. */
  readonly secret: string;
  readonly peerId: PeerId;
  readonly role: Hello["role"];
  readonly incarnation: number;
  readonly publicKey: PublicKey;
  /** The Ed25519 signature of `bytes` under `publicKey`, base64url without padding. */
  sign(bytes: Uint8Array): string;
  readonly metadata: Hello["metadata"];
  readonly membership: MemberProof;
}

/** Proves our room membership and verifies that of others. */
export interface MemberProof {
  /** Our invite's pass. Absent for the owner's invite. */
  readonly pass: Pass | undefined;
  /** Signs `bytes` with our invite's key. */
  sign(bytes: Uint8Array): string;
  /**
   * Whether `pass` is valid for that machine, and its invite's key made `signature` over `bytes`.
   */
  admits(
    machineKey: PublicKey,
    pass: Pass | undefined,
    bytes: Uint8Array,
    signature: string,
  ): boolean;
  /** Whether an admitted peer has since been revoked. */
  isRevoked(hello: Pick<Hello, "public_key" | "pass">): boolean;
}

/** The session that a hello is bound to. It is invalid in any other. */
export interface HelloBinding {
  /** The role of the hello's sender. */
  readonly role: LinkOptions["role"];
  /** The Noise handshake hash, which is unique to this session. */
  readonly hash: Uint8Array;
  /** The transport's certificates, as this side sees them. */
  readonly certificates: Certificates | undefined;
}

/** What the peer's hello is checked against. */
export interface HelloExpectation {
  readonly self: Pick<HelloSelf, "peerId" | "role" | "membership">;
  readonly place: HelloBinding;
  /** The peer that must be at the other end, if known. */
  readonly peerId: PeerId | undefined;
}

/** The peer's hello was rejected. The message is safe to send to the peer. */
export class HelloError extends Error {
  override readonly name = "HelloError";
}

/**
 * Returns our signed hello as JSON.
 *
 * @throws {z.ZodError} If our own fields violate the schema.
 */
export function writeHello(self: HelloSelf, place: HelloBinding): string {
  const { pass } = self.membership;
  const hello: Hello = {
    type: "hello",
    version: SOFTWARE_VERSION,
    peer_id: self.peerId,
    role: self.role,
    incarnation: self.incarnation,
    public_key: self.publicKey,
    certificates: place.certificates ?? null,
    signature: self.sign(signedBytes(place)),
    ...(pass === undefined ? {} : { pass }),
    member_signature: self.membership.sign(signedBytes(place, self.publicKey)),
    metadata: self.metadata,
  };
  return JSON.stringify(helloSchema.parse(hello));
}

/**
 * Parses and verifies the peer's hello.
 *
 * @throws {HelloError} If it is malformed, from the wrong peer, not authentic, not admitted, from an
 *   outdated worker, or shows that the connection was intercepted.
 */
export function readHello(text: string, { self, place, peerId }: HelloExpectation): Hello {
  const parsed = boundedParse(decodeJson(text), helloSchema);
  if (!parsed.success) throw malformed(parsed.error);
  const hello = parsed.data;
  if (peerId !== undefined && hello.peer_id !== peerId) {
    throw new HelloError(`Connected to ${hello.peer_id} instead of ${peerId}`);
  }
  if (hello.peer_id === self.peerId) {
    throw new HelloError(`The peer is using this process's own peer ID ${hello.peer_id}`);
  }
  if (!ownsPeerId(hello.public_key, hello.peer_id)) {
    throw new HelloError(`The peer's key does not match its ID ${hello.peer_id}`);
  }
  if (!isSignedBy(hello.public_key, signedBytes(place), hello.signature)) {
    throw new HelloError(`Invalid signature from ${hello.peer_id}`);
  }
  const { public_key: key, pass, member_signature: proof } = hello;
  // This checks signatures and revocation. An invite's expiry and use limit only keep new machines
  // from joining, and are not checked here.
  if (!self.membership.admits(key, pass, signedBytes(place, key), proof)) {
    throw new HelloError(
      `The invite of ${hello.peer_id} was revoked or is not valid; ask the room's owner for ` +
        "a new one",
    );
  }
  // Clients connect only to workers, so a peer that answers one is a worker whatever it calls itself.
  if (roleOf(pass) === "user" && (hello.role === "worker" || self.role === "client")) {
    throw new HelloError(
      `The invite of ${hello.peer_id} has the user role, which cannot run a worker`,
    );
  }
  // A worker refuses an outdated client's requests instead, so that the user sees the reason.
  const outdated = hello.role === "worker" ? outdatedReason(hello.version) : undefined;
  if (outdated !== undefined) throw new HelloError(`${workerName(hello.peer_id)} ${outdated}`);
  const { certificates: ours } = place;
  const { certificates: theirs } = hello;
  const isSame = ours === undefined || theirs === null ||
    (theirs.own === ours.shown && theirs.shown === ours.own);
  if (isSame) return hello;
  throw new HelloError(
    `The connection to ${hello.peer_id} was intercepted, possibly at the signaling server or ` +
      "on the network",
  );
}

/**
 * Returns the bytes that a hello signs. The role prevents reflecting a hello back to its sender.
 * The invite's signature also covers the machine key, so that no other machine can reuse it.
 */
function signedBytes({ role, hash }: HelloBinding, machineKey: PublicKey = ""): Uint8Array {
  const label = new TextEncoder().encode(`sleap-rtc hello\n${role}\n${machineKey}\n`);
  const bytes = new Uint8Array(label.length + hash.length);
  bytes.set(label);
  bytes.set(hash, label.length);
  return bytes;
}

function decodeJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new HelloError("The hello is not valid JSON", { cause });
  }
}

function malformed(error: z.ZodError): HelloError {
  const issue = error.issues[0];
  const where = issue?.path.join(".") || "hello";
  return new HelloError(`The hello has an invalid ${where}: ${issue?.message}`, {
    cause: error,
  });
}
