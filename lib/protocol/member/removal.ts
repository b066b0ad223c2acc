/**
 * Removals: revocations of invites, signed with the room key. They form a grow-only set. Each is
 * self-contained and permanent, so they can arrive in any order.
 *
 * Earlier releases reject a removal with an unknown field. Newer rules are therefore written as
 * digests, which have the form of a key. Those releases store and forward them, but find no invite
 * or machine with such a key.
 */

import { createHash } from "node:crypto";
import { z } from "zod";
import type { PeerId } from "../../base/id.ts";
import { bindingFor, bindingIn, isSignedBy, ownsPeerId, type PublicKey } from "../name/identity.ts";
import { roomIdSchema } from "../name/name.ts";
import type { RoomKey } from "../member/room_key.ts";
import { MACHINES_MAX, type Pass, publicKeySchema, signatureSchema } from "./pass.ts";

/**
 * Maximum removals per room. Higher: every peer stores and checks more; lower: long-lived rooms run
 * out.
 */
export const REMOVALS_MAX = 200;

export const removalSchema = z.strictObject({
  room_id: roomIdSchema,
  /** The key of the revoked invite. Null revokes every invite created up to `at`. */
  key: publicKeySchema.nullable(),
  /** When it was signed, in seconds since 1970. Invites created later are unaffected. */
  at: z.int().min(0),
  /** Keys of the machines that are exempt and keep their access. */
  staying: z.array(publicKeySchema).max(MACHINES_MAX),
  signature: signatureSchema,
});
export type Removal = z.infer<typeof removalSchema>;
/** A list of removals. */
export const removalsSchema = z.array(removalSchema).max(REMOVALS_MAX);

/** What a removal revokes. */
export type RemovalTerms = Pick<Removal, "key" | "at" | "staying">;
/** The fields of a pass that decide whether a removal applies to it. */
export type RevocablePass = Pick<Pass, "key" | "made_at">;

/** A machine's right to use one invite. */
export interface KeptPlace {
  readonly inviteKey: PublicKey;
  readonly machineKey: PublicKey;
}

/**
 * The `key` of a seal: a removal whose `staying` has the sorted digests of the places that a rotation
 * keeps. Like an NSEC record in DNSSEC, it denies each unlisted digest between its first and its last,
 * so a long list can be split into removals that are each valid alone.
 */
const SEAL_KEY = digestOf("seal");
const LOWEST_DIGEST = "0".padStart(43, "-");
const HIGHEST_DIGEST = "w".padStart(43, "z");

/**
 * Returns a ban: an entry for `staying` that bars the machine from every invite created up to the
 * removal's time, whichever invite the removal names.
 */
export function banOf(machineKey: PublicKey): string {
  return banDigest(bindingFor(machineKey));
}

/** Returns the removals that close every invite created up to `at`, except for `places`. */
export function rotationTerms(places: readonly KeptPlace[], at: number): RemovalTerms[] {
  const kept = places.map((place) => placeDigest(place.inviteKey, bindingFor(place.machineKey)));
  const digests = [LOWEST_DIGEST, ...new Set(kept.sort()), HIGHEST_DIGEST];
  const seals: RemovalTerms[] = [];
  for (let first = 0; first < digests.length - 1; first += MACHINES_MAX - 1) {
    seals.push({ key: SEAL_KEY, at, staying: digests.slice(first, first + MACHINES_MAX) });
  }
  // Earlier releases enforce only this one, which lets any of these machines use any of the invites.
  const staying = [...new Set(places.map(({ machineKey }) => machineKey))];
  return [...seals, { key: null, at, staying }];
}

/**
 * Returns the time of the first rotation that closed `pass`, if only earlier releases have rotated it.
 * No signature then says which machines had joined with it.
 */
export function unsealedSince(
  pass: RevocablePass,
  removals: readonly Removal[],
): number | undefined {
  const later = removals.filter(({ at }) => pass.made_at <= at);
  if (later.some(({ key }) => key === SEAL_KEY)) return undefined;
  const times = later.filter(({ key }) => key === null).map(({ at }) => at);
  return times.length === 0 ? undefined : Math.min(...times);
}

/** Issues a removal, signed with the room key. */
export function signRemoval(info: Omit<Removal, "signature">, roomKey: RoomKey): Removal {
  return { ...info, signature: roomKey.sign(removalBytes(info)) };
}

/** Verifies that the room key signed `removal`. */
export function isRemovalOf(roomKey: PublicKey, removal: Removal): boolean {
  return isSignedBy(roomKey, removalBytes(removal), removal.signature);
}

/** Whether `pass` admits no new machine because of a removal. */
export function isClosed(pass: RevocablePass, removals: readonly Removal[]): boolean {
  return removals.some(({ key, at }) =>
    pass.made_at <= at && (key === null || key === pass.key || key === SEAL_KEY)
  );
}

/**
 * Whether a machine that joined with `pass` is revoked. The owner's invite has no pass, and cannot
 * be revoked.
 */
export function isRevoked(
  machineKey: PublicKey,
  pass: RevocablePass | undefined,
  removals: readonly Removal[],
): boolean {
  const binding = () => bindingFor(machineKey);
  return isRevokedBy(removals, pass, { binding, hasKey: (key) => key === machineKey });
}

/** A client and its pass, as recorded with a job. */
export interface PassHolder {
  readonly client_id: PeerId;
  readonly pass?: RevocablePass | undefined;
}

/** Like {@linkcode isRevoked}, for a peer known only by its ID, such as the owner of a queued job. */
export function isPeerRevoked(
  { client_id, pass }: PassHolder,
  removals: readonly Removal[],
): boolean {
  const binding = () => bindingIn(client_id);
  return isRevokedBy(removals, pass, { binding, hasKey: (key) => ownsPeerId(key, client_id) });
}

function isRevokedBy(
  removals: readonly Removal[],
  pass: RevocablePass | undefined,
  machine: { binding(): string; hasKey(key: PublicKey): boolean },
): boolean {
  if (pass === undefined) return false;
  const later = removals.filter(({ at }) => pass.made_at <= at);
  const closing = later.filter(({ key }) => key === null || key === pass.key);
  if (closing.some(({ staying }) => !staying.some(machine.hasKey))) return true;
  if (later.length === 0) return false;
  const binding = machine.binding();
  const ban = banDigest(binding);
  if (later.some(({ staying }) => staying.includes(ban))) return true;
  const seals = later.filter(({ key }) => key === SEAL_KEY);
  if (seals.length === 0) return false;
  const place = placeDigest(pass.key, binding);
  return seals.some((seal) => denies(seal, place));
}

function denies({ staying }: Removal, place: string): boolean {
  const first = staying[0] ?? LOWEST_DIGEST;
  const last = staying.at(-1) ?? HIGHEST_DIGEST;
  return first < place && place < last && !staying.includes(place);
}

function placeDigest(inviteKey: PublicKey, binding: string): string {
  return digestOf(`place\n${inviteKey}\n${binding}`);
}

function banDigest(binding: string): string {
  return digestOf(`ban\n${binding}`);
}

function digestOf(text: string): string {
  return createHash("sha256").update(`sleap-rtc/removal-rule/1\n${text}`).digest("base64url");
}

function removalBytes(
  { room_id, key, at, staying }: Omit<Removal, "signature">,
): Uint8Array {
  return new TextEncoder().encode(
    ["sleap-rtc/removal/1", room_id, String(key), String(at), ...staying].join("\n"),
  );
}
