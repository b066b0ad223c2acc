/**
 * Receives the files of a manifest into a folder, block by block. A file gets its final name only
 * when it is complete and verified. All that has arrived is kept, so that a later transfer can
 * resume. This file handles the messages, and `ReceivedFiles` and `BlockPrefixes` the disk.
 */

import { errorMessage } from "../../base/error_message.ts";
import { DiskFailure, Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { FAR_PAST, msBetween, SECOND_MS } from "../../base/time.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import { systemClock } from "../../os/clock.ts";
import { explainDiskError, shortageOf, UPLOAD_CONTEXT } from "../../os/disk_space.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { TransferMessage, TransferPurpose } from "../../protocol/link/transfer_message.ts";
import { BLOCK_BYTES } from "../core/block.ts";
import { CreditAccount } from "../core/credit_account.ts";
import { ReceiveState } from "../core/receive_state.ts";
import { type Block, BlockAssembly } from "./block_assembly.ts";
import { BlockPrefixes } from "./block_prefixes.ts";
import { ChunkReuse, type ChunkSource } from "./chunk_reuse.ts";
import type { FileDestinationOptions } from "./file_destination.ts";
import { crc32OfBytes, sha256OfBytes } from "./file_digest.ts";
import type { LinePlace, NetworkLine } from "./line.ts";
import { ReceivedFiles } from "./received_files.ts";
import { endStalled, StallWatch } from "./stall_watch.ts";

/** The interval between keep-alive messages while local files are read. */
const BEAT_EVERY_MS = SECOND_MS;
/** The longest delay of a report that data has arrived. Lower: more messages. */
const REPORT_MS = 25;
const QUOTA_RELIEVED = "The worker has reached its disk quota, and has freed space for the upload";

export interface ReceiveOptions extends FileDestinationOptions {
  readonly jobId: JobId;
  readonly purpose: TransferPurpose;
  readonly manifest: Manifest;
  /** Files that may share chunks with the incoming ones. Default: the cache. */
  readonly chunkSource?: ChunkSource | undefined;
  /** Resolves when the folders may be used. If it rejects, the transfer fails. */
  readonly ready?: Promise<unknown>;
  /** Resolves when earlier transfers of the same files have ended. This wait is not a stall. */
  readonly turn?: Promise<void>;
  /** Called with the bytes written so far and the total. */
  readonly progress?: (bytes: number, bytesMax: number) => void;
  /** Called for a problem that does not end the transfer. */
  readonly onWarning?: (warning: string) => void;
  /** Whether only {@linkcode FileReceiver.confirmAfter} tells the sender that the files arrived. */
  readonly confirmsLater?: boolean;
  /** The line on which the transfer takes turns with others. */
  readonly line?: NetworkLine;
  /** The interval between stall checks. */
  readonly checkIntervalMs?: number;
}

/** The receiving side of one transfer. */
export class FileReceiver {
  readonly #link: PeerLink;
  readonly #options: ReceiveOptions;
  /** The fields that identify this transfer in every message. */
  readonly #transfer: { readonly job_id: JobId; readonly purpose: TransferPurpose };
  readonly #state: ReceiveState;
  readonly #files: ReceivedFiles;
  readonly #reuse: ChunkReuse;
  readonly #prefixes: BlockPrefixes;
  readonly #watch: StallWatch;
  readonly #outcome = Promise.withResolvers<void>();
  readonly #closed = Promise.withResolvers<void>();
  readonly #kept = Promise.withResolvers<void>();
  readonly #assembly: BlockAssembly;
  readonly #account = new CreditAccount();
  readonly #place: LinePlace | undefined;
  #reportTimer: ReturnType<typeof setTimeout> | undefined;
  #work: Promise<void>;
  /** The block whose checksum must arrive next. */
  #awaitingDigest: Block | undefined;
  /** Blocks that await verification, including those that are copied entirely. */
  #unchecked = 0;
  #beatAt = FAR_PAST;
  #isEnded = false;
  /** Set if the files do not fit into the quota. Nothing more is written then. */
  #isOverQuota = false;

  constructor(link: PeerLink, options: ReceiveOptions) {
    this.#link = link;
    this.#options = options;
    this.#transfer = { job_id: options.jobId, purpose: options.purpose };
    this.#state = new ReceiveState(options.manifest);
    this.#assembly = new BlockAssembly(this.#state);
    this.#files = new ReceivedFiles({
      manifest: options.manifest,
      destination: options,
      state: this.#state,
      beat: () => this.#beat(),
    });
    const source = options.chunkSource ?? options.cache;
    this.#reuse = new ChunkReuse(options.manifest, this.#state, source);
    this.#prefixes = new BlockPrefixes(options.manifest, options.partsFolder, link.hello?.peer_id);
    this.#place = options.line?.place("down", () => this.#credit(true));
    this.#watch = new StallWatch(
      link,
      () => {
        if (this.#place?.isHeld) this.#watch.progress();
        this.#credit(true);
      },
      (reason) => endStalled(link, this, reason),
      options.checkIntervalMs,
    );
    this.#work = this.#guarded(() => this.#begin());
  }

  /**
   * Resolves when every file is at its destination.
   *
   * @throws {Failure} If the data is corrupt, or the disk is full.
   * @throws {Error} If the transfer failed on either side, or the link closed.
   */
  get done(): Promise<void> {
    return this.#outcome.promise;
  }

  /** Resolves when the transfer has ended and no longer writes to its folders. */
  get closed(): Promise<void> {
    return this.#closed.promise;
  }

  /** Resolves after `closed`, once the received files have been added to the cache. */
  get kept(): Promise<void> {
    return this.#kept.promise;
  }

  /**
   * Handles received data. Writes are queued in order, and the sender's window bounds the queue.
   */
  data(index: number, offset: number, bytes: Uint8Array): void {
    if (this.#isEnded) return;
    this.#watch.progress();
    try {
      this.#account.arrive(bytes.length);
      this.#place?.moved(bytes.length);
      if (this.#awaitingDigest !== undefined) {
        throw new Error(
          `Received data instead of the digest of block ${this.#awaitingDigest.block}`,
        );
      }
      const block = this.#assembly.take(index, offset, bytes);
      if (block !== undefined) this.#account.hold(block.bytes.length);
      this.#reportArrival();
      if (block === undefined) return;
      if (block.file.bytes > BLOCK_BYTES) this.#awaitingDigest = block;
      else this.#enqueueBlock(block, block.file.sha256);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Handles a message. Ignores those about other transfers. */
  receive(message: TransferMessage): void {
    const { job_id, purpose } = this.#transfer;
    if (this.#isEnded || message.job_id !== job_id || message.purpose !== purpose) return;
    if (message.type === "transfer_failed") {
      return this.end(new Error(`The sender stopped the transfer: ${message.reason}`));
    }
    try {
      if (message.type === "transfer_chunks") this.#onChunks(message);
      if (message.type === "transfer_block") this.#onBlockDigest(message);
    } catch (error) {
      this.#fail(error);
    }
  }

  /**
   * Ends the transfer because the link closed or the sender restarted it. Received data is kept.
   */
  end(reason: Error): void {
    this.#settle(() => this.#outcome.reject(reason));
  }

  /** Cancels the transfer and notifies the sender. Received data is kept. */
  cancel(reason: string): void {
    this.#fail(new Error(reason));
  }

  /** Keeps the sender waiting during `save`, and confirms the complete transfer if that succeeds. */
  async confirmAfter<Saved>(save: () => Promise<Saved>): Promise<Saved> {
    const beats = setInterval(() => this.#sendCredit(true), BEAT_EVERY_MS);
    const saved = await save().finally(() => clearInterval(beats));
    this.#confirm();
    return saved;
  }

  async #begin(): Promise<void> {
    await this.#watch.suspendDuring(this.#options.turn);
    await this.#options.ready;
    if (this.#isEnded) return;
    await this.#files.prepare(() => this.#isEnded);
    const indexes = [...await this.#reuse.begin()];
    if (this.#isEnded) return;
    if (indexes.length === 0) return this.#startRequests();
    sendToPeer(this.#link, { type: "transfer_chunks_want", ...this.#transfer, indexes });
  }

  #onChunks({ index, chunks }: Extract<TransferMessage, { type: "transfer_chunks" }>): void {
    const isComplete = this.#reuse.addChunks(index, chunks);
    this.#watch.progress();
    if (!isComplete) return;
    this.#enqueue(async () => {
      await this.#reuse.find(() => this.#beat());
      if (!this.#isEnded) this.#startRequests();
    });
  }

  #onBlockDigest(message: Extract<TransferMessage, { type: "transfer_block" }>): void {
    const { index, block, digest } = message;
    const sent = this.#awaitingDigest ?? this.#assembly.skip(index, block);
    if (sent.index !== index || sent.block !== block) {
      throw new Error(`Received the digest of block ${block} instead of block ${sent.block}`);
    }
    this.#awaitingDigest = undefined;
    this.#enqueueBlock(sent, digest);
  }

  #startRequests(): void {
    this.#state.plan((runs) => this.#prefixes.shorten(runs));
    this.#progress();
    this.#requestNext();
    this.#finishIfComplete();
  }

  /**
   * Queues a block for verification and writing. It is written even if the transfer ends first, so
   * that it need not be sent again.
   */
  #enqueueBlock(block: Block, digest: string): void {
    this.#unchecked++;
    this.#enqueue(() => this.#check(block, digest));
  }

  #enqueue(work: () => Promise<void>): void {
    this.#work = this.#work.then(() => this.#guarded(work));
  }

  async #check(block: Block, expected: string): Promise<void> {
    // A block that is copied entirely can just as well be copied by the next transfer.
    if (this.#isOverQuota || (this.#isEnded && block.bytes.length === 0)) return;
    const bytes = await this.#reuse.rebuild(await this.#prefixes.prependTo(block));
    const isSent = block.file.bytes > BLOCK_BYTES && block.pieces === undefined;
    const actual = isSent ? crc32OfBytes(bytes) : sha256OfBytes(bytes);
    if (actual === expected) {
      await this.#files.write({ ...block, bytes }, isSent ? actual : undefined);
    } else this.#state.refuse(block.index, block.block, { expected, actual });
    this.#assembly.release(block);
    this.#account.release(block.bytes.length);
    this.#unchecked--;
    if (this.#isEnded) return;
    this.#watch.progress();
    this.#progress();
    const isIdle = this.#state.isIdle && this.#awaitingDigest === undefined &&
      this.#unchecked === 0;
    this.#credit(isIdle);
    if (isIdle && !this.#state.isComplete) this.#requestNext();
    this.#finishIfComplete();
  }

  #requestNext(): void {
    const runs = [...this.#state.nextRequests()];
    sendToPeer(this.#link, {
      type: "transfer_want",
      ...this.#transfer,
      runs,
      reports_arrival: true,
    });
  }

  #progress(): void {
    this.#options.progress?.(this.#state.bytes, this.#state.bytesMax);
  }

  /** Reading local files counts as progress. Tell the sender, or it would assume a stall. */
  #beat(): void {
    this.#watch.progress();
    const now = systemClock.now();
    if (this.#isEnded || msBetween(this.#beatAt, now) < BEAT_EVERY_MS) return;
    this.#beatAt = now;
    this.#credit(true);
  }

  /** A transfer that is held reports nothing, which stops its sender. */
  #reportArrival(): void {
    if (this.#place?.isHeld) return;
    this.#credit(this.#account.reportDue === "now");
    if (this.#account.reportDue === "never") return;
    this.#reportTimer ??= setTimeout(() => {
      this.#reportTimer = undefined;
      if (this.#account.reportDue !== "never") this.#credit(true);
    }, REPORT_MS);
  }

  #credit(isDue: boolean): void {
    if (!this.#isEnded) this.#sendCredit(isDue);
  }

  #sendCredit(isDue: boolean): void {
    const received_bytes = this.#account.credit(isDue, systemClock.now());
    if (received_bytes === undefined) return;
    if (!this.#place?.isHeld) this.#account.report();
    const counts = { received_bytes, arrived_bytes: this.#account.reportedBytes };
    sendToPeer(this.#link, { type: "transfer_credit", ...this.#transfer, ...counts });
  }

  #finishIfComplete(): void {
    if (this.#isEnded || !this.#state.isComplete) return;
    if (!this.#options.confirmsLater) this.#confirm();
    this.#settle(() => this.#outcome.resolve());
  }

  #confirm(): void {
    sendToPeer(this.#link, { type: "transfer_done", ...this.#transfer });
  }

  async #guarded(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      const { partsFolder, diskErrorContext, relieveQuota } = this.#options;
      if (relieveQuota !== undefined && shortageOf(error) === "quota" && !this.#isEnded) {
        const missingBytes = this.#state.bytesMax - this.#state.bytes;
        return await relieveQuota(missingBytes) ? this.#restart() : await this.#giveUp(error);
      }
      this.#fail(await explainDiskError(error, partsFolder, diskErrorContext));
    }
  }

  /**
   * Closes the link, so that the sender resumes over a new one. Repeating the failed write is not
   * enough: NFS reports a quota late, and earlier blocks may be lost too. Resuming verifies them.
   */
  #restart(): void {
    if (this.#isEnded) return;
    this.end(new Error(QUOTA_RELIEVED));
    this.#link.close(QUOTA_RELIEVED);
  }

  /** Fails without the partial files, which would keep the quota full for every other job. */
  async #giveUp(error: unknown): Promise<void> {
    const { partsFolder, onWarning } = this.#options;
    this.#isOverQuota = true;
    await this.#files.discardParts().catch((cause: unknown) =>
      onWarning?.(`A partial file cannot be removed: ${errorMessage(cause)}`)
    );
    const context = { ...UPLOAD_CONTEXT, isDiscarded: true };
    this.#fail(await explainDiskError(error, partsFolder, context));
  }

  #fail(error: unknown): void {
    if (this.#isEnded) return;
    const message = errorMessage(error);
    const reason = message.slice(0, 1_000);
    const cause = { reason, is_disk_fault: error instanceof DiskFailure };
    sendToPeer(this.#link, { type: "transfer_failed", ...this.#transfer, ...cause });
    if (error instanceof Failure) return this.end(error);
    this.end(new Error(`Cannot receive the files: ${message}`, { cause: error }));
  }

  #settle(settleOutcome: () => void): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#watch[Symbol.dispose]();
    this.#place?.[Symbol.dispose]();
    clearTimeout(this.#reportTimer);
    this.#work.then(() => this.#settlePrefixes()).then(() => {
      this.#files.release();
      this.#closed.resolve();
      this.#addToCache().then(this.#kept.resolve);
    });
    settleOutcome();
  }

  /** Stores the unfinished block for a later transfer, or deletes the prefixes that none can use. */
  async #settlePrefixes(): Promise<void> {
    const block = this.#awaitingDigest ?? this.#assembly.unfinished;
    try {
      if (this.#state.isComplete || this.#isOverQuota) await this.#prefixes.discard();
      else if (block !== undefined) await this.#prefixes.keep(block);
    } catch (error) {
      const reason = errorMessage(error);
      this.#options.onWarning?.(`A partial block cannot be stored or removed: ${reason}`);
    }
  }

  /** Runs after the transfer, so that a job need not wait for its inputs to be cached. */
  async #addToCache(): Promise<void> {
    try {
      await this.#files.addToCache();
    } catch (error) {
      const reason = errorMessage(error);
      this.#options.onWarning?.(`A file cannot be cached: ${reason}`);
    }
  }
}
