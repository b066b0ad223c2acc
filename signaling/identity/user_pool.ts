/**
 * Wraps the Cognito calls that anonymous users need. This is the only importer of the AWS SDK's
 * Cognito client, so load it lazily with `import()`.
 */

import {
  AdminConfirmSignUpCommand,
  AdminDeleteUserCommand,
  AdminGetUserCommand,
  AdminUpdateUserAttributesCommand,
  type AttributeType,
  CognitoIdentityProviderClient,
  DescribeUserPoolCommand,
  InitiateAuthCommand,
  InvalidParameterException,
  ListUsersCommand,
  NotAuthorizedException,
  ResourceNotFoundException,
  SignUpCommand,
  UserNotFoundException,
} from "@aws-sdk/client-cognito-identity-provider";
import { z } from "zod";
import { type Clock, formatDuration, MINUTE_MS, SECOND_MS } from "../../lib/base/time.ts";
import { awsHandlerOptions, proxyAdvice } from "../store/aws_connection.ts";
import type { UserProfile } from "./anonymous_user.ts";
import {
  type ListedUser,
  PoolLost,
  PoolRefused,
  PoolThrottled,
  type UserPage,
  type UserPool,
} from "./user_cleanup.ts";

export interface PoolOptions {
  readonly region: string;
  readonly userPoolId: string;
  /** Overrides the region's default AWS endpoint. */
  readonly endpoint?: string;
  /**
   * Attempts per call, including the first. Higher: more faults are survived, but failures take
   * longer.
   */
  readonly attemptsMax: number;
}

/** The largest page that ListUsers returns. */
const PAGE_USERS_MAX = 60;
/** Connection timeout. Higher: distant regions work. Lower: a dead network is reported sooner. */
const CONNECT_MS_MAX = SECOND_MS;
/** Response timeout. Higher: slow responses succeed. Lower: a sign-in fails sooner. */
const RESPONSE_MS_MAX = 3 * SECOND_MS;
/** The difference between the clocks at which AWS refuses a signature. */
const SKEW_MS_MAX = 5 * MINUTE_MS;

const datedSchema = z.object({ headers: z.object({ date: z.string() }) });

const THROTTLED: ReadonlySet<string> = new Set([
  "TooManyRequestsException",
  "ThrottlingException",
  "Throttling",
  "RequestLimitExceeded",
]);
const REFUSED: ReadonlySet<string> = new Set([
  "AccessDeniedException",
  "CredentialsProviderError",
  "ExpiredTokenException",
  "InvalidSignatureException",
  "MissingAuthenticationTokenException",
  "UnrecognizedClientException",
]);

/** A user pool at AWS. Credentials come from the SDK's default chain. */
export class CognitoPool implements UserPool {
  readonly #client: CognitoIdentityProviderClient;
  readonly #userPoolId: string;
  /** How far this computer's clock was ahead of Cognito's at its last response. */
  #aheadMs = 0;

