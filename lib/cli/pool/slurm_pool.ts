/**
 * Configures a Slurm pool from flags and settings, validates it, and runs it until it is stopped.
 */

import { join, resolve } from "node:path";
import type { PeerId, RoomId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { MINUTE_MS } from "../../base/time.ts";
import { UsageError } from "../../base/usage_error.ts";
import { openMounts } from "../../files/mounts/configured_mounts.ts";
import { guardAgainstBrokenConnections } from "../../os/broken_connection.ts";
import { systemClock } from "../../os/clock.ts";
import { selfCommand } from "../../os/self_command.ts";
import { fromStartFolder } from "../../os/start_folder.ts";
import { PoolFolder } from "../../pool/slurm/pool_folder.ts";
import { PoolRunner } from "../../pool/slurm/pool_runner.ts";
import { requestedGpus, requestsMps, sbatchOptionFault } from "../../pool/slurm/sbatch.ts";
import { SchedulerError, SubmitLimitError } from "../../pool/slurm/scheduler.ts";
import { Slurm, type SlurmOptions } from "../../pool/slurm/slurm.ts";
import { cleanText, jsonText } from "../../text/terminal_text.ts";
import { encodeInvite } from "../../protocol/signal/invite.ts";
import { seatName, SEATS } from "../../protocol/worker/pool.ts";
import {
  type Config,
  installationFolder,
  loadConfig,
  roomAccessOf,
} from "../../settings/config.ts";
import { settingsFileToPassOn } from "../../settings/config_file.ts";
import { loadIdentity } from "../../settings/credentials.ts";
import { holdManagedTrainers } from "../../worker/install/trainer_store.ts";
import { ShutdownWaits } from "../../worker/shutdown_waits.ts";
import { sandboxFault } from "../../worker/trainer/bubblewrap.ts";
import { usableTrainers } from "../../worker/trainer/usable_trainers.ts";
import { runWorker } from "../../worker/worker.ts";
import type { WorkerReady } from "../../worker/worker_options.ts";
import { openLog } from "../option/log_option.ts";
import { roomLayer } from "../option/room_option.ts";
import { rtcLayer } from "../option/rtc_option.ts";
import { offerTrainer } from "../option/trainer_offer.ts";
import { workerLayer } from "../option/worker_layer.ts";
import {
  allowsOtherComputers,
  consentQuestion,
  needsSandbox,
  onlyOwnJobsWarning,
} from "../option/sandbox_consent.ts";
import { runnerSetup } from "../setup/worker_setup.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { forwardedPoolArguments, type PoolFlags } from "./pool_option.ts";

/**
 * Wall time reserved for a worker to shut its jobs down cleanly, capped at a fifth of the total.
 * Higher: more GPU time goes unused.
 */
const WALLTIME_MARGIN_MS = 2 * MINUTE_MS;

/**
 * Runs the pool and returns the exit code.
 *
 * @throws {UsageError} If Slurm or a worker would reject the options.
 * @throws {Failure} If the room rejects the pool, or the pool is already running.
 */
export async function runSlurmPool(flags: PoolFlags, io: Io): Promise<number> {
  const { name, sbatchOptions } = flags;
  const fault = sbatchOptionFault(sbatchOptions, Deno.env.toObject());
  if (fault !== undefined) throw new UsageError(fault);
  const layer = { ...await roomLayer(flags, io), ...rtcLayer(flags.rtc), ...workerLayer(flags) };
  const config = await loadConfig(layer, io.env, io.err);
  const isSandboxOff = config.get("worker.sandbox")?.value === "off";
  if (!isSandboxOff && requestsMps(sbatchOptions, Deno.env.toObject())) {
    throw new UsageError(
      "Jobs in the sandbox cannot reach MPS. Ask for `--gres gpu:1` or `--gres shard:N`, or add --sandbox off before `--`.",
    );
  }
  // The workers start in another folder, and must read the same settings.
  const settings = await settingsFileToPassOn(io.env);
  const room = roomAccessOf(config);
  const { server, roomId, token, secret, roomKey } = room;
  const home = resolve(installationFolder(io.env));
  const identity = await loadIdentity(home);
  const self = identity.peerIdOf(name);
  const path = resolve(flags.folder ?? join(home, "pools"), `${name}.${roomId}`);
  // The invite is stored with the keys, because --folder may be under a mount that jobs can read.
  const folder = new PoolFolder(path, join(home, "pools", `${name}.${roomId}.invite`));
  await offerTrainer(flags, config, io);
  // Knowing its workers' programs and mounts lets the pool tell a client at once whether a job
  // would run.
  const setup = await runnerSetup(flags.runners, config, io.env);
  using _trainers = await holdManagedTrainers(setup.executables, io.env);
  const mounts = await openMounts(config);
  using log = await openLog(flags, io, "info");
  using _guard = guardAgainstBrokenConnections(log);
  const signal = io.interruption();
  const search = { env: io.env, log, signal, spareFolder: home };
  const executables = await usableTrainers(setup.executables, search);
  if (executables === undefined) return EXIT.ok;
  const environment = { ...Deno.env.toObject(), ...settings && { SLEAP_RTC_CONFIG: settings } };
  const ca = config.get("ca")?.value;
  const takesOnlyOwnJobs = await willTakeOnlyOwnJobs(flags, { config, home, io, log });
  const { slurm, timeLimitMs } = slurmFor(
    { ...flags, ca: ca && fromStartFolder(ca) },
    { folder, roomId, self, environment, log },
  );
  await trySubmission(slurm, log);
  const gpus = requestedGpus(sbatchOptions);
  if (gpus === undefined) {
    log.write(
      "warning",
      "The sbatch options do not request a GPU. Most clusters need `-- --gres gpu:1`.",
    );
  }
  const waits = new ShutdownWaits(systemClock, log);
  const life = runWorker({
    room,
    identity,
    name,
    folder: path,
    runners: setup.runners,
    executables,
    mounts,
    maps: config.get("maps")?.value ?? [],
    tags: config.get("worker.tags")?.value ?? [],
    rtc: config.get("rtc")?.value ?? "auto",
    iceServers: config.get("ice_servers")?.value ?? [],
    directPort: flags.noDirect ? undefined : 0,
    home,
    slots: [{ memoryMb: 0, model: undefined }],
    sandbox: undefined,
    takesOnlyOwnJobs,
    keepDays: config.get("worker.keep_results_days")?.value,
    webhook: config.get("worker.webhook")?.value,
    isInPool: true,
    isTrainerTried: false,
    keepsStandbys: false,
    usesShortcuts: false,
    leaving: { job: "ends", drainMs: 0 },
    manager: new PoolRunner({
      self,
      seats: SEATS.map((seat) => identity.peerIdOf(seatName(name, seat))),
      workersMax: flags.workersMax,
      gpus: gpus ?? 1,
      gpuMemoryMb: config.get("worker.gpu_memory_mb")?.value,
      timeLimitMs,
      takesOnlyOwnJobs,
      scheduler: slurm,
      folder,
      invite: encodeInvite({ server, room_id: roomId, token, secret, room_key: roomKey }),
      clock: systemClock,
      log,
    }),
    ready: (info) => io.out(readyLine({ ...info, logs: folder.logs }, flags)),
    log,
    signal,
    secondInterrupt: io.secondInterrupt(),
    waits,
  });
  await waits.guard(life, signal);
  return EXIT.ok;
}

/**
 * Whether the pool's workers will lack both a sandbox and their owner's consent. They cannot ask, but
 * they read the answer from the shared home. Until one has started, this computer stands for the nodes.
 */
async function willTakeOnlyOwnJobs(
  { runners, json }: PoolFlags,
  { config, home, io, log }: { config: Config; home: string; io: Io; log: Log },
): Promise<boolean> {
  const choice = config.get("worker.sandbox")?.value;
  if ((choice ?? "auto") !== "auto" || !needsSandbox(runners, config)) return false;
  const fault = await sandboxFault(io.env);
  const question = choice === undefined ? consentQuestion(io, json) : undefined;
  if (fault === undefined || await allowsOtherComputers(home, fault, question)) return false;
  const warning = `${onlyOwnJobsWarning(fault)} If the nodes do have a sandbox, add --sandbox on.`;
  log.write("warning", warning, { event: "sandbox" });
  return true;
}

function slurmFor(
  flags: PoolFlags,
  { folder, roomId, self, environment, log }:
    & Pick<SlurmOptions, "folder" | "environment" | "log">
    & { roomId: RoomId; self: PeerId },
): { slurm: Slurm; timeLimitMs: number } {
  const walltimeMs = Math.ceil(flags.walltimeMs / MINUTE_MS) * MINUTE_MS;
  const timeLimitMs = walltimeMs - Math.min(WALLTIME_MARGIN_MS, walltimeMs / 5);
  const { executable, leading } = selfCommand();
  const slurm = new Slurm({
    jobName: (seat) => `${seatName(flags.name, seat)}.${roomId}`,
    command: (seat) => [
      executable,
      ...leading,
      "worker",
      `--name=${seatName(flags.name, seat)}`,
      `--folder=${folder.seatFolder(seat)}`,
      `--invite-file=${folder.inviteFile}`,
      `--started-by=${self}`,
      `--time-limit=${timeLimitMs}ms`,
      `--idle-timeout=${flags.idleMs}ms`,
      // After SIGTERM there is only `KillWait`, which is better spent on handing the job over.
      "--drain-timeout=0",
      ...forwardedPoolArguments(flags),
    ],
    walltimeMs,
    sbatchOptions: flags.sbatchOptions,
    folder,
    environment,
    log,
  });
  return { slurm, timeLimitMs };
}

async function trySubmission(slurm: Slurm, log: Log): Promise<void> {
  try {
    await slurm.trySubmission();
  } catch (error) {
    // A restarted pool's own workers may be what fills the limit.
    if (error instanceof SubmitLimitError) {
      return log.write(
        "warning",
        `Slurm accepts no more of your jobs for now (${error.message}). The pool will keep ` +
          "trying. If you have no other jobs, check the account and partition.",
      );
    }
    if (!(error instanceof SchedulerError)) throw error;
    throw new UsageError(`Slurm rejected a test submission: ${error.message}`, { cause: error });
  }
}

function readyLine(info: WorkerReady & { logs: string }, { json, name }: PoolFlags): string {
  if (json) return jsonText({ event: "ready", ...info });
  const room = info.room_name ?? info.room_id;
  return cleanText(`Pool ${name} ready in room ${room}; its workers log to ${info.logs}`);
}
