/** Provides a real job service with in-memory clients and a shell script as its trainer. */

import { join } from "node:path";
import { isJobId, isRequestId, type JobId, type RequestId } from "../../../lib/base/id.ts";
import type { JobFinder } from "../../../lib/files/jobs/job_archive.ts";
import { RunFolder } from "../../../lib/files/jobs/run_folder.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { FileReceiver } from "../../../lib/files/transfer/file_receiver.ts";
import { FileSender } from "../../../lib/files/transfer/file_sender.ts";
import type { HelloSelf } from "../../../lib/net/link/hello.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { selfCommand } from "../../../lib/os/self_command.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import type { Manifest } from "../../../lib/protocol/job/manifest.ts";
import type { JobMessage } from "../../../lib/protocol/link/job_message.ts";
import { isClientMessage, type LinkMessage } from "../../../lib/protocol/link/link_message.ts";
import { FREE_SLOT } from "../../../lib/protocol/worker/slots.ts";
import type { CurrentJob } from "../../../lib/protocol/worker/worker.ts";
import type { JobGpu } from "../../../lib/worker/jobs/job_gpu.ts";
import { JobService } from "../../../lib/worker/jobs/job_service.ts";
import type { Sandbox } from "../../../lib/worker/trainer/sandbox.ts";
import { SAMPLE_CONFIG } from "../../sleap/config/sample_config.ts";
import { eventually } from "../../support/condition.ts";
import { CLIENT, linkedPeers, type LinkEnd, WORKER } from "../../support/linked_peers.ts";
import { NO_BOOKS, standInSlots, standInTrainer } from "../../support/job_collaborators.ts";
import { supervisorEnded } from "../../support/supervisor_end.ts";

/** The ID of every request. Tests match answers by type and job instead. */
export const REQUEST: RequestId = requestOf("r1");

function requestOf(text: string): RequestId {
  if (!isRequestId(text)) throw new Error(`Invalid request ID: ${text}`);
  return text;
}

export function jobOf(text: string): JobId {
  if (!isJobId(text)) throw new Error(`Expected a job id, got ${text}`);
  return text;
}

/** The training that the script runs. */
export const SPEC = {
  kind: "train",
  runner: "sleap-nn",
  package: "fly labels.pkg.slp",
  run_name: "fly",
  config_content: SAMPLE_CONFIG,
} as const satisfies JobSpec;

/** A client of the job service. */
export class LabClient {
  readonly self: HelloSelf;
  readonly end: LinkEnd;
  #sender: FileSender | undefined;
  #receiver: FileReceiver | undefined;
  readonly #packagePath: string;

  constructor(self: HelloSelf, end: LinkEnd, packagePath: string) {
    this.self = self;
    this.end = end;
    this.#packagePath = packagePath;
    end.onMessage = (message) => {
      if (!isClientMessage(message) || !("purpose" in message)) return;
      this.#sender?.receive(message);
      this.#receiver?.receive(message);
    };
    end.onData = (index, offset, bytes) => this.#receiver?.data(index, offset, bytes);
    end.onClosed = () => {
      this.#sender?.end(new Error("The connection closed"));
      this.#receiver?.end(new Error("The connection closed"));
    };
  }

  /** Waits for the first message of `type` about `jobId`, and removes it from `heard`. */
  async next<Type extends LinkMessage["type"]>(
    type: Type,
    jobId?: JobId,
  ): Promise<Extract<LinkMessage, { type: Type }>> {
    const isWanted = (message: LinkMessage): message is Extract<LinkMessage, { type: Type }> =>
      message.type === type &&
      (jobId === undefined || "job_id" in message && message.job_id === jobId);
    const found = await eventually(
      `${type} after ${this.end.types.join(", ")}`,
      () => this.end.heard.find(isWanted),
    );
    this.end.heard.splice(this.end.heard.indexOf(found), 1);
    return found;
  }

