/**
 * Runs a worker: joins the room, takes part in the mesh and runs jobs until it is asked to stop.
 */

import { join } from "node:path";
import type { PeerId, RoomId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import { MINUTE_MS } from "../base/time.ts";
import { recordClock } from "../files/jobs/clock_file.ts";
import { DiskProbe } from "../files/mounts/disk_probe.ts";
import type { BackendName, IceServer } from "../net/link/lifecycle/link.ts";
import { selectBackend, selectMeshBackend } from "../net/link/webrtc/backend.ts";
import { guardAgainstStrayFailures } from "../net/link/webrtc/guard.ts";
import { DirectPort } from "../net/paths/direct_port.ts";
import { loadAutomerge } from "../net/room/automerge_module.ts";
import { KnownRoomCache } from "../net/room/known_room_cache.ts";
import { sendToPeer } from "../net/room/link_sending.ts";
import { MeshPeer } from "../net/room/mesh_peer.ts";
import { clockDoubt } from "../net/room/server_clock.ts";
import { systemClock } from "../os/clock.ts";
import { isOnShare } from "../os/disk/shared_disk.ts";
import { keepRenewing } from "../os/folder_claim.ts";
import { watchInstallation } from "../os/installation.ts";
import { delay } from "../os/pause.ts";
import { PLATFORM } from "../os/platform/platform.ts";
import { loadKeyBlanking } from "../files/transfer/sent_content.ts";
import { preloadRuntime } from "../os/preloading.ts";
import { selfCommand, selfFiles } from "../os/self_command.ts";
import type { JobSpec } from "../protocol/job/job_spec.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import type { SlotWork } from "../protocol/worker/worker.ts";
import type { RtcChoice } from "../settings/config.ts";
import type { PeerIdentity } from "../settings/credentials.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import type { Runner } from "../sleap/runner/runner.ts";
import { SHORTCUTS } from "../sleap/runner/shortcut.ts";
import { trainersOf, withTrainer } from "../sleap/runner/trainer_choice.ts";
import { dropScratch, isAllocationFolder } from "./allocation_folder.ts";
import { EntryPublisher } from "./entry_publisher.ts";
import { FailoverService } from "./failover_service.ts";
import { reviewRun } from "./failure_review.ts";
import { FolderGuard, type FolderGuardOptions } from "./folder_guard.ts";
import { JobService } from "./jobs/job_service.ts";
import { ProgressReports } from "./jobs/progress_reports.ts";
import { shutdownMessage, shutdownNotice, type ShutdownPolicy } from "./jobs/shutdown_policy.ts";
import { MaintenanceNote } from "./maintenance_note.ts";
import { Management } from "./management.ts";
import { WorkerAccounting } from "./record/worker_accounting.ts";
import { type ShutdownWaits, STEP_MS } from "./shutdown_waits.ts";
import { KILL_AFTER_MS } from "./trainer/stop_timing.ts";
import { SUPERVISOR_PROGRAM } from "./trainer/supervisor_process.ts";
import { TrainerChanges } from "./trainer/trainer_changes.ts";
import { tryTrainer } from "./trainer/trainer_trial.ts";
import { TrainerWatch } from "./trainer/trainer_watch.ts";
import { testWithSpace } from "./trial_space.ts";
import { WorkerDeparture } from "./worker_departure.ts";
import { describeWorker, type WorkerDynamicInfo, type WorkerInfo } from "./worker_description.ts";
import { adoptOldFolder, holdWorkerFolder } from "./worker_folder.ts";
import { WorkerSlots } from "./worker_slots.ts";

/** Only a pool's manager has work left at the end, and each Slurm command may take a minute. */
const MANAGER_END_MS = 2 * MINUTE_MS;

/** A worker's startup settings. */
export interface WorkerOptions extends WorkerInfo {
  readonly identity: PeerIdentity;
  readonly rtc: RtcChoice;
  /** The lab's webhook, if this worker posts to it. */
  readonly webhook?: string | undefined;
  /** Holds its persistent data. Only one worker may use it at a time. */
  readonly folder: string;
  /** Whether it manages a pool, or a pool has started it. A pool needs its folders on a share. */
  readonly isInPool: boolean;
  /** The installation's folder, for the room's ledger and the worker's timeline. */
  readonly home: string;
  /** Whether the trainer must pass a self-test before the worker accepts jobs. */
  readonly isTrainerTried: boolean;
  /** Whether idle slots keep a Python with the trainer imported. */
  readonly keepsStandbys: boolean;
  /** If false, jobs use none of the shortcuts. */
  readonly usesShortcuts: boolean;
  /** Maps path prefixes in labels to paths on this worker. */
  readonly maps: readonly PathMap[];
  readonly iceServers: readonly IceServer[];
  /** TCP port for direct connections: 0 for any free port, undefined for none. */
  readonly directPort: number | undefined;
  /** Called once, when the worker has joined its room and knows whether its trainer works. */
  readonly ready: (info: WorkerReady) => void;
  readonly log: Log;
  /** Size of the input cache. Default: 20 GB. */
  readonly cacheBytesMax?: number;
  /** Maximum upload size per job. By default, only the disk limits it. */
  readonly inputsBytesMax?: number | undefined;
  /** What happens to running jobs at shutdown. */
  readonly leaving: ShutdownPolicy;
  /**
   * Starts a graceful shutdown: new jobs are refused, running ones are handled per `leaving`, and
   * what it keeps is handed over.
   */
  readonly signal: AbortSignal;
  /** Forces the shutdown: running jobs are ended at once, and their clients are told. */
  readonly secondInterrupt: AbortSignal;
  /** Limits and logs the waits of the shutdown. The caller runs the worker under its `guard`. */
  readonly waits: ShutdownWaits;
  /** Exits the process if its folder is replaced. Without it, the folder is not watched. */
  readonly abandon?: FolderGuardOptions["abandon"];
}

/** A worker that has joined its room. */
export interface WorkerReady {
  readonly peer_id: PeerId;
  readonly room_id: RoomId;
  /** Absent if the room has no name. */
  readonly room_name?: string;
  readonly rtc: BackendName;
}

/**
 * Runs a worker until `signal` is aborted.
 *
 * @throws {Failure} If the server refuses it, or another worker is using its folder.
 */
export async function runWorker(options: WorkerOptions): Promise<void> {
  const { room, identity, signal, waits } = options;
  const upgradeNotice = await watchInstallation(selfFiles());
  using folder = await holdWorkerFolder(options.folder, systemClock.wallMs(), {
    log: options.log,
    delay: (ms) => delay(ms, signal),
  });
  using renewals = keepRenewing(() => folder.claim.renew(), options.log);
  const clockRecord = await recordClock(folder.path, systemClock.wallMs(), options.log);
  await using books = await WorkerAccounting.open(options, clockRecord);
  const { log } = books;
  if (folder.isLockLocal) {
    log.write(
      "warning",
      `The file system of ${folder.path} has no locks. If jobs cannot open HDF5 files, set ` +
        "HDF5_USE_FILE_LOCKING=FALSE.",
    );
  }
  await using _knownRoom = await KnownRoomCache.open(options.home, room.roomId, log);
  await loadAutomerge();
  await loadKeyBlanking();
  using _guard = guardAgainstStrayFailures(log);
  const backend = await selectBackend(options.rtc, log);
  const meshBackend = await selectMeshBackend(options.rtc, backend, log);
  if (!await isOnShare(folder.path)) await preloadRuntime(log);
  else if (!options.isInPool) {
    log.write(
      "warning",
      `The worker's folder ${folder.path} seems to be on a network share. While that ` +
        "share hangs, the worker stops responding, and its jobs may restart elsewhere. To avoid " +
        "this, give --folder a folder on a local disk.",
      { event: "folder_on_share" },
    );
  }
  const peerId = identity.peerIdOf(options.name);
  await adoptOldFolder(folder.path, peerId, log);
  const over = Promise.withResolvers<void>();
  // There is nothing to publish to until the mesh peer exists.
  let publishWork = (_work: readonly SlotWork[]) => {};
  let describe = () => {};
  await using slots: WorkerSlots = new WorkerSlots(options.slots, {
    clock: systemClock,
    log,
    changed: () => describe(),
    tested: (slot) => trainerWatch?.propertiesOf(slot) ?? {},
  });
  const executables = {
    ...options.executables,
    hasUnlistedGpu: options.slots.some(({ device, memoryMb = 0 }) => !device && memoryMb > 0),
    lacksNccl: !PLATFORM.hasNccl,
    cores: slots.coresPerSlot,
    self: selfCommand(),
    stageRunner: selfCommand(SUPERVISOR_PROGRAM),
  };
  const shortcutsOff = (positions: readonly number[], version: string | undefined) =>
    options.usesShortcuts ? trainerWatch?.failedShortcuts(positions, version) ?? [] : SHORTCUTS;
  const selfTest = trialOf(options.runners);
  const versions = trainersOf(executables).map(({ version }) => version);
  await using trainerWatch: TrainerWatch | undefined = selfTest && new TrainerWatch({
    slots: options.slots.map(({ device }) =>
      options.slots.length > 1 ? `GPU ${device?.gpu.index}` : undefined
    ),
    attempt: async (slot, ended, version) => {
      const { device, memoryMb = 0 } = options.slots[slot] ?? {};
      const trial = {
        ...selfTest,
        folder: join(options.folder, "self-test", String(slot)),
        workerFolder: options.folder,
        executables: {
          ...withTrainer(executables, version),
          gpuUuids: device ? [device.gpu.uuid] : [],
          shortcutsOff: shortcutsOff([slot], version),
        },
        sandbox: options.sandbox,
        bytecodeFolder: join(options.folder, "bytecode", versions.length > 1 ? version ?? "" : ""),
        hasGpu: memoryMb > 0,
        ended,
      };
      const holder = await jobService.keptModels.unload(slot);
      if (holder !== undefined) return { state: "fails", reason: holder };
      return await testWithSpace(jobService.cleaner, () => tryTrainer(trial));
    },
    isBusy: (slot) => slots.isBusy(slot),
    isUnused: (slot) =>
      slots.work?.[slot]?.status === "available" && !jobService.keptModels.isOn(slot),
    runner: selfTest.runner.name,
    versions,
    clock: systemClock,
    log,
    changed: (slot, isTesting) => {
      const notice =
        `The worker is testing ${selfTest.runner.name} and will accept jobs afterwards`;
      describe();
      jobService.maintain(isTesting ? notice : undefined, "trial", [slot]);
    },
  });
  const watchOf = (runner: string) => runner === selfTest?.runner.name ? trainerWatch : undefined;
  const left = new AbortController();
  const trainerChanges = new TrainerChanges({
    executables,
    folder: options.folder,
    log,
    changed: () => describe(),
    ended: left.signal,
  });
  const management = new Management(options.manager, over);
  const { abandon } = options;
  const folderGuard = abandon && new FolderGuard({ folder, abandon, pids: () => jobService.pids });
  const jobService: JobService = new JobService({
    folder: options.folder,
    roomId: room.roomId,
    sandbox: options.sandbox,
    ...(options.cacheBytesMax === undefined ? {} : { cacheBytesMax: options.cacheBytesMax }),
    inputsBytesMax: options.inputsBytesMax,
    keepDays: options.keepDays,
    executables,
    runners: options.runners,
    mounts: options.mounts,
    maps: options.maps,
    findJob: options.manager?.findJob,
    clock: systemClock,
    checkClock: (nowMs) => clockDoubt(room, nowMs),
    log,
    gpus: slots.gpus,
    cpuSlotCount: slots.cpuSlotCount,
    runnerFault: (runner, version) => watchOf(runner)?.fault ?? watchOf(runner)?.faultOf(version),
    trainerChanges,
    shortcutsOff,
    review: async (run) => {
      await folderGuard?.check();
      const watch = watchOf(run.spec.runner);
      return await reviewRun(run, { self: peerId, mounts: options.mounts, watch });
    },
    diskFailed: (jobId) => trainerWatch?.failed(slots.positionsOf(jobId), true),
    observe: (effect) => {
      books.observe(effect);
      failover.observe(effect);
    },
    delivered: (runId) => failover.delivered(runId),
    undelivered: (runId) => failover.keeper.resultUpdates.verify(runId),
    keeper: () => failover.keeper,
    storedInputs: () => failover.keeper.storedInputs,
    queueRefusal: (client, { job_id, spec }, slot) =>
      books.refusalOf(client, spec) ?? peer.refusalOf(client, job_id, slot),
    status: (work) => {
      // Repeated tests must not keep an idle worker from exiting.
      const isOnlyTest = slots.jobIds.length === 0 && trainerWatch?.isCatchingUp;
      slots.work = work;
      publishWork(work);
      if (!isOnlyTest) management.noteActivity();
    },
    cpuJobs: (jobs) => {
      slots.cpuJobs = jobs;
      describe();
      management.noteActivity();
    },
    expect: (freeAt) => slots.expect(freeAt),
  });
  const { mounts } = options;
  const progress = new ProgressReports(join(options.folder, "jobs"), log);
  const disks = new DiskProbe({
    folder: options.folder,
    mounts,
    evictableBytes: () => jobService.spareableBytes(),
    isOverQuota: () => jobService.cleaner.isOverQuota(),
    keepableBytes: () => failover.keeper.intake.keepableBytes(),
  });
  const host = { ...options, self: peerId, backend, log, cache: jobService.cache };
  const failover: FailoverService = await FailoverService.open({
    ...host,
    findJob: options.manager?.findJob,
    seatFolders: options.manager?.seatFolders,
    jobService,
    changed: () => describe(),
  });
  const departure = new WorkerDeparture({
    failover,
    jobService,
    folder: options.folder,
    log,
    waits,
    signal,
    jobIds: () => slots.jobIds,
  });
  const shutDown = (notice: string, policy: ShutdownPolicy) => {
    departure.shutDown(notice, policy, left.signal).then(over.resolve, over.reject);
  };
  // Recover before joining the room, so that no recovered job's slot is leased to another.
  await jobService.recover();
  jobService.maintain(options.manager?.refusal, "pool");
  await slots.watch(
    () => [Deno.pid, ...jobService.pids],
    (slot) => jobService.keptModels.isOn(slot),
    (gpu, outage) => jobService.onGpuOutage(gpu, outage),
  );
  // A recovered job needs its GPU to itself, so only idle slots are tested.
  const known = options.isTrainerTried ? trainerWatch?.testIdle() : undefined;
  let hold: WorkerDynamicInfo["hold"];
  let needsRestart = false;
  const dynamicInfo = (): WorkerDynamicInfo => ({
    hold,
    needsRestart: needsRestart || trainerChanges.versions.length > 0,
    tasks: failover.properties,
    cpuJobs: slots.cpuJobs,
    gpus: slots.properties,
    trainer: trainerWatch?.properties ?? {},
    brokenTrainers: [
      ...versions.filter((version) => trainerWatch?.faultOf(version) !== undefined),
      ...trainerChanges.versions,
    ],
  });
  using port = options.directPort === undefined ? undefined : await DirectPort.open({
    port: options.directPort,
    folder: folder.path,
    clock: systemClock,
    log,
  });
  const peer: MeshPeer = new MeshPeer(backend, {
    room,
    identity,
    peerId,
    incarnation: folder.incarnation,
    metadata: describeWorker(options, backend.name, dynamicInfo()),
    gpus: slots.properties,
    iceServers: options.iceServers,
    meshBackend,
    port,
    log,
    doing: slots.work,
    handlers: {
      records: books,
      tasks: failover,
      stepped: () => failover.keeper.stepped(),
      registered: (roomName, workersMax) => {
        const drain = (notice: string, drainMs: number) =>
          shutDown(notice, { job: "ends", drainMs });
        management.begin({ peer, workersMax, describe, drain });
        const named = roomName === undefined ? {} : { room_name: roomName };
        const info = { peer_id: peerId, room_id: room.roomId, ...named, rtc: backend.name };
        Promise.resolve(known).then(() => options.ready(info));
      },
      // A running job and its client need no server, so let them finish first.
      failed: (failure) => departure.drain(REFUSED_NOTICE).then(() => over.reject(failure)),
      clientCame: (client, link) => jobService.onConnect(client, link),
      clientSaid: (client, message, link) => {
        if (failover.admits(client, link, message)) jobService.onMessage(client, message);
      },
      copyAsked: (client, link, request) => failover.onCopyRequest(client, link, request),
      clientSent: (client, index, offset, bytes) => {
        if (!failover.keeper.intake.data(client, index, offset, bytes)) {
          jobService.data(client, index, offset, bytes);
        }
      },
      clientLeft: (client, link) => jobService.leave(client, link),
      progress: (link, query) => progress.answer(query).then((report) => sendToPeer(link, report)),
      disksAsked: (link) => {
        disks.report().then((report) => sendToPeer(link, report), (error: unknown) => {
          log.write("warning", "Cannot check the disks", { error: String(error) });
        });
      },
      removed: (isRevoked) => {
        jobService.cancelRevoked(isRevoked);
        failover.keeper.cancelRevoked(isRevoked);
        books.endRemovedHold();
      },
    },
  });
  const publisher = new EntryPublisher(() =>
    peer.describe(
      describeWorker(options, backend.name, dynamicInfo()),
      slots.properties,
      slots.work,
    )
  );
  describe = () => publisher.changed();
  publishWork = (work) => publisher.workChanged(work);
  books.enter(peer, (held) => {
    hold = held;
    describe();
  });
  failover.watch(peer);
  let isInMaintenance = false;
  if (options.keepsStandbys) {
    jobService.keepStandbys(() => !isInMaintenance && !signal.aborted && !trainerWatch?.isInDoubt);
  }
  const watching = new MaintenanceNote(options.folder).watch(left.signal, (reason, hasNote) => {
    log.write("info", reason ?? "The worker is accepting jobs again", { event: "maintenance" });
    isInMaintenance = reason !== undefined;
    needsRestart = isInMaintenance && !hasNote;
    describe();
    jobService.maintain(reason);
    departure.setDrained(hasNote);
  }, async () => await upgradeNotice() ?? trainerChanges.notice);
  // Nothing waits for their end, because they may be reading from a share that hangs.
  trainerChanges.watch();
  folderGuard?.watch(left.signal);
  const reporting = departure.report(left.signal);
  const { leaving, secondInterrupt } = options;
  const stop = () => {
    log.write("info", shutdownMessage(leaving, slots.jobIds));
    shutDown(shutdownNotice(leaving), leaving);
  };
  signal.addEventListener("abort", stop, { once: true });
  if (signal.aborted) stop();
  const force = () => {
    log.write("info", "The worker was asked again, and is exiting now", { event: "stop_forced" });
    over.resolve();
  };
  secondInterrupt.addEventListener("abort", force, { once: true });
  if (secondInterrupt.aborted) force();
  try {
    await over.promise;
  } finally {
    signal.removeEventListener("abort", stop);
    left.abort();
    const reported = Promise.all([watching, reporting]).then(() => departure.end());
    await waits.step("the list of what only this worker has", reported);
    // Stop the jobs before leaving, so that their clients get the verdicts.
    const stays = leaving.job === "stays" && !secondInterrupt.aborted;
    const jobsLimitMs = STEP_MS + (slots.jobIds.length > 0 ? KILL_AFTER_MS : 0);
    const jobsStopped = jobService.stop(stays ? "leave_job" : "end_job");
    await waits.step("its trainers and transfers to end", jobsStopped, jobsLimitMs);
    await waits.step("its stored jobs to be saved", failover.stop());
    publisher.close();
    await waits.step("its connections to close", peer.leave());
    await waits.step("Slurm to cancel the pending workers", management.end(), MANAGER_END_MS);
    if (isAllocationFolder(folder.path) && !stays) {
      await waits.step("its cache to be removed", dropScratch(folder.path, log));
    }
    renewals[Symbol.dispose]();
    if (!stays) await waits.step("its folder to be released", folder.claim.release(log));
  }
}

/** Returns the first runner that has a self-test, with the test's job. */
function trialOf(runners: readonly string[]): { runner: Runner; spec: JobSpec } | undefined {
  for (const name of runners) {
    const runner = runnerCalled(name);
    if (runner?.trial !== undefined) return { runner, spec: runner.trial };
  }
  return undefined;
}

/** The notice for a job's followers when the server refuses its worker. */
const REFUSED_NOTICE =
  "The worker has lost access to the room and will stop after this job finishes";
