/** A real keeper in this process, alone in its room, and members who offer it tasks. */

import type { JobId, PeerId } from "../../lib/base/id.ts";
import { MountTable } from "../../lib/files/mounts/mount_table.ts";
import { FileCache } from "../../lib/files/transfer/file_cache.ts";
import { EMPTY_RECORD, type Task } from "../../lib/keeper/core/task_record.ts";
import type { KeeperMesh } from "../../lib/keeper/keeper_mesh.ts";
import {
  RoomKeeper,
  type RoomKeeperOptions,
  type TaskRequest,
} from "../../lib/keeper/room_keeper.ts";
import { type MandatedSpec, taskTermsOf } from "../../lib/keeper/task_order.ts";
import type { Liveness } from "../../lib/mesh/membership/member.ts";
import type { HelloSelf } from "../../lib/net/link/hello.ts";
import { RoomMembership } from "../../lib/net/room/room_membership.ts";
import { ResourceLocks } from "../../lib/os/resource_locks.ts";
import { signMandate } from "../../lib/protocol/job/mandate.ts";
import type { TaskRecord } from "../../lib/protocol/job/task.ts";
import { temporaryIdentity } from "../../lib/settings/credentials.ts";
import { MemoryBackend } from "../net/link/memory_backend.ts";
import { eventually } from "../support/condition.ts";
import { linkedPeers, WORKER } from "../support/linked_peers.ts";
import { SPEC } from "../worker/core/slot/slot_scene.ts";
import { keeper as seenKeeper } from "./core/tasks.ts";

const ROOM = { roomId: WORKER.roomId, token: "t".repeat(26), secret: WORKER.secret, server: "" };

/** Returns the signed order of a task without input files. */
export function specOf(owner: HelloSelf, job_id: JobId, after?: JobId): MandatedSpec {
  const { peerId: client_id, publicKey: public_key, membership } = owner;
  const inputs = { files: [] };
  const folders = [{ from: "", to: "earlier/", files: ["predicted.slp"] }];
  const terms = {
    job_id,
    client_id,
    public_key,
    grace_ms: 30_000,
    ...(membership.pass && { pass: membership.pass }),
    ...(after && { after: [{ task: after, folders }] }),
  };
  const keys = { machine: owner, invite: membership };
  const mandate = signMandate(terms, { spec: SPEC, inputs }, keys);
  return { ...SPEC, run: { number: 1, mandate, min_gpu_memory_mb: 0 } };
}

/** Returns the options of a keeper in a worker's folder that can reach no other machine. */
export function keeperOptions(folder: string): Omit<RoomKeeperOptions, "finished"> {
  return {
    self: WORKER.peerId,
    folder,
    cache: new FileCache(`${folder}/cache`, 1e6),
    mounts: MountTable.none,
    uploads: new ResourceLocks(),
    backend: new MemoryBackend(),
    room: ROOM,
    identity: temporaryIdentity(),
    iceServers: [],
    log: { write() {} },
    changed: () => {},
  };
}

/** The keeper, and what it has done. */
export class KeeperScene implements AsyncDisposable {
  readonly keeper: RoomKeeper;
  /** The tasks of the jobs that have finished. */
  readonly finished: readonly Task[];
  /** The runs that it has put into the room's queue. */
  readonly queued = new Set<JobId>();
  /** The other workers that the mesh knows of. */
  readonly liveness = new Map<PeerId, Liveness>();
  /** A keeper that is cut off from its room makes no decisions. */
  isCutOff = false;
  /** If set, the room's queue refuses every request with this reason. */
  queueRefusal: string | undefined;

  constructor(keeper: RoomKeeper, finished: readonly Task[] = []) {
    this.keeper = keeper;
    this.finished = finished;
    const self = WORKER.peerId;
    const entries = new Map([[self, { ...seenKeeper("gpu"), peer_id: self }]]);
    const isCutOff = () => this.isCutOff;
    const view: KeeperMesh["view"] = {
      self,
      admin: self,
      entries,
      liveness: this.liveness,
      get isCutOff() {
        return isCutOff();
      },
    };
    keeper.enter({
      view,
      entries,
      invites: new Map(),
      membership: new RoomMembership(ROOM),
      joinQueue: (_place, runId, _needs, refused) =>
        this.queueRefusal === undefined ? void this.queued.add(runId) : refused(this.queueRefusal),
      leaveQueue: () => {},
    });
  }

  /** Starts a keeper in a worker's folder. */
  static async open(folder: string): Promise<KeeperScene> {
    const finished: Task[] = [];
    const keeper: RoomKeeper = new RoomKeeper({
      ...keeperOptions(folder),
      finished: (jobId, isWhole) => void finished.push(...isWhole ? keeper.tasksOf(jobId) : []),
    });
    await keeper.recover();
    return new KeeperScene(keeper, finished);
  }

  /** Offers a task without input files. Returns the reason if the keeper refuses it. */
  async offer(
    owner: HelloSelf,
    job_id: JobId,
    { after, record = EMPTY_RECORD, count }: {
      after?: JobId;
      record?: TaskRecord;
      count?: number;
    } = {},
  ): Promise<string | undefined> {
    const inputs = { files: [] };
    const single = specOf(owner, job_id, after);
    const spec = count === undefined
      ? single
      : { ...single, run: { ...single.run, terms: { ...taskTermsOf(single, Date.now()), count } } };
    const task = { job_id, spec, inputs, record, has_inputs: true, checkpoints: [], epochs: 0 };
    return await this.ask(owner, { type: "task_offer", ...task });
  }

  /** Sends a request whose task has no files to upload. Returns the reason if an offer is refused. */
  async ask(sender: HelloSelf, request: TaskRequest): Promise<string | undefined> {
    const { client, worker } = await linkedPeers(sender);
    client.onMessage = ({ type }) => {
      if (type !== "task_wanted") return;
      const upload = { job_id: request.job_id, purpose: "copy" } as const;
      this.keeper.intake.hear(worker.link, {
        type: "transfer_offer",
        ...upload,
        manifest: { files: [] },
      });
    };
    try {
      await this.keeper.answer(worker.link, request);
      const answer = await eventually(
        "the keeper's answer",
        () =>
          client.heard.find(({ type }) =>
            ["task_held", "task_refused", "copy_done"].includes(type)
          ),
      );
      return answer.type === "task_refused" ? answer.reason : undefined;
    } finally {
      client.link.close("The request has ended");
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.keeper.stop();
  }
}