  constructor(
    { region, userPoolId, endpoint, attemptsMax }: PoolOptions,
    clock: Pick<Clock, "wallMs"> = { wallMs: Date.now },
  ) {
    this.#userPoolId = userPoolId;
    this.#client = new CognitoIdentityProviderClient({
      region,
      ...(endpoint === undefined ? {} : { endpoint }),
      maxAttempts: attemptsMax,
      requestHandler: awsHandlerOptions({ connectMs: CONNECT_MS_MAX, responseMs: RESPONSE_MS_MAX }),
    });
    // Inside the deserializer, so that it also sees the responses that become errors.
    this.#client.middlewareStack.add((next) => async (request) => {
      const result = await next(request);
      const { data } = datedSchema.safeParse(result.response);
      if (data !== undefined) this.#aheadMs = clock.wallMs() - Date.parse(data.headers.date);
      return result;
    }, { step: "deserialize", priority: "low" });
  }

  /** Creates and confirms a user, so that it can sign in at once. */
  async createUser(clientId: string, username: string, password: string): Promise<void> {
    await this.#translateErrors(
      this.#client.send(
        new SignUpCommand({ ClientId: clientId, Username: username, Password: password }),
      ),
      clientId,
    );
    await this.#translateErrors(this.#client.send(
      new AdminConfirmSignUpCommand({ UserPoolId: this.#userPoolId, Username: username }),
    ));
  }

  /** Signs a user in, and returns its ID token. */
  async signIn(clientId: string, username: string, password: string): Promise<string> {
    const { AuthenticationResult } = await this.#translateErrors(
      this.#client.send(signInCommand(clientId, username, password)),
      clientId,
    );
    const token = AuthenticationResult?.IdToken;
    if (token !== undefined) return token;
    throw new PoolRefused(
      "Cognito sent a challenge instead of an ID token. " +
        "Turn off multi-factor authentication for the pool.",
    );
  }

  /**
   * Checks an app client with a sign-in that must fail, which needs no permission and creates nothing.
   *
   * @throws {PoolRefused} If the client does not exist, has a secret, or does not allow passwords.
   */
  async checkClient(clientId: string, unusedName: string): Promise<void> {
    const attempt = this.#client.send(signInCommand(clientId, unusedName, "none")).catch(
      (error: unknown) => {
        // A client can be set to hide which users exist.
        const isWrongPassword = error instanceof NotAuthorizedException && !needsSecret(error);
        if (!(isWrongPassword || error instanceof UserNotFoundException)) throw error;
      },
    );
    await this.#translateErrors(attempt, clientId);
  }

  /** The user of that name, or `undefined` if it does not exist. */
  async findUser(username: string): Promise<UserProfile | undefined> {
    const user = await this.#unlessAbsent(this.#client.send(
      new AdminGetUserCommand({ UserPoolId: this.#userPoolId, Username: username }),
    ));
    if (user?.Username === undefined) return undefined;
    return { username: user.Username, attributes: attributeNames(user.UserAttributes) };
  }

  /** Sets a user's modification time to now. Does nothing if the user does not exist. */
  async touchUser(username: string, nowSeconds: number): Promise<void> {
    await this.#unlessAbsent(this.#client.send(
      new AdminUpdateUserAttributesCommand({
        UserPoolId: this.#userPoolId,
        Username: username,
        UserAttributes: [{ Name: "updated_at", Value: String(nowSeconds) }],
      }),
    ));
  }

  async deleteUser(username: string): Promise<boolean> {
    const deleted = await this.#unlessAbsent(this.#client.send(
      new AdminDeleteUserCommand({ UserPoolId: this.#userPoolId, Username: username }),
    ));
    return deleted !== undefined;
  }

  async countUsers(): Promise<number> {
    const { UserPool } = await this.#translateErrors(this.#client.send(
      new DescribeUserPoolCommand({ UserPoolId: this.#userPoolId }),
    ));
    return UserPool?.EstimatedNumberOfUsers ?? 0;
  }

  async listUsers(pageToken: string | undefined): Promise<UserPage> {
    const { Users, PaginationToken } = await this.#translateErrors(this.#client.send(
      new ListUsersCommand({
        UserPoolId: this.#userPoolId,
        Limit: PAGE_USERS_MAX,
        ...(pageToken === undefined ? {} : { PaginationToken: pageToken }),
      }),
    ));
    // The caller compares these dates with its own clock.
    this.#requireSameTime();
    const users = (Users ?? []).flatMap((user): ListedUser[] => {
      const { Username, UserCreateDate, UserLastModifiedDate, Attributes } = user;
      // A user without a name or a creation date cannot be classified, and is kept.
      if (Username === undefined || UserCreateDate === undefined) return [];
      const createdAtMs = UserCreateDate.getTime();
      const usedAtMs = Math.max(createdAtMs, UserLastModifiedDate?.getTime() ?? 0);
      const attributes = attributeNames(Attributes);
      return [{ username: Username, createdAtMs, usedAtMs, attributes }];
    });
    return { users, next: PaginationToken };
  }

  close(): void {
    this.#client.destroy();
  }

  #requireSameTime(): void {
    if (!(Math.abs(this.#aheadMs) > SKEW_MS_MAX)) return;
    const direction = this.#aheadMs > 0 ? "ahead of" : "behind";
    throw new PoolRefused(
      `This computer's clock is ${formatDuration(Math.abs(this.#aheadMs))} ${direction} ` +
        "Cognito's. Correct it, and try again.",
    );
  }

  async #unlessAbsent<T>(request: Promise<T>): Promise<T | undefined> {
    return await this.#translateErrors(request.catch((error: unknown) => {
      if (error instanceof UserNotFoundException) return undefined;
      throw error;
    }));
  }

  /** @param clientId The app client, for a request that names it instead of the pool. */
  async #translateErrors<T>(request: Promise<T>, clientId?: string): Promise<T> {
    try {
      return await request;
    } catch (cause) {
      const name = cause instanceof Error ? cause.name : "";
      if (THROTTLED.has(name)) throw new PoolThrottled("Cognito is throttling requests", { cause });
      if (name === "InvalidSignatureException") this.#requireSameTime();
      if (cause instanceof ResourceNotFoundException && clientId !== undefined) {
        throw new PoolRefused(
          `The Cognito app client ${clientId} does not exist. Check COGNITO_APP_CLIENT_ID and the region.`,
          { cause },
        );
      }
      if (needsSecret(cause) && clientId !== undefined) {
        throw new PoolRefused(
          `The Cognito app client ${clientId} has a secret. Create one without a secret, and set ` +
            "COGNITO_APP_CLIENT_ID to its ID.",
          { cause },
        );
      }
      if (cause instanceof ResourceNotFoundException || REFUSED.has(name)) {
        throw new PoolRefused(
          `Access to the Cognito user pool ${this.#userPoolId} was denied. ` +
            "Check the pool ID, the region and the AWS credentials.",
          { cause },
        );
      }
      if (cause instanceof InvalidParameterException) {
        throw new PoolRefused(
          `The Cognito user pool ${this.#userPoolId} rejected a request. It must accept plain ` +
            "user names, have no required attributes and allow USER_PASSWORD_AUTH.",
          { cause },
        );
      }
      if (cause instanceof NotAuthorizedException) {
        throw new PoolRefused(
          "Cognito rejected an anonymous sign-in. " +
            "Allow USER_PASSWORD_AUTH and sign-up for an app client without a secret.",
          { cause },
        );
      }
      throw new PoolLost(`Cannot reach Cognito. Check the network.${proxyAdvice()}`, { cause });
    }
  }
}

/** Cognito gives this refusal the same code as a wrong password, so only its message differs. */
function needsSecret(error: unknown): boolean {
  return error instanceof NotAuthorizedException && /secret/i.test(error.message);
}

function signInCommand(ClientId: string, USERNAME: string, PASSWORD: string): InitiateAuthCommand {
  return new InitiateAuthCommand({
    ClientId,
    AuthFlow: "USER_PASSWORD_AUTH",
    AuthParameters: { USERNAME, PASSWORD },
  });
}

function attributeNames(attributes: readonly AttributeType[] = []): string[] {
  return attributes.map(({ Name }) => Name ?? "");
}
