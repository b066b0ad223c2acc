/**
 * Removals: revocations of invites, signed with the room key. They form a grow-only set. Each is
 * self-contained and permanent, so they can arrive in any order.
 */

import { z } from "zod";
import type { PeerId } from "../../base/id.ts";
import { isSignedBy, ownsPeerId, type PublicKey } from "../name/identity.ts";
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

/** Issues a removal, signed with the room key. */
export function signRemoval(info: Omit<Removal, "signature">, roomKey: RoomKey): Removal {
  return { ...info, signature: roomKey.sign(removalBytes(info)) };
}

/** Verifies that the room key signed `removal`. */
export function isRemovalOf(roomKey: PublicKey, removal: Removal): boolean {
  return isSignedBy(roomKey, removalBytes(removal), removal.signature);
}

/**
 * Whether a machine that joined with `pass` is revoked. The owner's invite has no pass, and cannot
 * be revoked.
 */
export function isRevoked(
  machineKey: PublicKey,
  pass: Pick<Pass, "key" | "made_at"> | undefined,
  removals: readonly Removal[],
): boolean {
  return removals.some((removal) =>
    appliesTo(pass, removal) && !removal.staying.includes(machineKey)
  );
}

/** A client and its pass, as recorded with a job. */
export interface PassHolder {
  readonly client_id: PeerId;
  readonly pass?: Pick<Pass, "key" | "made_at"> | undefined;
}

/** Like {@linkcode isRevoked}, for a peer known only by its ID, such as the owner of a queued job. */
export function isPeerRevoked(
  { client_id, pass }: PassHolder,
  removals: readonly Removal[],
): boolean {
  return removals.some((removal) =>
    appliesTo(pass, removal) && !removal.staying.some((key) => ownsPeerId(key, client_id))
  );
}

function appliesTo(
  pass: Pick<Pass, "key" | "made_at"> | undefined,
  { key, at }: Removal,
): boolean {
  return pass !== undefined && (key === null || key === pass.key) && pass.made_at <= at;
}

function removalBytes(
  { room_id, key, at, staying }: Omit<Removal, "signature">,
): Uint8Array {
  return new TextEncoder().encode(
    ["sleap-rtc/removal/1", room_id, String(key), String(at), ...staying].join("\n"),
  );
}
