/** Identities by keys of this server's own, kept in a file. Needs no provider and no network. */

import { join } from "node:path";
import { type Clock, SECOND_MS } from "../../lib/base/time.ts";
import type { RandomBytes } from "./credential.ts";
import { judgeToken, type KeySet, ownKeys } from "./id_token.ts";
import type { Identity, SignIn, TokenCheck } from "./identity.ts";
import { isRotationDue, type KeyRing, newKey, readRing, rotated, writeRing } from "./key_ring.ts";
import { KEY_AGES, newName, OWN_TOKEN_RULES, signInBy } from "./own_token.ts";

const FILE_NAME = "identity_key.json";

/** Signs and checks id tokens that only this server takes. */
export class LocalIdentity implements Identity {
  readonly #path: string;
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #randomBytes: RandomBytes;
  #ring: KeyRing;
  #keys: KeySet;
  #rotation: Promise<void> | undefined;

  private constructor(
    path: string,
    ring: KeyRing,
    clock: Pick<Clock, "wallMs">,
    randomBytes: RandomBytes,
  ) {
    this.#path = path;
    this.#ring = ring;
    this.#keys = keysOf(ring);
    this.#clock = clock;
    this.#randomBytes = randomBytes;
  }

  /**
   * Reads the keys in `folder`, which must exist; makes the first one, for its owner alone.
   *
   * @throws {Error} Where the file holds no such keys, or cannot be read or written.
   */
  static async open(
    folder: string,
    clock: Pick<Clock, "wallMs">,
    randomBytes: RandomBytes,
  ): Promise<LocalIdentity> {
    const path = join(folder, FILE_NAME);
    let ring = await readRing(path);
    if (ring === undefined) {
      const current = await newKey(newName(randomBytes), secondsOf(clock));
      ring = { current, retired: [] };
      await writeRing(path, ring);
    }
    return new LocalIdentity(path, ring, clock, randomBytes);
  }

  async anonymousSignIn(): Promise<SignIn> {
    // Only signing makes a key grow old, so this is the one place to look at its age.
    if (isRotationDue(this.#ring, KEY_AGES, secondsOf(this.#clock))) await this.rotate();
    return await signInBy(this.#ring.current, this.#clock, this.#randomBytes);
  }

  async verify(idToken: string): Promise<TokenCheck> {
    return await judgeToken(idToken, this.#keys, OWN_TOKEN_RULES, this.#clock);
  }

  /**
   * Has a new key sign from now on; sign-ins by the old one last as long as they would have. Several
   * calls at once make one key.
   *
   * @throws {Error} Where the file cannot be written; the old key then goes on.
   */
  async rotate(): Promise<void> {
    this.#rotation ??= this.#rotateOnce().finally(() => this.#rotation = undefined);
    await this.#rotation;
  }

  /** A local user is nothing but its token: there is nothing to keep. */
  keep(): Promise<void> {
    return Promise.resolve();
  }

  /** A local user is nothing but its token: there is nothing to delete. */
  forget(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  async #rotateOnce(): Promise<void> {
    const nowSeconds = secondsOf(this.#clock);
    const next = await newKey(newName(this.#randomBytes), nowSeconds);
    const ring = rotated(this.#ring, next, KEY_AGES, nowSeconds);
    await writeRing(this.#path, ring);
    this.#ring = ring;
    this.#keys = keysOf(ring);
  }
}

function keysOf({ current, retired }: KeyRing): KeySet {
  return ownKeys([current, ...retired]);
}

function secondsOf(clock: Pick<Clock, "wallMs">): number {
  return Math.floor(clock.wallMs() / SECOND_MS);
}
