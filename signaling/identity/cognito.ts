/**
 * Issues anonymous users and ID tokens through Amazon Cognito. `user_pool.ts` wraps the AWS SDK.
 */

import { base32nopad } from "@scure/base";
import { causeChain } from "../../lib/base/failure.ts";
import type { Log } from "../../lib/base/log.ts";
import { type Clock, SECOND_MS } from "../../lib/base/time.ts";
import { isAnonymous } from "./anonymous_user.ts";
import type { RandomBytes } from "./credential.ts";
import { type KeySet, remoteKeys, type TokenRules, verifyIdToken } from "./id_token.ts";
import {
  ANONYMOUS_PREFIX,
  type Identity,
  IdentityUnavailable,
  type SignIn,
  type TokenCheck,
} from "./identity.ts";
import { PoolRefused } from "./user_cleanup.ts";
import { CognitoPool } from "./user_pool.ts";

export interface CognitoOptions {
  readonly region: string;
  readonly userPoolId: string;
  /** An app client without a secret that allows USER_PASSWORD_AUTH. */
  readonly clientId: string;
  /** Overrides the region's default AWS endpoint. */
  readonly endpoint?: string;
}

export interface CognitoPorts {
  readonly clock: Clock;
  readonly randomBytes: RandomBytes;
  readonly log: Log;
}

/** Attempts per request. Kept low, because a sign-in makes three requests in a row. */
const ATTEMPTS_MAX = 2;
/** The retry delay after a failure. Lower: more load on a service that is already down. */
const RETRY_AFTER_MS = 5 * SECOND_MS;
/**
 * One character of each class that the strictest password policy requires. 160 random bits follow.
 */
const PASSWORD_PREFIX = "Aa1!";

/** Maps each issuer that a pool's tokens may name to the address of its keys. */
export function keyAddresses(options: CognitoOptions): Map<string, string> {
  return new Map(
    poolIssuers(options).map((issuer) => [
      issuer,
      `${customAddress(options) ?? issuer}/.well-known/jwks.json`,
    ]),
  );
}

/** Tokens name one of AWS's two issuer types, even behind another endpoint. Some emulators name their own. */
function poolIssuers(options: CognitoOptions): [string, ...string[]] {
  const { region, userPoolId } = options;
  // The updated issuer of a replicated pool names its primary region, with which the ID starts.
  const [primaryRegion] = userPoolId.split("_");
  const custom = customAddress(options);
  return [
    `https://cognito-idp.${region}.amazonaws.com/${userPoolId}`,
    `https://issuer-cognito-idp.${primaryRegion}.amazonaws.com/${userPoolId}`,
    ...custom === undefined ? [] : [custom],
  ];
}

function customAddress({ endpoint, userPoolId }: CognitoOptions): string | undefined {
  return endpoint === undefined ? undefined : `${endpoint.replace(/\/$/, "")}/${userPoolId}`;
}

/** Signs in through a Cognito user pool. */
export class CognitoIdentity implements Identity {
  readonly #pool: CognitoPool;
  readonly #clientId: string;
  readonly #rules: TokenRules;
  readonly #keys: KeySet;
  readonly #ports: CognitoPorts;
  #checking: Promise<void> | undefined;

  constructor(options: CognitoOptions, ports: CognitoPorts) {
    const { region, userPoolId, clientId, endpoint } = options;
    this.#pool = new CognitoPool({
      region,
      userPoolId,
      ...(endpoint === undefined ? {} : { endpoint }),
      attemptsMax: ATTEMPTS_MAX,
    });
    this.#clientId = clientId;
    const issuers = poolIssuers(options);
    this.#rules = { algorithm: "RS256", issuers, audience: clientId, tokenUse: "id" };
    this.#keys = remoteKeys(keyAddresses(options));
    this.#ports = ports;
  }

  /**
   * Tries the app client in the background, and logs a problem. It must not stop the server, because
   * existing rooms need no sign-in.
   */
  checkAppClient(): void {
    const unusedName = `${ANONYMOUS_PREFIX}${this.#randomName(10)}`;
    this.#checking = this.#pool.checkClient(this.#clientId, unusedName).catch((error: unknown) => {
      const { log } = this.#ports;
      if (error instanceof PoolRefused) {
        log.write("error", `Nobody can create a room. ${error.message}`);
      } else {
        log.write("warning", "Could not check the Cognito app client", {
          error: causeChain(error),
        });
      }
    });
  }

  async anonymousSignIn(): Promise<SignIn> {
    const username = `${ANONYMOUS_PREFIX}${this.#randomName(10)}`;
    const password = `${PASSWORD_PREFIX}${this.#randomName(20)}`;
    return await orUnavailable("sign in a user", async () => {
      try {
        await this.#pool.createUser(this.#clientId, username, password);
        const id_token = await this.#pool.signIn(this.#clientId, username, password);
        return { id_token, username };
      } catch (error) {
        await this.#rollBack(username);
        throw error;
      }
    });
  }

  async verify(idToken: string): Promise<TokenCheck> {
    return await verifyIdToken(idToken, this.#keys, this.#rules, this.#ports.clock);
  }

  async keep(username: string): Promise<void> {
    const nowSeconds = Math.floor(this.#ports.clock.wallMs() / SECOND_MS);
    await orUnavailable("mark a user as active", async () => {
      if (await this.#isAnonymous(username)) await this.#pool.touchUser(username, nowSeconds);
    });
  }

  async forget(username: string): Promise<void> {
    await orUnavailable("delete a user", async () => {
      if (await this.#isAnonymous(username)) await this.#pool.deleteUser(username);
    });
  }

  async close(): Promise<void> {
    await this.#checking;
    this.#pool.close();
  }

  /** Deletes a user whose sign-in failed halfway, since its password is lost. */
  async #rollBack(username: string): Promise<void> {
    try {
      await this.#pool.deleteUser(username);
    } catch (error) {
      this.#ports.log.write(
        "warning",
        "Could not delete an unusable user; cleanup-cognito will remove it",
        {
          username,
          error: causeChain(error),
        },
      );
    }
  }

  /** Real people in the pool must not be touched. */
  async #isAnonymous(username: string): Promise<boolean> {
    const user = await this.#pool.findUser(username);
    return user !== undefined && isAnonymous(user, { takesUuids: false });
  }

  #randomName(bytes: number): string {
    return base32nopad.encode(this.#ports.randomBytes(bytes)).toLowerCase();
  }
}

async function orUnavailable<T>(what: string, request: () => Promise<T>): Promise<T> {
  try {
    return await request();
  } catch (cause) {
    throw new IdentityUnavailable(`Cognito could not ${what}`, {
      cause,
      retryAfterMs: RETRY_AFTER_MS,
    });
  }
}
