/**
 * Holds a worker's client links and runs the file transfers over them. Access control is the
 * caller's responsibility.
 */

import { join } from "node:path";
import type { QuotaRelief } from "../../base/disk_shortage.ts";
import type { JobId, LinkId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { MountTable } from "../../files/mounts/mount_table.ts";
import type { FileCache } from "../../files/transfer/file_cache.ts";
import { FileReceiver } from "../../files/transfer/file_receiver.ts";
import { FileSender } from "../../files/transfer/file_sender.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import type { BackgroundTasks } from "../../os/background_tasks.ts";
import { ResourceLocks } from "../../os/resource_locks.ts";
import { within } from "../../os/deadline.ts";
import { SPARE_BYTES } from "../../os/disk_space.ts";
import type { FileEntry, Manifest } from "../../protocol/job/manifest.ts";
import type { JobMessage } from "../../protocol/link/job_message.ts";
import type { TransferMessage } from "../../protocol/link/transfer_message.ts";

/** Timeout for finding a file on a mount. Higher: a hung mount delays the upload for longer. */
const LOCATE_MS = 5 * SECOND_MS;

interface ClientSession {
  readonly link: PeerLink;
  inputs?: { readonly jobId: JobId; readonly receiver: FileReceiver };
  sender?: FileSender;
}

/** The inputs to receive for a job. */
export interface ExpectedInputs {
  readonly jobId: JobId;
  readonly manifest: Manifest;
  readonly folder: string;
  /** Whether to upload them even if the worker has them cached. */
  readonly isFresh: boolean;
  /** Resolves when the folder exists, and rejects if it cannot be created. */
  readonly ready: Promise<void>;
}

export interface ClientSessionsOptions {
  /** Holds partial files until they are complete. */
  readonly partsFolder: string;
  /** The inputs of earlier jobs. */
  readonly cache: FileCache;
  /** Returns the path of an input that the worker keeps for that job's task. */
  readonly storedInput?:
    | ((jobId: JobId, entry: FileEntry) => Promise<string | undefined>)
    | undefined;
  /** Frees disk space until `bytes` are available, as far as the retention rule allows. */
  readonly makeRoom: (bytes: number) => Promise<void>;
  readonly relieveQuota: QuotaRelief;
  /** Shared storage, where a client's files may be visible without an upload. */
  readonly mounts: MountTable;
  readonly tasks: BackgroundTasks;
  readonly log: Log;
}

export class ClientSessions {
  /**
   * Locks on job folders (by job ID) and partial files (by digest). Jobs that share neither can
   * upload concurrently.
   */
  readonly locks = new ResourceLocks();
  readonly #options: ClientSessionsOptions;
  readonly #sessions = new Map<LinkId, ClientSession>();
  /** Each client's newest session. */
  readonly #newest = new Map<PeerId, ClientSession>();

  constructor(options: ClientSessionsOptions) {
    this.#options = options;
  }

  begin(client: PeerId, link: PeerLink): void {
    const session = { link };
    this.#sessions.set(link.id, session);
    this.#newest.set(client, session);
  }

  /** Removes a closed link and aborts its transfers. */
  leave(client: PeerId, link: PeerLink): void {
    const session = this.#sessions.get(link.id);
    if (session?.link !== link) return;
    this.#sessions.delete(link.id);
    if (this.#newest.get(client) === session) this.#newest.delete(client);
    endSession(session, "The connection to the client closed");
  }

  /** Closes a link and aborts its transfers. */
  close(linkId: LinkId, reason: string): void {
    const session = this.#sessions.get(linkId);
    if (session === undefined) return;
    endSession(session, reason);
    session.link.close(reason);
  }

  /** Returns the link, unless it has been removed. */
  link(linkId: LinkId): PeerLink | undefined {
    return this.#sessions.get(linkId)?.link;
  }

  /** Sends a message if the link is open. Otherwise the client catches up when it reconnects. */
  tell(linkId: LinkId, message: JobMessage | TransferMessage): void {
    const link = this.link(linkId);
    if (link !== undefined) sendToPeer(link, message);
  }

  /** Passes a client's message to its transfers in progress. */
  hear(client: PeerId, message: Exclude<TransferMessage, { type: "transfer_offer" }>): void {
    const session = this.#newest.get(client);
    session?.inputs?.receiver.receive(message);
    session?.sender?.receive(message);
  }

  /** Passes file data from a client to its upload. */
  data(client: PeerId, index: number, offset: number, bytes: Uint8Array): void {
    this.#newest.get(client)?.inputs?.receiver.data(index, offset, bytes);
  }

  /**
   * Receives a job's inputs on a link.
   *
   * @throws {Error} If the upload fails.
   */
  async receive(linkId: LinkId, inputs: ExpectedInputs): Promise<void> {
    const { jobId, manifest, folder, isFresh, ready } = inputs;
    const { partsFolder, cache, tasks, log } = this.#options;
    const session = this.#sessions.get(linkId);
    if (session === undefined) throw new Error("The connection to the client closed");
    session.inputs?.receiver.end(new Error("The client restarted the upload"));
    const names = claimsOf(jobId, manifest);
    const receiver = new FileReceiver(session.link, {
      jobId,
      purpose: "inputs",
      manifest,
      folder,
      partsFolder,
      ...(isFresh ? {} : { cache, locate: (file: FileEntry) => this.#locate(jobId, file) }),
      stored: async (file) => await this.#options.storedInput?.(jobId, file),
      reserveBytes: SPARE_BYTES,
      admit: (bytes) => this.#options.makeRoom(bytes + SPARE_BYTES),
      relieveQuota: this.#options.relieveQuota,
      onWarning: (warning) => log.write("warning", warning, { job_id: jobId }),
      ready,
      turn: this.locks.released(names),
    });
    session.inputs = { jobId, receiver };
    // Hold the claim until they are cached, so that the next job need not upload them again.
    this.locks.hold(names, receiver.kept);
    tasks.begin("Inputs cannot be cached", jobId, () => receiver.kept);
    await receiver.done;
  }

  /**
   * Sends a job's results on a link. Returns false if the link has already closed.
   *
   * @throws {Error} If the transfer fails.
   */
  async send(
    linkId: LinkId,
    results: { readonly jobId: JobId; readonly manifest: Manifest; readonly folder: string },
  ): Promise<boolean> {
    const session = this.#sessions.get(linkId);
    if (session === undefined) return false;
    const { jobId, manifest, folder } = results;
    session.sender?.end(new Error("The client restarted the download"));
    session.sender = new FileSender(session.link, {
      jobId,
      purpose: "results",
      manifest,
      pathOf: (index) => join(folder, manifest.files[index]?.path ?? ""),
    });
    await session.sender.done;
    return true;
  }

  /** Returns the local path of a file that the client says is on shared storage. */
  async #locate(jobId: JobId, { path, shared }: FileEntry): Promise<string | undefined> {
    if (shared === undefined) return undefined;
    const { mounts, tasks } = this.#options;
    try {
      return await within(mounts.locate(shared), LOCATE_MS, "the disk did not respond in time");
    } catch (error) {
      // Fall back to an upload, which is slower but does not fail the job.
      tasks.warn(`The mounts cannot be searched, so this input is uploaded: ${path}`, error, jobId);
      return undefined;
    }
  }

  /** Cancels the upload of a job's inputs. */
  refuseInputs(jobId: JobId, reason: string): void {
    for (const { inputs } of this.#sessions.values()) {
      if (inputs?.jobId === jobId) inputs.receiver.cancel(reason);
    }
  }

  /** Aborts every transfer. */
  end(reason: string): void {
    for (const session of this.#sessions.values()) endSession(session, reason);
  }
}

/** Returns the names to claim while a job's inputs are written: its ID and their digests. */
export function claimsOf(jobId: JobId, { files }: Manifest): string[] {
  return [jobId, ...files.map(({ sha256 }) => sha256)];
}

function endSession({ inputs, sender }: ClientSession, reason: string): void {
  inputs?.receiver.end(new Error(reason));
  sender?.end(new Error(reason));
}
