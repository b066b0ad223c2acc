/** Provides real in-process workers over werift, and functions to submit and follow jobs. */

import { join } from "node:path";
import type { RoomOptions } from "../../../lib/client/connection/job_context.ts";
import type { FollowOptions } from "../../../lib/client/follow/following.ts";
import { Room } from "../../../lib/api/room.ts";
import type { EndedTask } from "../../../lib/client/follow/end_request.ts";
import { resultOf } from "../../../lib/client/view/follow_result.ts";
import { onlyProgress } from "../../../lib/client/view/job_event.ts";
import type { JobId, PeerId } from "../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import type { ProgressWatcher, SubmissionEvent } from "../../../lib/remote/run/event.ts";
import type { FinishedRun } from "../../../lib/remote/run/following.ts";
import { JobRecords } from "../../../lib/results/job_records.ts";
import type { JobRequest } from "../../../lib/remote/run/job_request.ts";
import { FOR_EVERYONE, RoomOwner } from "../../../lib/remote/room/room_owner.ts";
import { MountTable } from "../../../lib/files/mounts/mount_table.ts";
import type { PeerLink } from "../../../lib/net/link/peer_link.ts";
import { selectBackend } from "../../../lib/net/link/webrtc/backend.ts";
import { loadAutomerge } from "../../../lib/net/room/automerge_module.ts";
import { MeshPeer } from "../../../lib/net/room/mesh_peer.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { selfCommand } from "../../../lib/os/self_command.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import type { EndRequest } from "../../../lib/protocol/job/run.ts";
import { type PeerIdentity, temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { FailoverService } from "../../../lib/worker/failover/failover_service.ts";
import { JobService } from "../../../lib/worker/jobs/job_service.ts";
import { until } from "../../support/condition.ts";
import { NO_BOOKS, standInSlots, standInTrainer } from "../../support/job_collaborators.ts";
import type { SignalingLab } from "../../support/signaling_lab.ts";

/** A worker that runs in the test process. */
export class InProcessWorker {
  readonly folder: string;
  readonly peerId: PeerId;
  readonly statuses: string[] = [];
  readonly jobService: JobService;
  readonly peer: MeshPeer;
  readonly #failover: FailoverService;
  /** Intercepts `job_start`. Calling `hear` delivers the message to the job service. */
  onStart: ((hear: () => void) => void) | undefined;
  /** Unset to drop the bytes of uploads, which then never end. */
  takesData = true;
  readonly #links = new Set<PeerLink>();
  #registered = false;
  #left: Promise<void> | undefined;

  private constructor(folder: string, parts: LabParts) {
    const { signaling, backend } = parts;
    const identity = temporaryIdentity();
    const runners = ["sleap-nn", "demo"] as const;
    this.folder = folder;
    this.peerId = identity.peerIdOf("gpu");
    this.jobService = new JobService({
      folder,
      roomId: signaling.room.roomId,
      mounts: parts.mounts,
      checkClock: () => Promise.resolve(undefined),
      executables: {
        programs: { "sleap-nn": { path: join(folder, "sleap-nn") } },
        self: selfCommand(),
      },
      runners,
      clock: systemClock,
      log: SILENT_LOG,
    }, {
      slots: standInSlots((slots) => {
        this.statuses.push(...slots.map(({ status }) => status));
        this.peer.tell(slots);
      }),
      trainer: standInTrainer(),
      books: {
        ...NO_BOOKS,
        refusalOf: (client, { job_id: jobId }, slot) => this.peer.refusalOf(client, jobId, slot),
      },
      failover: () => failover,
    });
    const metadata = () => ({
      tags: [],
      properties: { gpu_memory_mb: 8_000, runners: [...runners], ...failover.properties },
    });
    const failover: FailoverService = new FailoverService({
      self: this.peerId,
      folder,
      home: folder,
      room: signaling.room,
      identity,
      backend,
      iceServers: [],
      log: SILENT_LOG,
      mounts: parts.mounts,
      cache: this.jobService.cache,
      jobService: this.jobService,
      changed: () => this.peer.describe(metadata()),
    });
    this.#failover = failover;
    this.peer = new MeshPeer(backend, {
      room: signaling.room,
      identity,
      peerId: this.peerId,
      incarnation: 1,
      metadata: metadata(),
      iceServers: [],
      log: SILENT_LOG,
      handlers: {
        registered: () => this.#registered = true,
        failed: () => {},
        clientCame: (client, link) => {
          this.#links.add(link);
          this.jobService.onConnect(client, link);
        },
        tasks: failover,
        stepped: () => failover.keeper.stepped(),
        copyAsked: (client, link, request) => failover.onCopyRequest(client, link, request),
        clientSaid: (client, message, link) => {
          if (!failover.admits(client, link, message)) return;
          const hear = () => this.jobService.onMessage(client, message);
          if (message.type === "job_start" && this.onStart !== undefined) this.onStart(hear);
          else hear();
        },
        clientSent: (client, index, offset, bytes) => {
          if (!this.takesData) return;
          const isCopy = failover.keeper.intake.data(client, index, offset, bytes);
          if (!isCopy) this.jobService.data(client, index, offset, bytes);
        },
        clientLeft: (client, link) => {
          this.#links.delete(link);
          this.jobService.leave(client, link);
        },
      },
    });
  }

  /** Starts a worker whose sleap-nn is the shell script `script`. `mount` is mounted as `lab`. */
  static async start(
    folder: string,
    script: string,
    signaling: SignalingLab,
    mount?: string,
  ): Promise<InProcessWorker> {
    await Deno.mkdir(folder, { recursive: true });
    await Deno.writeTextFile(join(folder, "sleap-nn"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    await loadAutomerge();
    const backend = await selectBackend("werift", SILENT_LOG);
    const mounts = await MountTable.open(
      mount === undefined ? [] : [{ label: "lab", path: mount }],
    );
    const worker = new InProcessWorker(folder, { signaling, backend, mounts });
    worker.#failover.watch(worker.peer);
    await until("a worker in its room", () => worker.#registered);
    return worker;
  }

  /** The latest reported status. */
  get status(): string {
    return this.statuses.at(-1) ?? "available";
  }

  /** Closes all client links. Clients may reconnect. */
  cutOff(): void {
    for (const link of this.#links) link.close("The network is gone");
  }

  /** Releases the trainer scripts that are waiting for a `go` file. */
  async letGo(): Promise<void> {
    const jobs = join(this.folder, "jobs");
    for await (const { name } of Deno.readDir(jobs)) {
      await Deno.writeTextFile(join(jobs, name, "go"), "");
    }
  }

  /** Leaves the room without stopping jobs. Idempotent. */
  leave(): Promise<void> {
    return this.#left ??= this.peer.leave();
  }

  /** Stops the job service, and then leaves the room. */
  async stop(): Promise<void> {
    await this.jobService.stop();
    await this.#failover.stop();
    await this.leave();
  }
}

interface LabParts {
  readonly signaling: SignalingLab;
  readonly backend: Awaited<ReturnType<typeof selectBackend>>;
  readonly mounts: MountTable;
}

/** The parameters of one submission. */
export interface LabRequest {
  readonly folder: string;
  /** The subfolder for the results. Defaults to `results`. */
  readonly output?: string;
  readonly packagePath: string;
  readonly others?: JobRequest["others"];
  /** The client's mounts. Defaults to none. */
  readonly mounts?: MountTable;
  readonly spec: JobSpec;
  readonly signal?: AbortSignal;
  readonly watch?: (event: SubmissionEvent) => void;
  /** The submitting installation. Defaults to a new one. */
  readonly identity?: PeerIdentity;
  /** Defaults to 0. */
  readonly reattachMs?: number;
  /** Uploads the package even if the worker has it. Defaults to false. */
  readonly isFresh?: boolean;
  /** Queues the job if no worker is free. Defaults to false. */
  readonly mayWait?: boolean;
}

/** Opens the job records that {@linkcode submit} writes. */
export function recordsOf({ folder }: Pick<LabRequest, "folder">): JobRecords {
  return new JobRecords(join(folder, "worker", "records"));
}

/** Runs a job to completion, and saves its results under `request.folder`. */
export async function submit(signaling: SignalingLab, request: LabRequest): Promise<FinishedRun> {
  const { folder, packagePath, others = [], spec } = request;
  const { identity = temporaryIdentity(), reattachMs = 0, isFresh = false } = request;
  const { mounts = MountTable.none, mayWait = false } = request;
  const outputFolder = join(folder, request.output ?? "results");
  const where = { outputFolder, reattachMs, isFresh, mayWait };
  const { watch, ...options } = attachOptionsOf(signaling, request, identity);
  await using room = new Room(options);
  return await room.run({ packagePath, others, mounts, spec, ...where }, { watch });
}

/** A command's room options and event observer. */
export type AttachOptions = RoomOptions & { readonly watch: ProgressWatcher };

/** Builds the options for reattaching to a job from {@linkcode submit}. */
export function attachOptionsOf(
  signaling: SignalingLab,
  request: LabRequest,
  identity: PeerIdentity,
): AttachOptions {
  return {
    room: signaling.room,
    identity,
    rtc: "werift",
    iceServers: [],
    jobsFolder: recordsOf(request).folder,
    log: SILENT_LOG,
    signal: request.signal ?? new AbortController().signal,
    watch: (event) => request.watch?.(event),
  };
}

/** `options` for another computer and a shared invite, which has no access to the owner's jobs. */
export async function asStranger(options: AttachOptions): Promise<AttachOptions> {
  const { room, signal } = options;
  const { token, room_key: roomKey } = await new RoomOwner(room, signal).invite(FOR_EVERYONE);
  const member = { ...room, token, ...(roomKey && { roomKey }) };
  return { ...options, room: member, identity: temporaryIdentity() };
}

/** Follows an earlier job as a new command would. */
export async function followJob(
  { jobId, outputFolder: output, ...request }: Omit<FollowOptions, "watch"> & {
    jobId: JobId;
    outputFolder: string;
  },
  { watch, ...options }: AttachOptions,
): Promise<FinishedRun> {
  await using room = new Room(options);
  return resultOf(
    await room.jobWithId(jobId).follow({ ...request, output, watch: onlyProgress(watch) }),
  );
}

/** Downloads what an earlier job has left, as a new command would. */
export function fetchResults(
  jobId: JobId,
  outputFolder: string,
  options: AttachOptions,
): Promise<FinishedRun> {
  return followJob({ jobId, outputFolder, isFetchOnly: true }, options);
}

/** Ends a job of one task as a new command would. */
export async function endJob(
  jobId: JobId,
  how: EndRequest,
  options: AttachOptions,
): Promise<EndedTask> {
  await using room = new Room(options);
  const ended = await room.jobWithId(jobId).end(how);
  if (ended.type !== "job") throw new Error(`${jobId} is a ${ended.type}`);
  return ended;
}
