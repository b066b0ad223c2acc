/** Stores this installation's Ed25519 identity, and generates room secrets. */

import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
} from "node:crypto";
import { join } from "node:path";
import { base32nopad, base64urlnopad } from "@scure/base";
import { z } from "zod";
import type { PeerId } from "../base/id.ts";
import { createWhole } from "../os/disk/whole_file.ts";
import { isFullDisk } from "../os/disk_space.ts";
import { restrictToUser } from "../os/platform/windows_access.ts";
import { chmodAdvice, modeForOthers, MOVE_DATA_FOLDER } from "../os/private_file.ts";
import { decodeJson } from "../protocol/decoding/decode.ts";
import { peerIdOf, type PublicKey } from "../protocol/name/identity.ts";

/** An installation's identity. It can sign, but never exposes its private key. */
export interface PeerIdentity {
  readonly publicKey: PublicKey;
  /** The installation folder that holds the key; absent for a temporary identity. */
  readonly home?: string;
  /** Returns the Ed25519 signature of `bytes`, in base64url without padding. */
  sign(bytes: Uint8Array): string;
  /**
   * Derives the peer ID for `name` from this key.
   *
   * @throws {Error} If the name has no character that a peer ID allows.
   */
  peerIdOf(name: string): PeerId;
}

/** An identity file that cannot be trusted or read. */
export class IdentityError extends Error {
  override readonly name = "IdentityError";
}

const FILE_NAME = "identity.json";
const RESTORE = "Restore it from a backup, or move it away to create a new identity.";
const key = z.string().regex(/^[A-Za-z0-9_-]{43}$/, "Must be 43 characters of base64url");
const identityFileSchema = z.strictObject({
  version: z.literal(1),
  public_key: key,
  private_key: key,
});
type IdentityFile = z.infer<typeof identityFileSchema>;

/**
 * Loads the identity in `folder`, creating it on first use. Two processes that start together get
 * the same one.
 *
 * @throws {IdentityError} If the identity file is invalid, or other users can read it.
 */
export async function loadIdentity(folder: string): Promise<PeerIdentity> {
  const path = join(folder, FILE_NAME);
  const found = await readIdentity(path);
  if (found !== undefined) return { ...toPeerIdentity(found, path), home: folder };
  await createIdentity(folder, path);
  const created = await readIdentity(path);
  if (created === undefined) {
    throw new IdentityError(
      `The new identity file ${path} has disappeared. Run the command again.`,
    );
  }
  return { ...toPeerIdentity(created, path), home: folder };
}

/** Creates an identity that is not saved, such as for a benchmark. */
export function temporaryIdentity(): PeerIdentity {
  return toPeerIdentity(newIdentityFile(), "memory");
}

/** Generates a room secret or token locally: 128 random bits in base32. */
export function newRoomSecret(): string {
  return base32nopad.encode(randomBytes(16)).toLowerCase();
}

async function readIdentity(path: string): Promise<IdentityFile | undefined> {
  let text: string;
  try {
    const mode = await modeForOthers(path);
    if (mode !== undefined) {
      throw new IdentityError(
        `Other users can read ${path} (mode ${mode}). ` +
          chmodAdvice("600", path, MOVE_DATA_FOLDER),
      );
    }
    text = await Deno.readTextFile(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    if (error instanceof IdentityError) throw error;
    throw new IdentityError(`Cannot read the identity file ${path}`, {
      cause: error,
    });
  }
  const decoded = decodeJson(text, identityFileSchema);
  if (decoded.ok) return decoded.value;
  throw new IdentityError(
    `The identity file ${path} is damaged. ${RESTORE}`,
  );
}

/** If two processes race, the first file wins. */
async function createIdentity(folder: string, path: string): Promise<void> {
  try {
    await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
    await createWhole(path, `${JSON.stringify(newIdentityFile())}\n`);
    restrictToUser(path);
  } catch (error) {
    if (isFullDisk(error)) throw error;
    throw new IdentityError(
      `Cannot write the identity file ${path}. Set SLEAP_RTC_HOME to a folder that you own.`,
      { cause: error },
    );
  }
}

function newIdentityFile(): IdentityFile {
  const jwk = generateKeyPairSync("ed25519").privateKey.export({ format: "jwk" });
  return identityFileSchema.parse({ version: 1, public_key: jwk.x, private_key: jwk.d });
}

function toPeerIdentity(file: IdentityFile, path: string): PeerIdentity {
  const privateKey = parsePrivateKey(file, path);
  return {
    publicKey: file.public_key,
    sign: (bytes) => base64urlnopad.encode(new Uint8Array(sign(null, bytes, privateKey))),
    peerIdOf: (name) => peerIdOf(name, file.public_key),
  };
}

function parsePrivateKey(file: IdentityFile, path: string): KeyObject {
  try {
    const privateKey = createPrivateKey({
      key: { kty: "OKP", crv: "Ed25519", x: file.public_key, d: file.private_key },
      format: "jwk",
    });
    const publicKey = createPublicKey(privateKey).export({ format: "jwk" }).x;
    if (publicKey === file.public_key) return privateKey;
  } catch (error) {
    throw new IdentityError(`The identity file ${path} has no valid Ed25519 key. ${RESTORE}`, {
      cause: error,
    });
  }
  throw new IdentityError(
    `The public and private keys in ${path} do not match. ${RESTORE}`,
  );
}
