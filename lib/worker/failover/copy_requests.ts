/** Handles clients' copy requests, in order for each link, and ensures that each gets an answer. */

import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import type { RoomKeeper } from "../../keeper/room_keeper.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import type { BackgroundTasks } from "../../os/background_tasks.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { CopyFromClient } from "../../protocol/link/copy_message.ts";
import { haveOneKey } from "../../protocol/name/identity.ts";
import type { CopySource } from "./copy_source.ts";
import type { JobEffect } from "../core/jobs/job_effect.ts";
import type { Gathering } from "./file_gathering.ts";

/** Pending requests per link. A client's next request can overtake the cleanup of its last one. */
const PENDING_MAX = 2;

/** The services that requests are dispatched to. */
export interface CopyRequestsParts {
  readonly source: CopySource;
  readonly keeper: Pick<RoomKeeper, "answer">;
  readonly tasks: BackgroundTasks;
  gather(gathering: Omit<Gathering, "workers">): Promise<void>;
}

interface Lease {
  readonly owner: PeerId;
  readonly inputs: Manifest;
  readonly ended: AbortController;
  /** Started once per lease. A client that reconnects waits for the same operation. */
  gathered?: Promise<void>;
  link?: PeerLink;
}

export class CopyRequests {
  readonly #parts: CopyRequestsParts;
  readonly #pending = new Map<PeerLink, Promise<void>[]>();
  readonly #leases = new Map<JobId, Lease>();
  #isStopped = false;

  constructor(parts: CopyRequestsParts) {
    this.#parts = parts;
  }

  /** Tracks leases from the job effects. Files are gathered only for a job that holds one. */
  observe(effect: JobEffect): void {
    if (effect.type === "prepare") {
      const { jobId, owner, inputs } = effect;
      this.#leases.set(jobId, { owner: owner.client_id, inputs, ended: new AbortController() });
    } else if (effect.type === "run" || effect.type === "discard") {
      this.#leases.get(effect.jobId)?.ended.abort(new Error("The reservation ended"));
      this.#leases.delete(effect.jobId);
    }
  }

  hear(client: PeerId, link: PeerLink, request: CopyFromClient): void {
    const pending = this.#pending.get(link) ?? [];
    if (this.#isStopped) return link.close("The worker is stopping");
    if (pending.length >= PENDING_MAX) return link.close("Only one request is allowed at a time");
    const { job_id } = request;
    const answered = Promise.allSettled(pending).then(() => this.#answer(client, link, request));
    pending.push(answered);
    this.#pending.set(link, pending);
    this.#parts.tasks.begin("Files were not copied", job_id, async () => {
      try {
        await answered;
      } catch (error) {
        const isRefusal = error instanceof Failure &&
          (error.kind === "job_refused" || error.kind === "no_place");
        const reason = isRefusal
          ? error.message.slice(0, 1_000)
          : "The request failed; see the worker's log";
        // An error after the client has disconnected is expected, so it is not logged.
        if (sendToPeer(link, { type: "copy_refused", job_id, reason }) && !isRefusal) throw error;
      } finally {
        pending.shift();
        if (pending.length === 0) this.#pending.delete(link);
      }
    });
  }

  /** Aborts all pending requests. */
  stop(): void {
    this.#isStopped = true;
    for (const link of this.#pending.keys()) link.close("The worker is stopping");
  }

  async #answer(client: PeerId, link: PeerLink, request: CopyFromClient): Promise<void> {
    switch (request.type) {
      case "files_gather":
        await this.#gather(client, link, request);
        return void sendToPeer(link, { type: "copy_done", job_id: request.job_id });
      case "task_offer":
      case "task_note":
      case "copy_wish":
        return await this.#parts.keeper.answer(link, request);
      default:
        return await this.#parts.source.serve(client, link, request);
    }
  }

  async #gather(client: PeerId, link: PeerLink, request: Gathering["request"]): Promise<void> {
    const lease = this.#leases.get(request.job_id);
    const isLeased = lease !== undefined && haveOneKey(lease.owner, client) &&
      request.grants.every(({ sha256, bytes }) =>
        lease.inputs.files.some((file) => file.sha256 === sha256 && file.bytes === bytes)
      );
    if (!isLeased) {
      throw new Failure("job_refused", "The worker has no reserved job with these files");
    }
    lease.link = link;
    lease.gathered ??= this.#parts.gather({
      request,
      signal: lease.ended.signal,
      tell: (progress) => sendToPeer(lease.link ?? link, progress),
    });
    await lease.gathered;
  }
}
