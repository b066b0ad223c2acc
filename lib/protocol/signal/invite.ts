/**
 * Encodes and decodes invites: single strings with everything needed to join a room
 * (docs/dev/security.md#rooms).
 */

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { z } from "zod";
import { type Decoded, decodeJson } from "../decoding/decode.ts";
import { roomIdSchema } from "../name/name.ts";
import { publicKeySchema } from "../member/pass.ts";

/** Carries the format version, so that a reader can name a version that it does not support. */
const PREFIX = "sleap1.";
/** Maximum invite length. Higher: longer addresses fit, but an invite may not fit in one paste. */
const INVITE_LENGTH_MAX = 2_048;
const LENGTH_BYTES = 2;
const CHECKSUM_BYTES = 4;
const COPY_AGAIN = "Copy it again, or ask the room's owner for a new one.";

function isServerUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const url = new URL(text);
  return (url.protocol === "http:" || url.protocol === "https:") && url.username === "" &&
    url.password === "" && url.search === "" && url.hash === "" && !text.endsWith("/");
}

/** The address of a signaling server: `http` or `https`, without slash, query or password. */
export const serverUrlSchema: z.ZodType<string, string> = z.string().max(512)
  .transform((text) => text.trim().replace(/\/+$/, ""))
  .refine(isServerUrl, "Must be an address such as http://lab.example.org:8080");

/** The credential that admits a peer to a room. The server never stores it. */
export const roomTokenSchema: z.ZodType<string, string> = z.string().regex(
  /^[\x21-\x7e]{1,128}$/,
  "Must be a room token (1 to 128 characters without spaces)",
);

/** The pre-shared key of the link handshake: 128 bits in base32. The server never sees it. */
export const roomSecretSchema: z.ZodType<string, string> = z.string().regex(
  /^[a-z2-7]{26}$/,
  "Must be a room secret (26 characters of a-z 2-7)",
);

const inviteSchema = z.strictObject({
  server: serverUrlSchema,
  room_id: roomIdSchema,
  token: roomTokenSchema,
  secret: roomSecretSchema,
  /** The room's public key. Absent in the owner's invite, whose token derives it. */
  room_key: publicKeySchema.optional(),
});
/** Everything needed to join a room. */
export type Invite = z.infer<typeof inviteSchema>;

function checksumOf(body: Uint8Array): Buffer {
  return createHash("sha256").update(PREFIX).update(body).digest().subarray(0, CHECKSUM_BYTES);
}

/**
 * Encodes an invite as `sleap1.` and, in base64url, the length of its JSON (two bytes), the JSON,
 * and the first four bytes of the SHA-256 of all that.
 *
 * @throws {z.ZodError} If a field is invalid.
 */
export function encodeInvite(invite: Invite): string {
  const json = Buffer.from(JSON.stringify(inviteSchema.parse(invite)), "utf8");
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt16BE(json.length);
  const body = Buffer.concat([length, json]);
  return PREFIX + Buffer.concat([body, checksumOf(body)]).toString("base64url");
}

/** Whether a text starts like an invite. It may still be damaged. */
export function looksLikeInvite(text: string): boolean {
  return text.startsWith(PREFIX);
}

/**
 * Finds the invite in a text: alone, in quotes, or wrapped inside a mail or a reply. Never throws,
 * and no reason repeats any of the text.
 */
export function decodeInvite(text: string): Decoded<Invite> {
  // Mail programs add line breaks, reply marks, invisible characters and `=` before a soft break.
  const joined = text.replace(/[\s\p{Cf}>|=]+/gu, "");
  // Every invite begins with its length and `{"`, which tells it from a mention of "sleap1.4".
  const starts = joined.matchAll(/[Ss]leap1\.(?=A[\w-]{2}7I)/g);
  let found: Invite | undefined;
  for (const { index } of starts) {
    const decoded = decodePayload(joined.slice(index + PREFIX.length, index + INVITE_LENGTH_MAX));
    if (!decoded.ok) return decoded;
    if (found !== undefined && JSON.stringify(found) !== JSON.stringify(decoded.value)) {
      return refused("The text contains several different invites. Keep only the one you want.");
    }
    found = decoded.value;
  }
  if (found !== undefined) return { ok: true, value: found };
  if (joined.startsWith(PREFIX)) return decodePayload(joined.slice(PREFIX.length));
  const version = /sleap(?!1\.)(\d{1,4})\.[\w-]{100}/.exec(joined)?.[1];
  return refused(
    version === undefined
      ? `No invite found. An invite starts with "${PREFIX}". ${COPY_AGAIN}`
      : `The invite has version ${version}, which this release cannot read. Update sleap-rtc.`,
  );
}

/** Decodes the text after the prefix. The length field says where the invite ends. */
function decodePayload(text: string): Decoded<Invite> {
  const head = Buffer.from(text.slice(0, 4), "base64url");
  const jsonBytes = head.length < LENGTH_BYTES ? 0 : head.readUInt16BE();
  const length = Math.ceil((LENGTH_BYTES + jsonBytes + CHECKSUM_BYTES) * 4 / 3);
  if (text.length < length) return refused(`The invite's end is missing. ${COPY_AGAIN}`);
  const encoded = text.slice(0, length);
  const bytes = Buffer.from(encoded, "base64url");
  const body = bytes.subarray(0, -CHECKSUM_BYTES);
  const isIntact = checksumOf(body).equals(bytes.subarray(-CHECKSUM_BYTES)) &&
    bytes.toString("base64url") === encoded;
  if (!isIntact) return refused(`The invite is mistyped or incomplete. ${COPY_AGAIN}`);
  const decoded = decodeJson(body.subarray(LENGTH_BYTES).toString("utf8"), inviteSchema);
  return decoded.ok ? decoded : refused(`The invite does not describe a room. ${COPY_AGAIN}`);
}

function refused(reason: string): Decoded<Invite> {
  return { ok: false, reason };
}
