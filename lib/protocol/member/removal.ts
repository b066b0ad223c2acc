/**
 * Who is out of a room, as the room's key has signed it. Each removal stands for itself, and none can be
 * taken back: whoever has more of them knows more, in whatever order they came.
 */

import { z } from "zod";
import type { PeerId } from "../../base/id.ts";
import { isSignedBy, ownsPeerId, type PublicKey } from "../name/identity.ts";
import { roomIdSchema } from "../name/name.ts";
import type { RoomKey } from "../member/room_key.ts";
import { MACHINES_MAX, type Pass, publicKeySchema, signatureSchema } from "./pass.ts";

/** Removals that a room has. Higher: every peer keeps and checks more; lower: long-lived rooms fail. */
export const REMOVALS_MAX = 200;

/** Why the link to somebody ends whom the room's owner has put out. */
export const TAKEN_BACK = "The room's owner has revoked this invite";

/** A removal. */
export const removalSchema = z.strictObject({
  room_id: roomIdSchema,
  /** The key of the invite that lets nobody in any more; null for all that were made by then. */
  key: publicKeySchema.nullable(),
  /** When it was signed, in seconds since 1970. An invite that was made later is not meant. */
  at: z.int().min(0),
  /** Keys of machines that came by it, and stay. */
  staying: z.array(publicKeySchema).max(MACHINES_MAX),
  signature: signatureSchema,
});
/** A removal. */
export type Removal = z.infer<typeof removalSchema>;
/** What is told of them at once. */
export const removalsSchema = z.array(removalSchema).max(REMOVALS_MAX);

/** `facts` as a removal from the room whose key that is. */
export function signRemoval(facts: Omit<Removal, "signature">, roomKey: RoomKey): Removal {
  return { ...facts, signature: roomKey.sign(removalBytes(facts)) };
}

/** Whether the key of a room has signed `removal`. */
export function isRemovalOf(roomKey: PublicKey, removal: Removal): boolean {
  return isSignedBy(roomKey, removalBytes(removal), removal.signature);
}

/** Whether a machine that came by `pass` is out. Who has the room's own invite has no pass, and never is. */
export function isOut(
  machineKey: PublicKey,
  pass: Pick<Pass, "key" | "made_at"> | undefined,
  removals: readonly Removal[],
): boolean {
  return removals.some((removal) =>
    isMeant(pass, removal) && !removal.staying.includes(machineKey)
  );
}

/** Who came by which pass, as it stands beside a job. */
export interface PassHolder {
  readonly client_id: PeerId;
  readonly pass?: Pick<Pass, "key" | "made_at"> | undefined;
}

/** The same of a peer whose key is not at hand, such as one whose job waits. */
export function isPeerOut(
  { client_id, pass }: PassHolder,
  removals: readonly Removal[],
): boolean {
  return removals.some((removal) =>
    isMeant(pass, removal) && !removal.staying.some((key) => ownsPeerId(key, client_id))
  );
}

function isMeant(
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
