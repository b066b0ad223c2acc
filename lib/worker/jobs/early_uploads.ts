/**
 * Receives the beginning of a file while its owner is still hashing it. Once the digest is known, the
 * data becomes an ordinary partial upload, which the job's transfer resumes. If the link drops out
 * before that, the digest comes with the job's manifest.
 */

import { randomBytes } from "node:crypto";
import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId, Sha256 } from "../../base/id.ts";
import { HOUR_MS, MINUTE_MS } from "../../base/time.ts";
import { BlockPrefixes } from "../../files/transfer/block_prefixes.ts";
import type { FileCache } from "../../files/transfer/file_cache.ts";
import { sha256Of } from "../../files/transfer/file_digest.ts";
import { FileReceiver } from "../../files/transfer/file_receiver.ts";
import type { PartFile } from "../../files/transfer/part_file.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import type { BackgroundTasks } from "../../os/background_tasks.ts";
import { withinOr } from "../../os/deadline.ts";
import { freeBytes, SPARE_BYTES } from "../../os/disk_space.ts";
import type { ResourceLocks } from "../../os/resource_locks.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { TransferMessage } from "../../protocol/link/transfer_message.ts";
import { bindingIn } from "../../protocol/name/identity.ts";

/** Maximum concurrent uploads, and maximum waiting parts. Each may hold a 30 MB hashing thread. */
const UPLOADS_MAX = 4;
/**
 * Time for a job to resume its part. Afterwards it is hashed again, like any interrupted upload.
 */
const WAIT_MS = MINUTE_MS;
/** Time for the digest to arrive after a dropout. Higher: a dead client's data stays for longer. */
const DIGEST_MS = HOUR_MS;

type Offer = Extract<TransferMessage, { type: "transfer_offer" }>;

export interface EarlyUploadsOptions {
  readonly partsFolder: string;
  readonly cache: Pick<FileCache, "has">;
  readonly inputsBytesMax?: number | undefined;
  readonly tasks: BackgroundTasks;
  /** The locks that a job's transfer waits for, by digest. */
  readonly locks: ResourceLocks;
}

interface Upload {
  readonly client: PeerId;
  readonly jobId: JobId;
  readonly link: PeerLink;
  readonly bytes: number;
  readonly receiver: FileReceiver;
  /** Resolves with `undefined` if the data is to be discarded. */
  readonly digest: PromiseWithResolvers<Sha256 | undefined>;
  /** Resolves once the data has been passed on or discarded. */
  readonly over: PromiseWithResolvers<void>;
}

/** The early uploads of one worker. They hold no slot, and nothing is evicted for them. */
export class EarlyUploads {
  readonly #options: EarlyUploadsOptions;
  readonly #uploads = new Set<Upload>();
  /** Oldest first. */
  readonly #waiting = new Map<PartFile, ReturnType<typeof setTimeout>>();
  #isStopped = false;

  constructor(options: EarlyUploadsOptions) {
    this.#options = options;
  }

  /** Begins to receive the offered file. Its data is discarded unless a digest follows. */
  receive(
    client: PeerId,
    link: PeerLink,
    { job_id: jobId, purpose, manifest }: Offer,
  ): FileReceiver {
    const { partsFolder, tasks } = this.#options;
    const bytes = manifest.files[0]?.bytes ?? 0;
    // No content has this digest, so nothing is found under it and the file never counts as complete.
    const sha256 = sha256Of(randomBytes(32).toString("hex"));
    const placeholder = { files: [{ path: sha256, bytes, sha256 }] };
    const prefixes = new BlockPrefixes(placeholder, partsFolder, client);
    let part: PartFile | undefined;
    const receiver = new FileReceiver(link, {
      jobId,
      purpose,
      manifest: placeholder,
      folder: partsFolder,
      partsFolder,
      admit: () => this.#admit(bytes),
      unfinished: (held) => part = held,
    });
    const digest = Promise.withResolvers<Sha256 | undefined>();
    const over = Promise.withResolvers<void>();
    const upload: Upload = { client, jobId, link, bytes, receiver, digest, over };
    this.#uploads.add(upload);
    tasks.begin("Cannot keep the beginning of an upload", jobId, async () => {
      // The client is told of a failure, and then uploads the file as usual.
      const [end] = await Promise.allSettled([receiver.done, receiver.closed]);
      const isFaulty = end.status === "rejected" && end.reason instanceof Failure;
      if (isFaulty || part === undefined || this.#isStopped) digest.resolve(undefined);
      const known = await withinOr(digest.promise, DIGEST_MS, undefined);
      try {
        if (part !== undefined) await this.#keep(part, prefixes, { bytes, sha256: known });
      } finally {
        this.#uploads.delete(upload);
        over.resolve();
        const done = { type: "transfer_done", job_id: jobId, purpose } as const;
        if (known !== undefined) sendToPeer(link, done);
      }
    });
    return receiver;
  }

  /** Ends the upload on `link` with its file's digest, or without one if its client has given up. */
  identify(link: PeerLink, sha256: Sha256 | undefined): void {
    for (const upload of this.#uploads) if (upload.link === link) this.#end(upload, sha256);
  }

  /**
   * Gives the data that a dropout has left to the job's file of the same size. Only the computer that
   * has sent it can do so, since the data of another file would fail the job's upload.
   */
  resume(client: PeerId, jobId: JobId, { files }: Manifest): void {
    for (const upload of this.#uploads) {
      if (upload.jobId !== jobId || bindingIn(upload.client) !== bindingIn(client)) continue;
      const [file, other] = files.filter(({ bytes }) => bytes === upload.bytes);
      this.#end(upload, other === undefined ? file?.sha256 : undefined);
    }
  }

  /** Frees the memory of the waiting parts. Their data stays on disk if its digest is known. */
  stop(): void {
    this.#isStopped = true;
    for (const upload of this.#uploads) this.#end(upload, undefined);
    for (const part of this.#waiting.keys()) this.#expire(part);
  }

  #end({ receiver, digest, over }: Upload, sha256: Sha256 | undefined): void {
    if (sha256 !== undefined) this.#options.locks.hold([sha256], over.promise);
    digest.resolve(sha256);
    receiver.end(new Error("The early upload is over"));
  }

  async #admit(bytes: number): Promise<void> {
    const { partsFolder, inputsBytesMax = Infinity } = this.#options;
    if (bytes > inputsBytesMax) throw new Error("The file is larger than --inputs-max");
    if (this.#uploads.size > UPLOADS_MAX) throw new Error("Too many uploads are running");
    const needed = this.#uploads.values().reduce((sum, { bytes }) => sum + bytes, SPARE_BYTES);
    if (await freeBytes(partsFolder) < needed) throw new Error("The disk is nearly full");
  }

  async #keep(
    part: PartFile,
    prefixes: BlockPrefixes,
    { bytes, sha256 }: { bytes: number; sha256: Sha256 | undefined },
  ): Promise<void> {
    let isKept = false;
    try {
      if (sha256 === undefined || await this.#options.cache.has({ sha256, bytes })) {
        return await prefixes.discard();
      }
      await prefixes.passOn(sha256);
      isKept = await part.passOn(sha256);
    } finally {
      if (!isKept) await part.remove();
    }
    if (!isKept) return;
    this.#waiting.set(part, setTimeout(() => this.#expire(part), WAIT_MS));
    const [oldest = part] = this.#waiting.keys();
    if (this.#isStopped || this.#waiting.size > UPLOADS_MAX) this.#expire(oldest);
  }

  #expire(part: PartFile): void {
    clearTimeout(this.#waiting.get(part));
    this.#waiting.delete(part);
    part.stopWaiting();
  }
}
