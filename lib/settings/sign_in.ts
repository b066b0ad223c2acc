/**
 * Stores this installation's sign-ins, so that its peers can present an ID token to each server.
 */

import { join } from "node:path";
import { z } from "zod";
import { SECOND_MS } from "../base/time.ts";
import { writeWhole } from "../os/disk/whole_file.ts";
import { chmodAdvice, modeForOthers, MOVE_DATA_FOLDER } from "../os/private_file.ts";
import { decodeJson } from "../protocol/decoding/decode.ts";

const FILE_NAME = "sign_ins.json";
/** Servers with a saved sign-in. Beyond this, the oldest is dropped. */
const SERVERS_MAX = 32;
/** A sign-in is not used in its last minute: the server's clock may be ahead of ours. */
const MARGIN_SECONDS = 60;

const signInSchema = z.strictObject({
  server: z.string().max(2_048),
  id_token: z.string().min(1).max(8_192),
  /** Unix time in seconds. */
  expires_at: z.int(),
});
const fileSchema = z.strictObject({
  version: z.literal(1),
  sign_ins: z.array(signInSchema).max(SERVERS_MAX),
});
/** The one claim of a JSON Web Token (RFC 7519) that its holder needs. */
const claimsSchema = z.object({ exp: z.number() });

export type SavedSignIn = z.infer<typeof signInSchema>;

/** Returns the latest sign-in at `server` that is still valid at `wallMs`. */
export function signInAt(
  signIns: readonly SavedSignIn[],
  server: string,
  wallMs: number,
): SavedSignIn | undefined {
  return signIns.findLast((signIn) =>
    signIn.server === server && (signIn.expires_at - MARGIN_SECONDS) * SECOND_MS > wallMs
  );
}

/**
 * Loads the sign-ins in `folder`, oldest first.
 *
 * @throws {Error} If the file is unreadable or invalid, or other users can read it.
 */
export async function loadSignIns(folder: string): Promise<SavedSignIn[]> {
  const path = join(folder, FILE_NAME);
  let text: string;
  let mode: string | undefined;
  try {
    mode = await modeForOthers(path);
    text = await Deno.readTextFile(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return [];
    throw new Error(`Cannot read the sign-ins in ${path}`, { cause: error });
  }
  if (mode !== undefined) {
    throw new Error(
      `Other users can read ${path} (mode ${mode}). ` + chmodAdvice("600", path, MOVE_DATA_FOLDER),
    );
  }
  const decoded = decodeJson(text, fileSchema);
  if (decoded.ok) return decoded.value.sign_ins;
  throw new Error(`The sign-ins in ${path} are damaged. Remove the file.`);
}

/**
 * Saves the sign-in at `server`. A token without a readable expiry is not saved, since it would be
 * presented forever.
 *
 * @throws {Error} If `folder` is not writable.
 */
export async function saveSignIn(folder: string, server: string, idToken: string): Promise<void> {
  const expires_at = await tokenExpiry(idToken);
  if (expires_at === undefined) return;
  const others = (await loadSignIns(folder)).filter((signIn) => signIn.server !== server);
  const sign_ins = [...others, { server, id_token: idToken, expires_at }].slice(-SERVERS_MAX);
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  const text = `${JSON.stringify(fileSchema.parse({ version: 1, sign_ins }))}\n`;
  await writeWhole(join(folder, FILE_NAME), text);
}

/**
 * Reads a token's `exp` claim in Unix seconds, without verifying it. `undefined` if it has none.
 */
async function tokenExpiry(idToken: string): Promise<number | undefined> {
  // Every command loads this file, and few save a sign-in.
  const { decodeJwt, errors } = await import("jose");
  try {
    const claims = claimsSchema.safeParse(decodeJwt(idToken));
    return claims.success ? Math.floor(claims.data.exp) : undefined;
  } catch (error) {
    if (error instanceof errors.JWTInvalid) return undefined;
    throw error;
  }
}
