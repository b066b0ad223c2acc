/** Extracts the body, query and credentials of an HTTP request. */

import type { Context } from "hono";
import type { z } from "zod";
import { decode, type Decoded, decodeJson } from "../../lib/protocol/decoding/decode.ts";
import { readAuthorization } from "../../lib/protocol/member/room_key.ts";
import type { Credentials } from "../guard/authority.ts";
import type { Caller } from "../guard/caller.ts";
import { HttpRefusal } from "../guard/http_refusal.ts";
import { INVITE_AS_TOKEN, isInvite } from "../guard/invite_as_token.ts";
import { TOKEN_PROOF_HEADER } from "../../lib/protocol/member/token_proof.ts";

/** The context that accompanies each request. */
export interface AppEnv {
  Bindings: Caller;
}

/**
 * Decodes the body. An empty one counts as `{}`, as in the original's `/create-room`.
 *
 * @throws {HttpRefusal} 400 if it does not match `schema`.
 */
export async function decodeBody<T>(c: Context<AppEnv>, schema: z.ZodType<T>): Promise<T> {
  const text = await c.req.text();
  return orBadRequest(decodeJson(text === "" ? "{}" : text, schema));
}

/**
 * Decodes the query.
 *
 * @throws {HttpRefusal} 400 if it does not match `schema`.
 */
export function decodeQuery<T>(c: Context<AppEnv>, schema: z.ZodType<T>): T {
  if (isInvite(c.req.query("token"))) {
    throw new HttpRefusal(400, "BAD_REQUEST", `${INVITE_AS_TOKEN}, and never in the URL`);
  }
  return orBadRequest(decode(c.req.query(), schema));
}

/** Collects the request's credentials. `token` is the one in its body. */
export async function requestCredentials(
  c: Context<AppEnv>,
  token: string | undefined,
): Promise<Credentials> {
  const header = c.req.header("authorization") ?? "";
  const bearer = /^Bearer +(\S+)$/i.exec(header)?.[1];
  const signed = readAuthorization(header);
  const signedRequest = signed && { ...signed, path: c.req.path, body: await c.req.text() };
  return {
    bearer,
    token,
    signedRequest,
    proof: c.req.header(TOKEN_PROOF_HEADER),
    address: c.env.address,
  };
}

function orBadRequest<T>(decoded: Decoded<T>): T {
  if (decoded.ok) return decoded.value;
  throw new HttpRefusal(400, "BAD_REQUEST", decoded.reason);
}
