/** Sets up a worker's trainer, GPUs, folder and sandbox, and runs the worker in this process. */

import { join } from "node:path";
import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { openMounts } from "../../files/mounts/configured_mounts.ts";
import type { MountTable } from "../../files/mounts/mount_table.ts";
import { guardAgainstBrokenConnections } from "../../os/broken_connection.ts";
import { systemClock } from "../../os/clock.ts";
import { keepNativeHeapTrimmed } from "../../os/native_heap.ts";
import { logPermissions } from "../../os/permissions.ts";
import { selfPlaces } from "../../os/self_command.ts";
import { enableWakeLock } from "../../os/wake_lock.ts";
import { LifetimeWatch } from "../../pool/slurm/lifetime_watch.ts";
import { smallAllocationWarning } from "../../pool/slurm/resource_request.ts";
import { USER_CANNOT_WORK } from "../../protocol/member/invite_role.ts";
import { discoverWorkers } from "../../remote/room/discovery.ts";
import { type Config, installationFolder, loadConfig } from "../../settings/config.ts";
import { loadIdentity, type PeerIdentity } from "../../settings/credentials.ts";
import { isSavedUser, type RoomAccess, roomAccessOf } from "../../settings/room_access.ts";
import { makeDeviceFiles } from "../../worker/gpu/device_files.ts";
import { cleanText, jsonText } from "../../text/terminal_text.ts";
import { holdManagedTrainers } from "../../worker/install/trainer_store.ts";
import type { ShutdownPolicy } from "../../worker/jobs/shutdown_policy.ts";
import { type AtExit, ShutdownWaits } from "../../worker/shutdown_waits.ts";
import type { Sandbox } from "../../worker/trainer/sandbox.ts";
import { untestedShortcutWarning } from "../../worker/trainer/trainer_limits.ts";
import { usableTrainers } from "../../worker/trainer/usable_trainers.ts";
import { runWorker } from "../../worker/worker.ts";
import type { WorkerReady, WorkerSettings } from "../../worker/worker_options.ts";
import type { OfferedSlot } from "../../worker/worker_slots.ts";
import { printError } from "../command/command.ts";
import { openLog } from "../option/log_option.ts";
import { roomLayer } from "../option/room_option.ts";
import { rtcLayer } from "../option/rtc_option.ts";
import { consentQuestion, needsSandbox } from "../option/sandbox_consent.ts";
import { openSandbox, secretFiles } from "../option/sandbox_option.ts";
import { offerTrainer } from "../option/trainer_offer.ts";
import { workerLayer } from "../option/worker_layer.ts";
import { type GpuSetup, gpuSetup } from "../setup/gpu_setup.ts";
import { mountsInSandbox, refuseMps } from "../setup/sandbox_limits.ts";
import { claimPlace } from "../setup/worker_place.ts";
import { type RunnerSetup, runnerSetup } from "../setup/worker_setup.ts";
import { EXIT, exitCodeOf } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { type ServedFlags, shutdownPolicyOf, type WorkerFlags } from "./worker_option.ts";
import { trainersOf } from "../../sleap/runner/trainer_choice.ts";

/** Runs a worker in the room that the flags or settings name. */
export async function serveConfiguredRoom(
  flags: WorkerFlags & { readonly legacy: boolean },
  io: Io,
): Promise<number> {
  const layer = { ...await roomLayer(flags, io), ...rtcLayer(flags.rtc), ...workerLayer(flags) };
  const config = await loadConfig(layer, io.env, io.err);
  if (flags.legacy) {
    const { serveLegacyRoom } = await import("../legacy/worker_command.ts");
    return await serveLegacyRoom(flags, config, io, (open) => serveRoom(flags, config, io, open));
  }
  const room = roomAccessOf(config);
  if (isSavedUser(config)) throw new Failure("room_refused", USER_CANNOT_WORK);
  return await serveRoom(flags, config, io, () => Promise.resolve({ room }), room);
}

