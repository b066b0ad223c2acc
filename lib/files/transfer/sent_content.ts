/**
 * Keeps W&B keys out of uploads. A configuration is hashed and sent with its key blanked, while the
 * user's file stays as it is. Its size does not change either.
 */

import { Buffer } from "node:buffer";
import { digestFile, sha256OfBytes } from "./file_digest.ts";
import type { FileDigest } from "./threaded_digest.ts";

/** A configuration has a few kilobytes, and a model with a larger one than this is refused. */
const CONFIG_BYTES_MAX = 1024 * 1024;
const CONFIG_NAME = /\.(ya?ml|json)$/i;

let blanking: Promise<{ withKeyBlanked(text: string): string }> | undefined;

/**
 * Most commands that send files need no YAML parser. A worker loads it at its start, because the disk
 * of its program may hang later.
 */
export function loadKeyBlanking(): NonNullable<typeof blanking> {
  return blanking ??= import("../../sleap/config/wandb.ts");
}

/**
 * Returns the content to send in place of the file's, or `undefined` if it has no key.
 *
 * @throws {Error} If a configuration cannot be read.
 */
export async function blankedContent(path: string): Promise<Uint8Array | undefined> {
  if (!CONFIG_NAME.test(path) || (await Deno.stat(path)).size > CONFIG_BYTES_MAX) return undefined;
  // Latin-1 turns any bytes into text and back.
  const text = Buffer.from(await Deno.readFile(path)).toString("latin1");
  if (!text.includes("api_key")) return undefined;
  const { withKeyBlanked } = await loadKeyBlanking();
  const blanked = withKeyBlanked(text);
  return blanked === text ? undefined : Buffer.from(blanked, "latin1");
}

/** Like {@linkcode digestFile}, for the content that an upload of the file has. */
export async function digestAsSent(
  path: string,
  beat?: (bytes: number) => void,
): Promise<FileDigest> {
  const blanked = await blankedContent(path);
  if (blanked === undefined) return await digestFile(path, beat);
  beat?.(blanked.length);
  return { bytes: blanked.length, sha256: sha256OfBytes(blanked) };
}

/**
 * Returns the blanked content if it has the digest `sha256`. A manifest that an earlier release has
 * signed names the file as it is.
 *
 * @throws {Error} If a configuration cannot be read.
 */
export async function blankedContentWith(
  sha256: string | undefined,
  path: string,
): Promise<Uint8Array | undefined> {
  const blanked = await blankedContent(path);
  return blanked && sha256OfBytes(blanked) === sha256 ? blanked : undefined;
}
