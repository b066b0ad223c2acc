/**
 * Keeps a folder to one node, by the rules in `claim_decision.ts`. The claim is a file in the folder,
 * and a renewal changes only its time, which needs no free space.
 *
 * NFS caches names and attributes, but asks its server when a file is opened. The file is therefore
 * opened for each reading, and overwritten in place.
 */

import { join } from "node:path";
import { z } from "zod";
import {
  CLAIM_LEASE_MS,
  decideClaim,
  type FolderClaimant,
  mayBeAnotherNode,
  RENEWAL_MS,
} from "../base/claim_decision.ts";
import { errorMessage } from "../base/error_message.ts";
import type { Log } from "../base/log.ts";
import { SECOND_MS } from "../base/time.ts";
import { decodeJson } from "../protocol/decoding/decode.ts";
import { within } from "./deadline.ts";
import { isOnShare } from "./disk/shared_disk.ts";
import { removeIfPresent } from "./file_removal.ts";
import { unlessMissing } from "./folder_content.ts";
import { machineId } from "./machine_id.ts";
import { isSystemError } from "./platform/platform.ts";
import { kernelBootId } from "./process_identity.ts";

export const CLAIM_FILE = "node_claim.json";
const POLL_MS = SECOND_MS;
/** Higher: a hung share delays an exit for longer. Lower: a slow one makes the next node wait. */
const RELEASE_MS_MAX = 10 * SECOND_MS;
const CLAIM_BYTES_MAX = 4096;

const claimantSchema: z.ZodType<FolderClaimant> = z.object({
  host: z.string(),
  boot_id: z.string().nullable(),
  machine_id: z.string().nullable(),
  is_on_share: z.boolean(),
});

interface StoredClaim {
  readonly claimant: FolderClaimant | undefined;
  readonly renewedAtMs: number;
}

/** What a node needs to wait for another's claim. */
export interface ClaimWait {
  readonly log: Log;
  /** Rejects to end the wait. */
  delay(ms: number): Promise<void>;
}

/** Another node that has claimed the folder. */
export interface Rival {
  readonly host: string;
  /** By that node's clock. */
  readonly renewedAtMs: number;
}

/** One node's view of a folder's claim. Its methods reject if the claim cannot be read or written. */
export class FolderClaim {
  readonly #folder: string;
  readonly #path: string;
  readonly #self: FolderClaimant;

  constructor(folder: string, self: FolderClaimant) {
    this.#folder = folder;
    this.#path = join(folder, CLAIM_FILE);
    this.#self = self;
  }

  /** Returns this node's view. The folder must exist. */
  static async of(folder: string): Promise<FolderClaim> {
    const isShared = await isOnShare(folder);
    return new FolderClaim(folder, {
      host: Deno.hostname(),
      boot_id: await kernelBootId(),
      machine_id: isShared ? await machineId() ?? null : null,
      is_on_share: isShared,
    });
  }

  /** Claims the folder, or returns the living node that has it. */
  async acquire({ log, delay }: ClaimWait): Promise<Rival | undefined> {
    let first: StoredClaim | undefined;
    for (let watchedMs = 0; !await this.#create(); watchedMs += POLL_MS) {
      // This node may remember for a minute that the name did not exist.
      const stored = await this.#read() ?? { claimant: undefined, renewedAtMs: 0 };
      first ??= stored;
      const hasChanged = stored.renewedAtMs !== first.renewedAtMs;
      const decision = decideClaim({ ...stored, hasChanged, watchedMs }, this.#self);
      switch (decision) {
        case "refuse":
          return rivalIn(stored);
        case "resume":
          await this.#write();
          return undefined;
        case "take_over":
          await this.#write();
          // Of several nodes that take over at once, the last to write wins.
          await delay(RENEWAL_MS);
          return await this.rival();
        case "watch":
          if (watchedMs === 0) this.#announceWait(rivalIn(stored), log);
          await delay(POLL_MS);
          continue;
      }
      decision satisfies never;
    }
    return undefined;
  }

  /** Returns the other node that the claim names, whether that is alive or not. */
  async rival(): Promise<Rival | undefined> {
    return this.#rivalIfAny(await this.#read());
  }

  /** Renews this node's claim, or returns the node that has taken the folder. */
  async renew(): Promise<Rival | undefined> {
    const stored = await this.#read();
    const rival = this.#rivalIfAny(stored);
    if (stored === undefined) await this.#create();
    else if (rival === undefined) await Deno.utime(this.#path, new Date(), new Date());
    return rival;
  }

  /** Lets another node take the folder without waiting. End the renewals first. */
  async release(log: Log): Promise<void> {
    const remove = async () => {
      if (await this.rival() === undefined) await removeIfPresent(this.#path);
    };
    try {
      await within(remove(), RELEASE_MS_MAX, "its disk is not responding");
    } catch (error) {
      log.write("warning", `Cannot mark ${this.#folder} as free: ${errorMessage(error)}`);
    }
  }

  #rivalIfAny(stored: StoredClaim | undefined): Rival | undefined {
    if (stored?.claimant === undefined) return undefined;
    return mayBeAnotherNode(stored.claimant, this.#self) ? rivalIn(stored) : undefined;
  }

  #announceWait({ host }: Rival, log: Log): void {
    log.write(
      "info",
      `Waiting about ${
        CLAIM_LEASE_MS / SECOND_MS
      } s to see whether ${host} still uses ${this.#folder}`,
    );
  }

  async #read(): Promise<StoredClaim | undefined> {
    using file = await unlessMissing(Deno.open(this.#path));
    if (file === undefined) return undefined;
    const { mtime } = await file.stat();
    const bytes = new Uint8Array(CLAIM_BYTES_MAX);
    const text = new TextDecoder().decode(bytes.subarray(0, await file.read(bytes) ?? 0));
    const decoded = decodeJson(text, claimantSchema);
    return { claimant: decoded.ok ? decoded.value : undefined, renewedAtMs: mtime?.getTime() ?? 0 };
  }

  /** Returns false if there is a claim. The file server decides between nodes that try at once. */
  async #create(): Promise<boolean> {
    try {
      await this.#write({ createNew: true });
      return true;
    } catch (error) {
      if (error instanceof Deno.errors.AlreadyExists) return false;
      throw error;
    }
  }

  async #write(options: Deno.WriteFileOptions = {}): Promise<void> {
    try {
      await Deno.writeTextFile(this.#path, JSON.stringify(this.#self), { ...options, mode: 0o600 });
    } catch (error) {
      // A server must start on a full disk, and the renewals of an empty claim keep others out too.
      if (!isSystemError(error, "full_disk")) throw error;
    }
  }
}

/** Calls `renew` regularly, one call at a time, until the result is disposed of. */
export function keepRenewing(renew: () => Promise<unknown>, log: Log): Disposable {
  let isRenewing = false;
  let hasFailed = false;
  const timer = setInterval(async () => {
    if (isRenewing) return;
    isRenewing = true;
    try {
      await renew();
      hasFailed = false;
    } catch (error) {
      const text = `Cannot show other computers that the folder is in use: ${errorMessage(error)}`;
      if (!hasFailed) log.write("warning", text);
      hasFailed = true;
    } finally {
      isRenewing = false;
    }
  }, RENEWAL_MS);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

function rivalIn({ claimant, renewedAtMs }: StoredClaim): Rival {
  return { host: claimant?.host ?? "another computer", renewedAtMs };
}
