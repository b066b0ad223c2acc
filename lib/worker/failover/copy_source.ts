/**
 * Serves copies: a run's files to its owner and its keeper, published models to all members, and cached
 * files to holders of a grant. Each link carries one copy at a time.
 */

import { join } from "node:path";
import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import type { FileCache } from "../../files/transfer/file_cache.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { GRANTED_BYTES_MIN, grantProof } from "../../files/transfer/file_grant.ts";
import { FileSender } from "../../files/transfer/file_sender.ts";
import type { KeptPublications } from "../../keeper/kept_publications.ts";
import type { TaskRequest } from "../../keeper/room_keeper.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import { withoutCheckpoints } from "../../protocol/job/checkpoint.ts";
import type { FileEntry } from "../../protocol/job/manifest.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import type { CopyFromClient, FileGrant } from "../../protocol/link/copy_message.ts";
import type { TransferMessage } from "../../protocol/link/transfer_message.ts";
import type { GuardedRuns } from "./guarded_runs.ts";

type Request = Exclude<CopyFromClient, TaskRequest | { type: "files_gather" }>;
type Served = { readonly entry: FileEntry; readonly local: string };

export class CopySource {
  readonly #runs: Pick<GuardedRuns, "get">;
  readonly #cache: FileCache;
  readonly #publications: Pick<KeptPublications, "copy">;
  readonly #sending = new Map<PeerLink, { client: PeerId; jobId: JobId; sender: FileSender }>();

  constructor(
    runs: Pick<GuardedRuns, "get">,
    cache: FileCache,
    publications: Pick<KeptPublications, "copy">,
  ) {
    this.#runs = runs;
    this.#cache = cache;
    this.#publications = publications;
  }

  /**
   * Answers a request. Resolves when the requested files have arrived.
   *
   * @throws {Error} If the client is not allowed to have them, or the transfer fails.
   */
  async serve(client: PeerId, link: PeerLink, request: Request): Promise<void> {
    const { job_id } = request;
    const send = (files: readonly Served[]) => this.#send(link, { client, jobId: job_id }, files);
    if ("grants" in request) {
      const granted = await this.#granted(client, job_id, request.grants);
      if (request.type === "files_fetch") return await send(granted);
      const files = granted.map(({ entry }) => entry.sha256);
      return void sendToPeer(link, { type: "files_had", job_id, files });
    }
    if (request.type === "copy_fetch" && isPublicationId(job_id)) {
      const { manifest, pathOf } = (await this.#publications.copy(job_id))?.files ?? {};
      if (!manifest || !pathOf) throw new Failure("job_refused", "The model is not on this worker");
      return await send(manifest.files.map((entry, index) => ({ entry, local: pathOf(index) })));
    }
    const run = this.#runs.get(job_id);
    const isAllowed = run?.isOpenTo(client, request.proof) === true;
    const manifest = isAllowed ? await run.folder.manifest() : undefined;
    if (run === undefined || manifest === undefined) {
      throw new Failure(
        "job_refused",
        "The run is not on this worker, or this client may not copy it",
      );
    }
    const inputs = withoutCheckpoints(manifest);
    if (request.type === "copy_watch") {
      sendToPeer(link, { type: "copy_order", job_id, spec: run.spec, inputs });
      return run.watch(link);
    }
    if (request.files === "inputs") {
      const served = (entry: FileEntry) => ({ entry, local: join(run.folder.inputs, entry.path) });
      return await send(inputs.files.map(served));
    }
    await run.shelf.lend(async (paths) => {
      const files: Served[] = [];
      for (const [path, local] of paths) {
        files.push({ entry: { path, ...await digestFile(local, () => requireOpen(link)) }, local });
      }
      await send(files);
    });
  }

  /** Passes a client's transfer message to its copies in progress. */
  hear(client: PeerId, message: TransferMessage): void {
    for (const sending of this.#sending.values()) {
      if (sending.client === client) sending.sender.receive(message);
    }
  }

  /** Aborts the copy on a closed link. */
  leave(link: PeerLink): void {
    this.#sending.get(link)?.sender.end(new Error("The connection closed"));
  }

  async #granted(grantee: PeerId, jobId: JobId, grants: readonly FileGrant[]): Promise<Served[]> {
    const files: Served[] = [];
    for (const { bytes, sha256, proof } of grants) {
      const entry = { path: sha256, bytes, sha256 };
      if (bytes < GRANTED_BYTES_MIN || !await this.#cache.has(entry)) continue;
      const local = this.#cache.pathOf(sha256);
      if (proof === await grantProof(local, { jobId, grantee, bytes })) {
        files.push({ entry, local });
      }
    }
    return files;
  }

  async #send(
    link: PeerLink,
    to: { client: PeerId; jobId: JobId },
    files: readonly Served[],
  ): Promise<void> {
    requireOpen(link);
    const sender = new FileSender(link, {
      jobId: to.jobId,
      purpose: "copy",
      manifest: { files: files.map(({ entry }) => entry) },
      pathOf: (index) => files[index]?.local ?? "",
    });
    this.#sending.set(link, { ...to, sender });
    try {
      await sender.done;
    } finally {
      this.#sending.delete(link);
      await sender.closed;
    }
  }
}

function requireOpen(link: PeerLink): void {
  if (link.hello === undefined) throw new Error("The connection closed");
}
