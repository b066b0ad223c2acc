/** The `worker` command: shares this computer's GPUs with a room until it is stopped. */

import { join } from "node:path";
import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional, withDefault } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { Failure } from "../base/failure.ts";
import type { PeerId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import { SECOND_MS } from "../base/time.ts";
import { UsageError } from "../base/usage_error.ts";
import { openMounts } from "../files/mounts/configured_mounts.ts";
import { guardAgainstBrokenConnections } from "../os/broken_connection.ts";
import { systemClock } from "../os/clock.ts";
import { USER_CANNOT_WORK } from "../protocol/member/invite_role.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import type { Config, RoomAccess } from "../settings/config.ts";
import type { ShutdownPolicy } from "../worker/jobs/shutdown_policy.ts";
import type { AtExit } from "../worker/shutdown_waits.ts";
import { defineCommand, printError } from "./command/command.ts";
import { legacyOption } from "./legacy/option.ts";
import { secondsValue } from "./option/duration_value.ts";
import { lifetimeOptions } from "./option/lifetime_option.ts";
import { logOptions, openLog } from "./option/log_option.ts";
import { mapOption, mountOption } from "./option/mount_option.ts";
import { keepDaysOption } from "./option/retention_option.ts";
import { type RoomFlags, roomLayer, roomOptions } from "./option/room_option.ts";
import { rtcLayer, rtcOption } from "./option/rtc_option.ts";
import { runnerChoice } from "./option/runner_option.ts";
import { openSandbox, sandboxOption, secretFiles } from "./option/sandbox_option.ts";
import { installTrainerOption, offerTrainer } from "./option/trainer_offer.ts";
import { diskSizeValue, gpuMemoryValue } from "./option/typed_value.ts";
import { workerLayer } from "./option/worker_layer.ts";
import { runnerSetup } from "./setup/worker_setup.ts";
import { EXIT, exitCodeOf } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { toggle } from "./terminal/toggle.ts";

/** The options that `worker` and `up` share. */
export const workerOptions = object("Worker", {
  name: optional(option("--name", string({ metavar: "NAME" }), {
    description: message`Worker name (default: this computer's name, plus -gpuN with --gpu N)`,
  })),
  folder: optional(option("--folder", path({ metavar: "FOLDER", type: "directory" }), {
    description:
      message`Folder for the worker's state and jobs (default: a folder in ~/.local/share/sleap-rtc/workers)`,
  })),
  gpus: multiple(option("--gpu", integer({ min: 0, max: 63, metavar: "N" }), {
    description: message`GPU to share, numbered as in nvidia-smi; may be repeated (default: all)`,
  })),
  gpuMemory: optional(option("--gpu-memory", gpuMemoryValue, {
    description: message`GPU memory to report instead of detecting it (0 for no GPU)`,
  })),
  gpuModel: optional(option("--gpu-model", string({ metavar: "MODEL" }), {
    description: message`GPU model to report (default: detected)`,
  })),
  tags: multiple(option("--tag", string({ metavar: "TAG" }), {
    description: message`A tag that people can search for; may be repeated`,
  })),
  runners: multiple(option("--runner", runnerChoice, {
    description:
      message`Runner that jobs may use; may be repeated (default: sleap-nn; use demo for testing)`,
  })),
  sleapNn: optional(option("--sleap-nn", path({ metavar: "PATH", type: "file" }), {
    description:
      message`Absolute path to sleap-nn (default: search PATH and uv, pipx and conda environments)`,
  })),
  installTrainer: installTrainerOption,
  untried: toggle("--untried", message`Skip the short training self-test at startup`),
  noStandby: toggle(
    "--no-standby",
    message`Do not keep sleap-nn loaded while idle; predictions then start slower`,
  ),
  sandbox: sandboxOption,
  mounts: mountOption,
  maps: mapOption,
  cacheMax: optional(option("--cache-max", diskSizeValue(), {
    description:
      message`Size of the cache that avoids repeated uploads (default: 20GB; 0 turns it off)`,
  })),
  keepDays: keepDaysOption,
  inputsMax: optional(option("--inputs-max", diskSizeValue({ allowsZero: false }), {
    description: message`Maximum upload size per job (default: limited by free disk space)`,
  })),
  drainTimeout: optional(
    option("--drain-timeout", secondsValue(0, 604_800), {
      description:
        message`How long to wait for running jobs after SIGTERM or Ctrl-C (default: until they finish; a second signal stops them)`,
    }),
  ),
  leaveJobs: toggle(
    "--leave-jobs",
    message`On SIGTERM or Ctrl-C, exit and leave jobs running; the worker reattaches to them when it restarts`,
  ),
  rtc: rtcOption,
  directPort: withDefault(
    option("--direct-port", integer({ min: 0, max: 65_535, metavar: "PORT" }), {
      description:
        message`TCP port for direct connections, which are the fastest (0 picks a free port)`,
    }),
    0,
  ),
  noDirect: toggle("--no-direct", message`Do not open a port for direct TCP connections`),
  json: toggle("--json", message`Print a JSON object when ready`),
});

/** The options of `worker`. */
export const workerParser = merge(workerOptions, lifetimeOptions, roomOptions, logOptions);

export const workerCommand = defineCommand({
  examples: [
    "sleap-rtc worker",
    "sleap-rtc worker --invite-file lab.invite --name gpu-box --tag a5000",
    "sleap-rtc worker --runner demo --gpu-memory 8000 --json",
    "sleap-rtc worker --gpu 0 --gpu 2 --drain-timeout 3600",
    "sleap-rtc worker --leave-jobs",
    "sleap-rtc worker --mount lab=/mnt/lab --map /home/ann/videos=lab:videos",
  ],
  exits: ["serverUnreachable", "refused", "protocol", "roomFull"],
  parser: merge(workerParser, legacyOption("worker")),
  isLongRunning: () => true,
  async run(flags, io) {
    const { loadConfig, roomAccessOf } = await import("../settings/config.ts");
    const { isSavedUser } = await import("../settings/room_access.ts");
    const layer = { ...await roomLayer(flags, io), ...rtcLayer(flags.rtc), ...workerLayer(flags) };
    const config = await loadConfig(layer, io.env, io.err);
    if (flags.legacy) {
      const { serveLegacyRoom } = await import("./legacy/worker_command.ts");
      return await serveLegacyRoom(
        flags,
        { config, io },
        (open) => serveRoom(flags, config, io, open),
      );
    }
    const room = roomAccessOf(config);
    if (isSavedUser(config)) throw new Failure("room_refused", USER_CANNOT_WORK);
    return await serveRoom(flags, config, io, () => Promise.resolve({ room }), room);
  },
});

/**
 * Runs a worker until it is stopped.
 *
 * @param openRoom Called once the worker's setup is known to be valid. Its `facts` are added to
 * the JSON ready line.
 * @param existingRoom The same room, if it can be asked for its workers before that.
 */
export async function serveRoom(
  flags: Omit<InferValue<typeof workerParser>, keyof RoomFlags> & Partial<RoomFlags>,
  config: Config,
  io: Io,
  openRoom: (
    log: Log,
    worker: PeerId,
    atExit: AtExit,
  ) => Promise<{ readonly room: RoomAccess; readonly info?: object; onReady?(): void }>,
  existingRoom?: RoomAccess,
): Promise<number> {
  const { installationFolder } = await import("../settings/config.ts");
  const { loadIdentity } = await import("../settings/credentials.ts");
  const home = installationFolder(io.env);
  const identity = await loadIdentity(home);
  const leaving = shutdownPolicyOf(flags);
  await offerTrainer(flags, config, io);
  const setup = await runnerSetup(flags.runners, config, io.env);
  const { holdManagedTrainers } = await import("../worker/install/trainer_store.ts");
  using _trainers = await holdManagedTrainers(setup.executables, io.env);
  const mounts = await openMounts(config);
  const { logPermissions } = await import("../os/permissions.ts");
  const { selfPlaces } = await import("../os/self_command.ts");
  const { claimPlace } = await import("./setup/worker_place.ts");
  const { gpuSetup } = await import("./setup/gpu_setup.ts");
  const { LifetimeWatch } = await import("../pool/slurm/lifetime_watch.ts");
  const { smallAllocationWarning } = await import("../pool/slurm/resource_request.ts");
  const { enableWakeLock } = await import("../os/wake_lock.ts");
  const { keepNativeHeapTrimmed } = await import("../os/native_heap.ts");
  const { ShutdownWaits } = await import("../worker/shutdown_waits.ts");
  const { runWorker } = await import("../worker/worker.ts");
  const { withReportedVersion } = await import("../worker/trainer/version_query.ts");
  const { trainerLimitWarning } = await import("../worker/trainer/trainer_limits.ts");
  const { log, stop } = await openLog(flags, io, "info");
  using _guard = guardAgainstBrokenConnections(log);
  using _trimming = keepNativeHeapTrimmed();
  try {
    await logPermissions(log);
    await enableWakeLock(log);
    const smallAllocation = smallAllocationWarning(io.env);
    if (smallAllocation !== undefined) log.write("warning", smallAllocation);
    const locks = join(home, "gpus");
    await using gpus = await gpuSetup(flags.gpus, config, { env: io.env, locks, log });
    const listWorkers = existingRoom && (async () => {
      const { discoverWorkers } = await import("../remote/room/discovery.ts");
      const options = { identity, log, signal: io.interruption() };
      return (await discoverWorkers(existingRoom, {}, options)).list.workers;
    });
    const request = { gpus: flags.gpus, config, home, identity, listWorkers };
    const { name, folder } = await claimPlace(request, log);
    io.reportService?.({ phase: { type: "starting" }, worker: { name, folder } });
    const secrets = { folders: [home, folder], files: secretFiles(flags, io.env) };
    const sandbox = await openSandbox(config, { env: io.env, log }, {
      self: selfPlaces(io.env),
      commands: setup.executables.commands,
      gpus: gpus.slots.flatMap(({ device }) => device?.gpu ?? []),
      secrets,
    });
    const signal = io.interruption();
    const waits = new ShutdownWaits(systemClock, log);
    const serve = async () => {
      await using services = new AsyncDisposableStack();
      const atExit: AtExit = (subject, stop, limitMs) =>
        services.defer(() => waits.step(subject, stop(), limitMs));
      const query = { log, signal, spareFolder: home };
      const executables = await withReportedVersion(setup.executables, query);
      const limits = trainerLimitWarning(executables.programs["sleap-nn"]?.version);
      if (limits !== undefined) log.write("warning", limits);
      const hidesGpus = flags.gpus.length === 0 && config.get("worker.gpu_memory_mb")?.value === 0;
      const { room, info, onReady } = await openRoom(log, identity.peerIdOf(name), atExit);
      // A hung driver must not keep the process alive. Disposing of the GPUs again does nothing.
      atExit("the GPU driver to close", () => gpus[Symbol.asyncDispose]());
      await runWorker({
        room,
        identity,
        rtc: config.get("rtc")?.value ?? "auto",
        name,
        folder,
        home,
        sandbox,
        slots: gpus.slots,
        tags: config.get("worker.tags")?.value ?? [],
        runners: setup.runners,
        executables: { ...executables, hidesGpus },
        keepDays: config.get("worker.keep_results_days")?.value,
        // A pool posts the webhook for its workers, which read the same settings.
        webhook: flags.startedBy === undefined ? config.get("worker.webhook")?.value : undefined,
        isTrainerTried: !flags.untried,
        keepsStandbys: !flags.noStandby && config.get("worker.standby")?.value !== false,
        usesShortcuts: config.get("worker.shortcuts")?.value !== false,
        mounts,
        maps: config.get("maps")?.value ?? [],
        iceServers: config.get("ice_servers")?.value ?? [],
        ...(flags.cacheMax === undefined ? {} : { cacheBytesMax: flags.cacheMax }),
        inputsBytesMax: flags.inputsMax,
        leaving,
        manager: new LifetimeWatch({ ...flags, clock: systemClock, log }),
        directPort: flags.noDirect ? undefined : flags.directPort,
        ready: (ready: ReadyInfo) => {
          onReady?.();
          io.reportService?.({ phase: { type: "ready" } });
          printReady({ ...ready, ...info }, name, flags.json, io);
        },
        log,
        signal,
        insistence: io.insistence(),
        waits,
        abandon: ({ kind, message }) => {
          printError(cleanText(message), io);
          return Deno.exit(exitCodeOf(kind));
        },
      });
    };
    await waits.guard(serve(), signal);
    return EXIT.ok;
  } finally {
    stop();
  }
}

/**
 * Returns what happens to running jobs on shutdown.
 *
 * @throws {UsageError} If both `--leave-jobs` and `--drain-timeout` are given.
 */
export function shutdownPolicyOf({ leaveJobs, drainTimeout }: {
  readonly leaveJobs: boolean;
  readonly drainTimeout: number | undefined;
}): ShutdownPolicy {
  if (!leaveJobs) return { job: "ends", drainMs: (drainTimeout ?? Infinity) * SECOND_MS };
  if (drainTimeout === undefined) return { job: "stays" };
  throw new UsageError(
    "--leave-jobs and --drain-timeout cannot be used together. Remove one of them.",
  );
}

/** The fields that a worker prints once it has joined its room. */
interface ReadyInfo {
  readonly peer_id: PeerId;
  readonly room_id: string;
  /** Absent if the room has no name. */
  readonly room_name?: string;
  readonly rtc: string;
}

function printReady(info: ReadyInfo, name: string, isJson: boolean, io: Io): void {
  if (isJson) return io.out(jsonText({ event: "ready", ...info }));
  const room = cleanText(info.room_name ?? info.room_id);
  io.out(`Worker ${cleanText(name)} ready in room ${room} (${info.rtc})`);
}