/** Returns the worker's room. Its `info` is added to the JSON ready line. */
type RoomOpener = (
  log: Log,
  worker: { readonly peerId: PeerId; readonly takesOnlyOwnJobs: boolean },
  atExit: AtExit,
) => Promise<{ readonly room: RoomAccess; readonly info?: object; onReady?(): void }>;

interface WorkerCommand {
  readonly flags: ServedFlags;
  readonly config: Config;
  readonly io: Io;
}

/** What the worker has found on this computer. */
interface Machine extends RunnerSetup {
  readonly home: string;
  readonly identity: PeerIdentity;
  readonly leaving: ShutdownPolicy;
  readonly mounts: MountTable;
  readonly slots: readonly OfferedSlot[];
  readonly log: Log;
}

/** A machine on which the worker has its name, its folder and the isolation of its jobs. */
interface ClaimedMachine extends Machine {
  readonly name: string;
  readonly folder: string;
  readonly sandbox: Sandbox | undefined;
  readonly takesOnlyOwnJobs: boolean;
}

/** A claimed machine whose worker can be stopped. */
interface ServingMachine extends ClaimedMachine {
  readonly gpus: GpuSetup;
  readonly signal: AbortSignal;
  readonly waits: ShutdownWaits;
}

/**
 * Runs a worker until it is stopped.
 *
 * @param openRoom Called once the worker's setup is known to be valid.
 * @param existingRoom The same room, if it can be asked for its workers before that.
 */
export async function serveRoom(
  flags: ServedFlags,
  config: Config,
  io: Io,
  openRoom: RoomOpener,
  existingRoom?: RoomAccess,
): Promise<number> {
  const command = { flags, config, io };
  const home = installationFolder(io.env);
  const identity = await loadIdentity(home);
  const leaving = shutdownPolicyOf(flags);
  await offerTrainer(flags, config, io);
  const { runners, executables } = await runnerSetup(flags.runners, config, io.env);
  using _trainers = await holdManagedTrainers(executables, io.env);
  const mounts = await openMounts(config);
  const installation = { home, identity, leaving, runners, executables, mounts };

  using log = await openLog(flags, io, "info");
  using _guard = guardAgainstBrokenConnections(log);
  using _trimming = keepNativeHeapTrimmed();
  await prepareProcess(log, io);
  const locks = join(home, "gpus");
  await using gpus = await gpuSetup(flags.gpus, config, { env: io.env, locks, log });
  const machine = { ...installation, slots: gpus.slots, log };
  const claimed = await claimMachine(command, machine, existingRoom);
  const signal = io.interruption();
  const waits = new ShutdownWaits(systemClock, log);
  await waits.guard(serve(command, { ...claimed, gpus, signal, waits }, openRoom), signal);
  return EXIT.ok;
}

async function prepareProcess(log: Log, io: Io): Promise<void> {
  await logPermissions(log);
  await enableWakeLock(log);
  const smallAllocation = smallAllocationWarning(io.env);
  if (smallAllocation !== undefined) log.write("warning", smallAllocation);
}

/** Chooses the worker's name and folder, and opens the sandbox that hides them from jobs. */
async function claimMachine(
  { flags, config, io }: WorkerCommand,
  known: Machine,
  room: RoomAccess | undefined,
): Promise<ClaimedMachine> {
  const { home, identity, executables, slots, log } = known;
  const listWorkers = room && (async () => {
    const options = { identity, log, signal: io.interruption() };
    return (await discoverWorkers(room, {}, options)).list.workers;
  });
  const request = { gpus: flags.gpus, config, home, identity, listWorkers };
  const { name, folder } = await claimPlace(request, log);
  await io.reportServiceWorker?.({ name, folder });
  const isUnqueried = slots.some(({ device, memoryMb }) => !device && memoryMb > 0);
  if (isUnqueried && needsSandbox(flags.runners, config)) await makeDeviceFiles({ env: io.env });
  const question = consentQuestion(io, flags.json);
  const context = { env: io.env, log, runners: flags.runners, question };
  const isolation = await openSandbox(config, context, {
    self: selfPlaces(io.env),
    commands: executables.commands,
    gpus: slots.flatMap(({ device }) => device?.gpu ?? []),
    secrets: { folders: [home, folder], files: secretFiles(flags, io.env) },
  });
  const { sandbox } = isolation;
  if (sandbox !== undefined) refuseMps(slots, io.env);
  const mounts = sandbox ? await mountsInSandbox(known.mounts, sandbox, log) : known.mounts;
  return { ...known, name, folder, ...isolation, mounts };
}

