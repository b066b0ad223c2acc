/** Limits the disk space that all copies of tasks take together, on a worker or a laptop. */

import { join } from "node:path";
import { FAR_PAST, HOUR_MS, msBetween } from "../base/time.ts";
import { systemClock } from "../os/clock.ts";
import { diskAmount, freeBytes } from "../os/disk_space.ts";
import { allNamesIn, infoIfPresent, namesIn } from "../os/folder_content.ts";

/** The share of the disk up to which inputs are taken. */
export const INPUTS_SHARE = 0.25;
/**
 * The limit for each kind of file, as a fraction of the space that would be free without copies.
 * Inputs get less, so that new jobs leave room for the checkpoints of those already kept.
 */
const SHARES = { inputs: INPUTS_SHARE, checkpoints: 0.5 };
/** Up to this many copies are measured for each transfer. */
const FEW_COPIES = 4;
/** Between two measurements, for each further copy. Lower: a large batch spends its time measuring. */
const REST_MS_PER_COPY = 20;
/** How many times longer a measurement is used while there is space. */
const REST_FACTOR = 10;
/**
 * How long a user's disk quota is remembered. Higher: space that the user has freed stays unused for
 * longer. Lower: a large batch fills the quota more often.
 */
const USER_QUOTA_MS = HOUR_MS;

/** The space reserved for one transfer. After disposal, only the bytes written count. */
export interface DiskReservation extends Disposable {
  /**
   * Reserves bytes that are about to be written.
   *
   * @throws {Error} If they exceed the quota.
   */
  admit(bytes: number): Promise<void>;
  /**
   * The bytes did not fit into the user's disk quota, which the free space does not show. Returns
   * whether the copies have filled it.
   */
  exceeded(): Promise<boolean>;
}

/** The quota of one folder of copies. */
export class CopyQuota {
  readonly #folder: string;
  readonly #transferBytesMax: number;
  readonly #freeBytes: typeof freeBytes;
  #reservedBytes = 0;
  /** The last measurement plus what was written since, its time, and how long the next must wait. */
  #used = { bytes: 0, at: FAR_PAST, restMs: 0 };
  /** What the copies took when the user's disk quota was last reached. */
  #capacity = { bytes: Infinity, at: FAR_PAST };

  /** @param transferBytesMax Limits the inputs of one job, and likewise its checkpoints. */
  constructor(folder: string, transferBytesMax = Infinity, free = freeBytes) {
    this.#folder = folder;
    this.#transferBytesMax = transferBytesMax;
    this.#freeBytes = free;
  }

  /** Whether the copies have ever filled the user's disk quota. */
  get wasLimited(): boolean {
    return this.#capacity.bytes < Infinity;
  }

  /** Takes the present size of the copies for all the space that the user's disk quota leaves them. */
  async limitToUsed(): Promise<void> {
    await this.#measureIfOlder(0);
    this.#capacity = { bytes: this.#used.bytes, at: systemClock.now() };
  }

  /** Keeps that limit for another period. */
  renewLimit(): void {
    this.#capacity.at = systemClock.now();
  }

  /**
   * Returns an empty reservation for a transfer of that kind of file.
   *
   * @param isExempt Whether it may exceed the limit within the user's disk quota. Checkpoints may,
   * because a training that has just run out of space needs them to resume.
   */
  reserve(files: keyof typeof SHARES, isExempt = files === "checkpoints"): DiskReservation {
    const capacityBytes = () => isExempt ? Infinity : this.#capacityBytes;
    const bytesLeft = () => this.#bytesLeft(files, capacityBytes());
    let ownBytes = 0;
    return {
      admit: async (bytes) => {
        if (bytes === 0) return;
        const { restMs } = this.#used;
        await this.#measureIfOlder(REST_FACTOR * restMs);
        // The estimate lacks what was deleted since.
        if (restMs > 0 && bytes > await bytesLeft()) await this.#measureIfOlder(restMs);
        if (bytes > Math.min(await bytesLeft(), this.#transferBytesMax - ownBytes)) {
          throw new Error(
            `No space to keep another ${diskAmount(ownBytes + bytes)} of ${files}: ` +
              `kept jobs must fit within --inputs-max and ${100 * SHARES[files]} % of the ` +
              (capacityBytes() === Infinity ? "free disk space" : "space within the disk quota"),
          );
        }
        ownBytes += bytes;
        this.#reservedBytes += bytes;
      },
      exceeded: async () => {
        await this.#measureIfOlder(0);
        // Otherwise the copies are not what has filled it, and their size says nothing about it.
        if (this.#used.bytes < ownBytes) return false;
        await this.limitToUsed();
        return true;
      },
      [Symbol.dispose]: () => {
        this.#reservedBytes -= ownBytes;
        this.#used.bytes += ownBytes;
      },
    };
  }

  /** Returns how many more bytes of inputs it would take. */
  async inputBytesLeft(): Promise<number> {
    await this.#measureIfOlder(this.#used.restMs);
    return Math.max(0, Math.floor(await this.#bytesLeft("inputs", this.#capacityBytes)));
  }

  get #capacityBytes(): number {
    const { bytes, at } = this.#capacity;
    return msBetween(at, systemClock.now()) < USER_QUOTA_MS ? bytes : Infinity;
  }

  async #bytesLeft(files: keyof typeof SHARES, capacityBytes: number): Promise<number> {
    const free = await this.#freeBytes(this.#folder);
    const { bytes: used } = this.#used;
    return SHARES[files] * Math.min(used + free, capacityBytes) - used - this.#reservedBytes;
  }

  async #measureIfOlder(ageMs: number): Promise<void> {
    if (msBetween(this.#used.at, systemClock.now()) < ageMs) return;
    const restMs = REST_MS_PER_COPY *
      Math.max(0, (await namesIn(this.#folder)).length - FEW_COPIES);
    this.#used = { bytes: await ownBytesIn(this.#folder), at: systemClock.now(), restMs };
  }
}

/** Counts a file that several tasks share only once. */
async function ownBytesIn(path: string): Promise<number> {
  const info = await infoIfPresent(path);
  if (!info?.isDirectory) return info?.isFile ? info.size / (info.nlink || 1) : 0;
  let bytes = 0;
  for (const name of await allNamesIn(path)) bytes += await ownBytesIn(join(path, name));
  return bytes;
}