  async manifest(): Promise<Manifest> {
    return { files: [{ path: SPEC.package, ...await digestFile(this.#packagePath) }] };
  }

  /** Requests a lease. */
  async reserve(jobId: JobId, spec: JobSpec = SPEC): Promise<void> {
    const inputs = await this.manifest();
    this.end.say({ type: "job_reserve", request_id: REQUEST, job_id: jobId, spec, inputs });
  }

  /** Starts uploading the package. The sender's `done` gives the outcome. */
  async upload(jobId: JobId): Promise<FileSender> {
    const manifest = await this.manifest();
    this.#sender = new FileSender(this.end.link, {
      jobId,
      purpose: "inputs",
      manifest,
      pathOf: () => this.#packagePath,
    });
    return this.#sender;
  }

  /** Requests the job's start. */
  start(jobId: JobId): void {
    this.end.say({ type: "job_start", request_id: REQUEST, job_id: jobId });
  }

  /** Subscribes to the job's events after `after_sequence`. */
  follow(jobId: JobId, after_sequence: number): void {
    this.end.say({ type: "job_follow", request_id: REQUEST, job_id: jobId, after_sequence });
  }

  /** Cancels or stops the job. */
  endJob(type: "job_cancel" | "job_stop", jobId: JobId): void {
    this.end.say({ type, request_id: REQUEST, job_id: jobId });
  }

  /** Reserves, uploads and starts a job, and waits until it is accepted. */
  async run(jobId: JobId, spec: JobSpec = SPEC): Promise<void> {
    await this.reserve(jobId, spec);
    await this.next("job_lease", jobId);
    await (await this.upload(jobId)).done;
    this.start(jobId);
    await this.next("job_accepted", jobId);
  }

  /** Fetches the results into `folder`. */
  async fetch(jobId: JobId, folder: string, proof?: string): Promise<void> {
    this.end.say({ type: "job_fetch", job_id: jobId, proof });
    const { manifest } = await this.next("transfer_offer", jobId);
    this.#receiver = new FileReceiver(this.end.link, {
      jobId,
      purpose: "results",
      manifest,
      folder: join(folder, "files"),
      partsFolder: join(folder, "parts"),
    });
    await this.#receiver.done;
    await this.#receiver.closed;
  }
}

/** Optional settings of a lab's job service. */
export interface JobServiceLabOptions {
  /** A trainer to run instead of the script. */
  readonly executable?: string | undefined;
  /** The Python that the trainer is installed in. */
  readonly python?: string;
  /** The sandbox that the trainer runs in. */
  readonly sandbox?: Sandbox;
  readonly gpus?: readonly JobGpu[] | undefined;
  readonly serveMs?: number;
  readonly cpuSlotCount?: number;
  readonly findJob?: JobFinder;
  /** Observes every message between the clients and the worker. */
  readonly overhear?: (by: HelloSelf, message: LinkMessage) => void;
  readonly cacheBytesMax?: number;
  readonly inputsBytesMax?: number;
  /** Returns the fault from the trainer's latest self-test. */
  readonly runnerFault?: () => string | undefined;
}

/** A job service, with a record of its status updates and warnings. */
export class JobServiceLab {
  readonly folder: string;
  readonly statuses: string[] = [];
  /** The job in the latest status update. */
  currentJob: CurrentJob | null = null;
  readonly warnings: string[] = [];
  readonly #clients: LabClient[] = [];
  readonly #options: JobServiceLabOptions;
  /** Jobs that were left running across a restart. */
  readonly #leftJobs = new Set<JobId>();
  #service: JobService;

  private constructor(folder: string, options: JobServiceLabOptions) {
    this.folder = folder;
    this.#options = options;
    this.#service = this.#newService();
  }

  /** The current job service, which `nextLife` replaces. */
  get service(): JobService {
    return this.#service;
  }