/** Everything here may wait for a disk, a driver or the network, so it runs under the shutdown's guard. */
async function serve(
  { flags, config, io }: WorkerCommand,
  { gpus, ...machine }: ServingMachine,
  openRoom: RoomOpener,
): Promise<void> {
  const { identity, name, takesOnlyOwnJobs, log, signal, waits } = machine;
  await using services = new AsyncDisposableStack();
  const atExit: AtExit = (subject, stop, limitMs) =>
    services.defer(() => waits.step(subject, stop(), limitMs));
  const search = { env: io.env, log, signal, spareFolder: machine.home };
  const executables = await usableTrainers(machine.executables, search);
  if (executables === undefined) return;
  for (const warning of trainersOf(executables).map(untestedShortcutWarning)) {
    if (warning !== undefined) log.write("warning", warning);
  }
  const hidesGpus = flags.gpus.length === 0 && config.get("worker.gpu_memory_mb")?.value === 0;
  const worker = { peerId: identity.peerIdOf(name), takesOnlyOwnJobs };
  const { room, info, onReady } = await openRoom(log, worker, atExit);
  // A hung driver must not keep the process alive. Disposing of the GPUs again does nothing.
  atExit("the GPU driver to close", () => gpus[Symbol.asyncDispose]());
  await runWorker({
    ...machine,
    ...settingsOf(flags, config),
    room,
    tags: config.get("worker.tags")?.value ?? [],
    executables: { ...executables, hidesGpus },
    manager: new LifetimeWatch({ ...flags, clock: systemClock, log }),
    secondInterrupt: io.secondInterrupt(),
    ready: (ready) => {
      onReady?.();
      io.reportService?.({ phase: { type: "ready" } });
      printReady({ ...ready, ...info }, name, flags.json, io);
    },
    abandon: ({ kind, message }) => {
      printError(cleanText(message), io);
      return Deno.exit(exitCodeOf(kind));
    },
  });
}

function settingsOf(flags: ServedFlags, config: Config): WorkerSettings {
  return {
    rtc: config.get("rtc")?.value ?? "auto",
    keepDays: config.get("worker.keep_results_days")?.value,
    // A pool posts the webhook for its workers, which read the same settings.
    webhook: flags.startedBy === undefined ? config.get("worker.webhook")?.value : undefined,
    isInPool: flags.startedBy !== undefined,
    isTrainerTried: !flags.untried,
    keepsStandbys: !flags.noStandby && config.get("worker.standby")?.value !== false,
    usesShortcuts: config.get("worker.shortcuts")?.value !== false,
    maps: config.get("maps")?.value ?? [],
    iceServers: config.get("ice_servers")?.value ?? [],
    ...flags.cacheMax !== undefined && { cacheBytesMax: flags.cacheMax },
    inputsBytesMax: flags.inputsMax,
    directPort: flags.noDirect ? undefined : flags.directPort,
  };
}

function printReady(info: WorkerReady, name: string, isJson: boolean, io: Io): void {
  if (isJson) return io.out(jsonText({ event: "ready", ...info }));
  const room = cleanText(info.room_name ?? info.room_id);
  io.out(`Worker ${cleanText(name)} ready in room ${room} (${info.rtc})`);
}
