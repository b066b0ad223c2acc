/** Signs and verifies ID tokens. */

import {
  createLocalJWKSet,
  createRemoteJWKSet,
  customFetch,
  decodeJwt,
  errors,
  exportJWK,
  generateKeyPair,
  importJWK,
  type JWTPayload,
  jwtVerify,
  type JWTVerifyGetKey,
  SignJWT,
} from "jose";
import { z } from "zod";
import { type Clock, HOUR_MS, SECOND_MS } from "../../lib/base/time.ts";
import { IdentityUnavailable, type TokenCheck } from "./identity.ts";

/**
 * Timeout for fetching a provider's keys. Higher: slow providers work. Lower: requests fail sooner.
 */
const KEYS_MS_MAX = 3 * SECOND_MS;
/** Minimum delay between fetches caused by unknown keys. Lower: strangers can cause load. */
const KEYS_COOLDOWN_MS = 30 * SECOND_MS;
/** How long a provider's keys are cached. Higher: a revoked key is accepted for longer. */
const KEYS_AGE_MS_MAX = HOUR_MS;
/** The retry delay after a failed fetch. */
const RETRY_AFTER_MS = 5 * SECOND_MS;
/** Maximum characters in a token. Cognito's have about 1,000. */
const TOKEN_LENGTH_MAX = 8_192;

const coordinate = z.string().regex(/^[A-Za-z0-9_-]{43}$/);

/** An Ed25519 key pair as a JWK (RFC 8037), without its key ID. */
export const signingKeySchema = z.object({ x: coordinate, d: coordinate });
export type SigningKey = z.infer<typeof signingKeySchema>;

/** The requirements for a valid token. */
export interface TokenRules {
  readonly algorithm: "EdDSA" | "RS256";
  /** Any of these is accepted. New tokens name the first. */
  readonly issuers: readonly [string, ...string[]];
  readonly audience: string;
  /** The required `token_use` claim, if the provider issues several kinds of token. */
  readonly tokenUse?: string;
}

/** The keys that verify tokens. */
export type KeySet = JWTVerifyGetKey;

export async function newSigningKey(): Promise<SigningKey> {
  const pair = await generateKeyPair("EdDSA", { crv: "Ed25519", extractable: true });
  return signingKeySchema.parse(await exportJWK(pair.privateKey));
}

/** Builds a key set from our own public keys. */
export function ownKeys(keys: readonly { readonly kid: string; readonly x: string }[]): KeySet {
  return createLocalJWKSet({
    keys: keys.map(({ kid, x }) => ({ kty: "OKP", crv: "Ed25519", alg: "EdDSA", kid, x })),
  });
}

/**
 * Returns a provider's keys, given the address of each issuer's key set. Keys are fetched on demand and
 * cached. A lookup rejects with {@linkcode IdentityUnavailable} if the provider does not respond.
 */
export function remoteKeys(addresses: ReadonlyMap<string, string>): KeySet {
  const keySets = new Map([...addresses.values()].map((url) => [url, keysAt(url)]));
  return (header, token) => {
    // The claim is not verified yet, so it only chooses among the known addresses.
    const claims = decodeJwt(`${token.protected}.${token.payload}.${token.signature}`);
    const keys = keySets.get(addresses.get(claims.iss ?? "") ?? "");
    if (keys !== undefined) return keys(header, token);
    throw new errors.JWTClaimValidationFailed(`its "iss" is not a known issuer`, claims, "iss");
  };
}

function keysAt(url: string): KeySet {
  const fetched = createRemoteJWKSet(new URL(url), {
    timeoutDuration: KEYS_MS_MAX,
    cooldownDuration: KEYS_COOLDOWN_MS,
    cacheMaxAge: KEYS_AGE_MS_MAX,
    [customFetch]: async (address, options) => {
      const response = await fetch(address, options);
      // jose throws without reading an error's body, which would keep the connection open.
      if (response.status !== 200) await response.body?.cancel();
      return response;
    },
  });
  return async (header, token) => {
    try {
      return await fetched(header, token);
    } catch (cause) {
      if (cause instanceof errors.JWKSNoMatchingKey) throw cause;
      throw new IdentityUnavailable(`Cannot get the identity provider's keys from ${url}`, {
        cause,
        retryAfterMs: RETRY_AFTER_MS,
      });
    }
  };
}

/** Signs a token for `subject` that expires in `seconds`. */
export async function signToken(
  subject: string,
  seconds: number,
  key: SigningKey & { readonly kid: string },
  rules: TokenRules,
  clock: Pick<Clock, "wallMs">,
): Promise<string> {
  const { kid, x, d } = key;
  const nowSeconds = Math.floor(clock.wallMs() / SECOND_MS);
  return await new SignJWT({})
    .setProtectedHeader({ alg: rules.algorithm, kid })
    .setIssuer(rules.issuers[0]).setAudience(rules.audience).setSubject(subject)
    .setIssuedAt(nowSeconds).setExpirationTime(nowSeconds + seconds)
    .sign(await importJWK({ kty: "OKP", crv: "Ed25519", x, d }, "EdDSA"));
}

/**
 * Verifies a token's algorithm, signature, issuer, audience, use and expiry (RFC 8725 section 3).
 *
 * @throws {IdentityUnavailable} If the keys cannot be fetched.
 */
export async function verifyIdToken(
  token: string,
  keys: KeySet,
  rules: TokenRules,
  clock: Pick<Clock, "wallMs">,
): Promise<TokenCheck> {
  if (token.length > TOKEN_LENGTH_MAX) {
    return refused(`it is longer than ${TOKEN_LENGTH_MAX} characters`);
  }
  let payload: JWTPayload;
  try {
    ({ payload } = await jwtVerify(token, keys, {
      algorithms: [rules.algorithm],
      issuer: [...rules.issuers],
      audience: rules.audience,
      requiredClaims: ["sub", "exp", ...(rules.tokenUse === undefined ? [] : ["token_use"])],
      currentDate: new Date(clock.wallMs()),
    }));
  } catch (error) {
    if (!(error instanceof errors.JOSEError)) throw error;
    return refused(error.message);
  }
  if (rules.tokenUse !== undefined && payload["token_use"] !== rules.tokenUse) {
    return refused(`its "token_use" is not ${JSON.stringify(rules.tokenUse)}`);
  }
  // In the server's own tokens, the subject is the name.
  const { sub: subject = "", "cognito:username": name } = payload;
  return { ok: true, subject, username: typeof name === "string" ? name : subject };
}

function refused(why: string): TokenCheck {
  return { ok: false, reason: `Invalid ID token: ${why}; sign in again` };
}
