/**
 * Receives the beginning of a file while its owner is still hashing it. Once the digest is known, the
 * data becomes an ordinary partial upload, which the job's transfer resumes.
 */

import { randomBytes } from "node:crypto";
import type { Sha256 } from "../../base/id.ts";
import { MINUTE_MS } from "../../base/time.ts";
import type { FileCache } from "../../files/transfer/file_cache.ts";
import { sha256Of } from "../../files/transfer/file_digest.ts";
import { FileReceiver } from "../../files/transfer/file_receiver.ts";
import type { PartFile } from "../../files/transfer/part_file.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import type { BackgroundTasks } from "../../os/background_tasks.ts";
import { freeBytes, SPARE_BYTES } from "../../os/disk_space.ts";
import type { TransferMessage } from "../../protocol/link/transfer_message.ts";

/** Maximum concurrent uploads, and maximum waiting parts. Each may hold a 30 MB hashing thread. */
const UPLOADS_MAX = 4;
/**
 * Time for a job to resume its part. Afterwards it is hashed again, like any interrupted upload.
 */
const WAIT_MS = MINUTE_MS;

type Offer = Extract<TransferMessage, { type: "transfer_offer" }>;

export interface EarlyUploadsOptions {
  readonly partsFolder: string;
  readonly cache: Pick<FileCache, "has">;
  readonly inputsBytesMax?: number | undefined;
  readonly tasks: BackgroundTasks;
}

interface Upload {
  readonly link: PeerLink;
  readonly bytes: number;
  readonly receiver: FileReceiver;
  sha256?: Sha256;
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

  /** Begins to receive the offered file. Data is discarded if the receiver ends without a digest. */
  receive(link: PeerLink, { job_id: jobId, purpose, manifest }: Offer): FileReceiver {
    const { partsFolder, tasks } = this.#options;
    const bytes = manifest.files[0]?.bytes ?? 0;
    // No content has this digest, so nothing is found under it and the file never counts as complete.
    const sha256 = sha256Of(randomBytes(32).toString("hex"));
    let part: PartFile | undefined;
    const receiver = new FileReceiver(link, {
      jobId,
      purpose,
      manifest: { files: [{ path: sha256, bytes, sha256 }] },
      folder: partsFolder,
      partsFolder,
      admit: () => this.#admit(bytes),
      unfinished: (held) => part = held,
    });
    const upload: Upload = { link, bytes, receiver };
    this.#uploads.add(upload);
    tasks.begin("Cannot keep the beginning of an upload", jobId, async () => {
      // The client is told of a failure, and then uploads the file as usual.
      await Promise.allSettled([receiver.done, receiver.closed]);
      try {
        if (part !== undefined) await this.#keep(part, upload);
      } finally {
        this.#uploads.delete(upload);
        const done = { type: "transfer_done", job_id: jobId, purpose } as const;
        if (upload.sha256 !== undefined) sendToPeer(link, done);
      }
    });
    return receiver;
  }

  /** Ends the upload on `link`, now that its file's digest is known. */
  identify(link: PeerLink, sha256: Sha256): void {
    for (const upload of this.#uploads) {
      if (upload.link !== link) continue;
      upload.sha256 = sha256;
      upload.receiver.end(new Error("The file's digest is known"));
    }
  }

  /** Frees the memory of the waiting parts. Their data stays on disk. */
  stop(): void {
    this.#isStopped = true;
    for (const part of this.#waiting.keys()) this.#expire(part);
  }

  async #admit(bytes: number): Promise<void> {
    const { partsFolder, inputsBytesMax = Infinity } = this.#options;
    if (bytes > inputsBytesMax) throw new Error("The file is larger than --inputs-max");
    if (this.#uploads.size > UPLOADS_MAX) throw new Error("Too many uploads are running");
    const needed = this.#uploads.values().reduce((sum, { bytes }) => sum + bytes, SPARE_BYTES);
    if (await freeBytes(partsFolder) < needed) throw new Error("The disk is nearly full");
  }

  async #keep(part: PartFile, { bytes, sha256 }: Upload): Promise<void> {
    let isKept = false;
    try {
      isKept = sha256 !== undefined && !await this.#options.cache.has({ sha256, bytes }) &&
        await part.passOn(sha256);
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
