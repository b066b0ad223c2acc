/** Serves and withdraws the published models that a worker keeps, and guards their names. */

import { Failure } from "../base/failure.ts";
import type { JobId } from "../base/id.ts";
import type { PeerLink } from "../net/link/peer_link.ts";
import { sendToPeer } from "../net/room/link_sending.ts";
import type { TaskInfo, TaskRecord } from "../protocol/job/task.ts";
import { personOf } from "../protocol/member/person.ts";
import { haveOneKey } from "../protocol/name/identity.ts";
import { publicationRefusal } from "./core/publication_decision.ts";
import { isClosedTask, type Task } from "./core/task_record.ts";
import type { JobCopy } from "./job_copy.ts";
import type { Keeper } from "./keeper.ts";
import type { KeeperMesh } from "./keeper_mesh.ts";
import type { TaskExchange } from "./task_exchange.ts";
import type { TaskStore } from "./task_store.ts";

export interface KeptPublicationsParts {
  readonly store: TaskStore;
  readonly keeper: Pick<Keeper, "scheduler" | "push">;
  readonly exchange: Pick<TaskExchange, "publications" | "access">;
  /** Returns `undefined` until the worker has entered its room. */
  mesh(): KeeperMesh | undefined;
}

/** The published models on one worker. `core/publication_decision.ts` states their invariants. */
export class KeptPublications {
  readonly #parts: KeptPublicationsParts;

  constructor(parts: KeptPublicationsParts) {
    this.#parts = parts;
  }

  /** Returns this worker's copy of a model that is published in its room, and not withdrawn. */
  async copy(id: JobId): Promise<JobCopy | undefined> {
    const { store, keeper, exchange } = this.#parts;
    const task = keeper.scheduler.get(id);
    const isOffered = task?.hasInputs && !isClosedTask(task) &&
      exchange.publications.some(({ info }) => info.id === id);
    return isOffered ? await store.copy(id) : undefined;
  }

  /** Returns whether an offer comes from a worker that its record lists, and not from a person. */
  isPassedOn({ hello }: PeerLink, { holders }: TaskRecord): boolean {
    const workers = this.#parts.mesh()?.entries;
    return holders.some(({ worker }) =>
      hello !== undefined && workers?.has(worker) && haveOneKey(worker, hello.peer_id)
    );
  }

  /** Returns why a person cannot publish this model beside the known ones. */
  refusal(info: TaskInfo): string | undefined {
    return publicationRefusal(info, this.#parts.exchange.publications);
  }

  /**
   * Withdraws a model, and confirms that to the client.
   *
   * @throws {Failure} Unless the client owns the model or the room.
   */
  withdraw(link: PeerLink, task: Task): void {
    const { store, keeper, exchange } = this.#parts;
    const { id, run_name, owner } = task.info;
    if (link.hello === undefined || exchange.access(link.hello, task) === "none") {
      const allowed = `Only ${personOf(owner)} or the room's owner can withdraw ${run_name}`;
      throw new Failure("job_refused", allowed);
    }
    keeper.push({ type: "record_update", id, record: { request: "cancel" } });
    store.flush();
    sendToPeer(link, { type: "copy_done", job_id: id });
  }
}
