/**
 * Stores and rotates the server's signing keys. The newest key signs, and older keys verify until
 * their last tokens expire.
 */

import { z } from "zod";
import { modeAdvice, sharedMode } from "../../lib/base/file_mode.ts";
import { probe } from "../../lib/os/disk/probe.ts";
import { writeWhole } from "../../lib/os/disk/whole_file.ts";
import { PLATFORM } from "../../lib/os/platform/platform.ts";
import { decodeJson } from "../../lib/protocol/decoding/decode.ts";
import { SetupError } from "../store/setup_error.ts";
import { newSigningKey, signingKeySchema } from "./id_token.ts";

/** Key lifetimes. */
export interface KeyAges {
  /** How long a key signs. Higher: a stolen key is useful for longer. Lower: more keys at once. */
  readonly signsSeconds: number;
  /** The lifetime of a token, and so how long a retired key still verifies. */
  readonly tokenSeconds: number;
}

const seconds = z.int().min(0);
const ringSchema = z.object({
  current: signingKeySchema.extend({ kid: z.string().min(1).max(64), created_at: seconds }),
  /** Public keys only, since retired keys no longer sign. */
  retired: z.array(z.object({
    kid: z.string().min(1).max(64),
    x: signingKeySchema.shape.x,
    retired_at: seconds,
  })).max(1_000),
});
/** The current signing key and its predecessors. */
export type KeyRing = z.infer<typeof ringSchema>;

/** Whether the signing key is due for rotation. False if the clock went backwards. */
export function isRotationDue(ring: KeyRing, ages: KeyAges, nowSeconds: number): boolean {
  return nowSeconds - ring.current.created_at >= ages.signsSeconds;
}

/** Makes `next` the signing key, and drops the keys whose last token has expired. */
export function rotated(
  { current, retired }: KeyRing,
  next: KeyRing["current"],
  ages: KeyAges,
  nowSeconds: number,
): KeyRing {
  const { kid, x } = current;
  const unexpired = retired.filter(({ retired_at }) => nowSeconds - retired_at < ages.tokenSeconds);
  return { current: next, retired: [{ kid, x, retired_at: nowSeconds }, ...unexpired] };
}

export async function newKey(kid: string, nowSeconds: number): Promise<KeyRing["current"]> {
  return { ...await newSigningKey(), kid, created_at: nowSeconds };
}

/**
 * Reads the key ring. Returns `undefined` if the file does not exist.
 *
 * @throws {SetupError} If the file is invalid or out of reach, or other users can access it.
 * @throws {Error} If it cannot be read.
 */
export async function readRing(path: string): Promise<KeyRing | undefined> {
  const file = await probe(path);
  if (file.state === "absent") return undefined;
  if (file.state === "unknown") {
    throw new SetupError(
      `Cannot read ${path}: ${file.reason}. Check the --data folder and its disk.`,
    );
  }
  const mode = PLATFORM.hasModes ? sharedMode(file.value.mode) : undefined;
  if (mode !== undefined) {
    throw new SetupError(
      `Other users can access ${path} (mode ${mode}). ` +
        modeAdvice(`chmod 600 ${path}`, "move its folder to a local disk and pass that as --data"),
    );
  }
  const ring = decodeJson(await Deno.readTextFile(path), ringSchema);
  if (ring.ok) return ring.value;
  // Omit the decoder's reason, which may quote the private key.
  throw new SetupError(
    `${path} does not contain the server's private Ed25519 keys. ` +
      "Restore the file, or delete it to sign out all users.",
  );
}

/** Writes the key ring to a file that only its owner can read. */
export async function writeRing(path: string, ring: KeyRing): Promise<void> {
  await writeWhole(path, JSON.stringify(ring));
}