  /** Starts a job service whose trainer is the shell script `script`, or `options.executable`. */
  static async open(
    folder: string,
    script: string,
    options: JobServiceLabOptions = {},
  ): Promise<JobServiceLab> {
    const trainer = join(folder, "sleap-nn");
    await Deno.writeTextFile(trainer, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    await Deno.writeTextFile(join(folder, "package"), "not really frames ".repeat(10_000));
    await Deno.mkdir(join(folder, "worker"));
    return new JobServiceLab(folder, { executable: trainer, ...options });
  }

  /** Restarts the worker without stopping its job. `meanwhile` runs while the worker is down. */
  async nextLife(meanwhile: () => Promise<void> = () => Promise.resolve()): Promise<void> {
    const jobs = join(this.folder, "worker", "jobs");
    for (const { name } of Deno.readDirSync(jobs)) if (isJobId(name)) this.#leftJobs.add(name);
    await this.#service.stop("leave_job");
    await meanwhile();
    this.#service = this.#newService();
    await this.#service.recover();
  }

  /** Kills the trainer of a job and its supervisor. */
  async kill(jobId: JobId): Promise<void> {
    const run = new RunFolder(join(this.jobFolder(jobId), "run"));
    const supervisor = (await run.supervisor())?.pid ?? 0;
    Deno.kill(supervisor, "SIGKILL");
    Deno.kill(-((await run.trainer())?.pid ?? 0), "SIGKILL");
    // The lock becomes free once the supervisor has exited.
    using _lock = await run.lock();
  }

  #newService(): JobService {
    const { executable = "", python, serveMs, cacheBytesMax, runnerFault } = this.#options;
    const program = { path: executable, ...(python && { python }) };
    const slots = standInSlots(([{ status, current_job: currentJob } = FREE_SLOT]) => {
      this.statuses.push(status);
      this.currentJob = currentJob;
    }, this.#options);
    return new JobService({
      folder: join(this.folder, "worker"),
      roomId: WORKER.roomId,
      findJob: this.#options.findJob,
      executables: { programs: { "sleap-nn": program }, self: selfCommand() },
      sandbox: this.#options.sandbox,
      runners: ["sleap-nn"],
      clock: systemClock,
      checkClock: () => Promise.resolve(undefined),
      serveMs,
      ...(cacheBytesMax === undefined ? {} : { cacheBytesMax }),
      inputsBytesMax: this.#options.inputsBytesMax,
      leftoverLookMs: 20,
      log: {
        write: (level, message) => {
          if (level === "warning") this.warnings.push(message);
        },
      },
    }, { slots, trainer: standInTrainer(runnerFault), books: NO_BOOKS });
  }

  jobFolder(jobId: JobId): string {
    return join(this.folder, "worker", "jobs", jobId);
  }

  /** Returns the types of the events in a job's log. */
  events(jobId: JobId): JobMessage["type"][] {
    const text = Deno.readTextFileSync(join(this.jobFolder(jobId), "events.jsonl"));
    return text.trimEnd().split("\n").map((line) => JSON.parse(line).type);
  }

  /** Connects a new client. */
  async client(self: HelloSelf = CLIENT): Promise<LabClient> {
    const { client, worker } = await linkedPeers(self);
    const service = this.#service;
    const id = self.peerId;
    const { overhear = () => {} } = this.#options;
    worker.onMessage = (message) => {
      overhear(self, message);
      if (isClientMessage(message)) service.onMessage(id, message);
    };
    worker.onData = (index, offset, bytes) => service.data(id, index, offset, bytes);
    worker.onClosed = () => service.leave(id, worker.link);
    service.onConnect(id, worker.link);
    const made = new LabClient(self, client, join(this.folder, "package"));
    const hear = client.onMessage;
    client.onMessage = (message) => {
      overhear(WORKER, message);
      hear(message);
    };
    this.#clients.push(made);
    return made;
  }

  /** Stops the service, waits for the supervisors to exit, and closes all links. */
  async close(): Promise<void> {
    await this.service.stop();
    for (const jobId of this.#leftJobs) await supervisorEnded(join(this.jobFolder(jobId), "run"));
    for (const { end } of this.#clients) end.link.close("The test is over");
  }
}
