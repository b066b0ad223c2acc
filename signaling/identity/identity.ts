/**
 * Defines the identity provider, which authenticates those who create rooms. Peers authenticate
 * with keys instead; see `lib/protocol/name/identity.ts`.
 */

/** The response of `/anonymous-signin`. */
export interface SignIn {
  /** Sent as `Authorization: Bearer` in later requests. */
  readonly id_token: string;
  readonly username: string;
}

/** The result of verifying an ID token. The subject owns rooms; the provider finds users by name. */
export type TokenCheck =
  | { readonly ok: true; readonly subject: string; readonly username: string }
  | { readonly ok: false; readonly reason: string };

/** The prefix of anonymous user names. 80 random bits follow. */
export const ANONYMOUS_PREFIX = "anonymous-";

/** The identity provider is temporarily unavailable. */
export class IdentityUnavailable extends Error {
  override readonly name = "IdentityUnavailable";
  readonly retryAfterMs: number;

  constructor(message: string, options: ErrorOptions & { readonly retryAfterMs: number }) {
    super(message, options);
    this.retryAfterMs = options.retryAfterMs;
  }
}

/**
 * Issues and verifies identities. Methods reject with {@linkcode IdentityUnavailable} if the
 * provider does not respond.
 */
export interface Identity {
  anonymousSignIn(): Promise<SignIn>;
  /** Returns the token's subject, or the reason why it is invalid. */
  verify(idToken: string): Promise<TokenCheck>;
  /** Marks a user as still connected, so that a cleanup does not delete it. */
  keep(username: string): Promise<void>;
  /**
   * Lets the provider delete an anonymous user who has no connections left. Its ID tokens stay
   * valid until they expire.
   */
  forget(username: string): Promise<void>;
  /** Releases the provider's resources. */
  close(): Promise<void>;
}
