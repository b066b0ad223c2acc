/** Runs `train --legacy` and `track --legacy` as an ordinary job, or on an old worker. */

import { resolve } from "node:path";
import { Failure } from "../../base/failure.ts";
import { formatFrames, parseFrames } from "../../base/frames.ts";
import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { HandshakeFailure, requireNativeLibrary } from "../../legacy/channel.ts";
import {
  CLIENT_PACKAGE_VARIABLE,
  requireOwnFiles,
  requireSelfContained,
} from "../../legacy/client_package.ts";
import { type OldWorkerJobOptions, runOnOldWorker } from "../../legacy/old_worker_job.ts";
import { legacyRoomAccess, listLegacyWorkers } from "../../legacy/room.ts";
import { confineSearch } from "../../os/disk/confinement.ts";
import { requireNewFolder } from "../../os/folder_occupant.ts";
import { pause } from "../../os/pause.ts";
import { dropPermissions } from "../../os/permissions.ts";
import { enableWakeLock, stayAwake } from "../../os/wake_lock.ts";
import { cleanText, jsonText } from "../../text/terminal_text.ts";
import type { PreparedJob } from "../../planning/input_option.ts";
import { namedFiles } from "../../planning/named_files.ts";
import { resultPlaceFor } from "../../planning/result_place.ts";
import { prepareTracking, type TrackingOptions } from "../../planning/tracking_request.ts";
import { type TrainingOptions } from "../../planning/training_inputs.ts";
import { prepareTraining } from "../../planning/training_request.ts";
import { loadConfig, type RoomAccess } from "../../settings/config.ts";
import { openLog } from "../option/log_option.ts";
import { type RoomFlags, roomLayer } from "../option/room_option.ts";
import { requireValue } from "../option/typed_value.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { type ChoiceFlags, chooseOldWorker, unsupportedOption } from "./worker_choice.ts";

const ATTEMPTS_MAX = 3;
const POLL_MS = 2 * SECOND_MS;

/** The options of `train` or `track` that a legacy room needs. */
export type LegacyJobFlags =
  & (
    | Omit<TrainingOptions, "maps">
    | Omit<TrackingOptions, "file" | "maps"> & {
      readonly files: readonly string[];
      readonly recursive: boolean;
    }
  )
  & RoomFlags
  & ChoiceFlags
  & Parameters<typeof openLog>[0]
  & {
    readonly minGpuMemory: number | undefined;
    readonly output: string | undefined;
    readonly noWait: boolean;
    readonly json: boolean;
  };

/** Runs the job, through `ordinary` if a current worker is to take it. Returns the exit code. */
export async function runLegacyJob<Flags extends LegacyJobFlags>(
  flags: Flags,
  io: Io,
  ordinary: (flags: Flags, io: Io) => Promise<number>,
): Promise<number> {
  const config = await loadConfig(await roomLayer(flags, io), io.env, io.err);
  const room = legacyRoomAccess(config);
  const packageFolder = io.env(CLIENT_PACKAGE_VARIABLE);
  using _confined = packageFolder === undefined ? undefined : confineSearch(packageFolder);
  if (packageFolder !== undefined) {
    if (!("files" in flags)) await requireOwnFiles(flags.configs, packageFolder);
    await using job = await prepare(flags);
    requireSelfContained(job, packageFolder);
  }
  const iceServers = config.get("ice_servers")?.value ?? [];
  for (let attempt = 1;; attempt++) {
    const worker = await awaitOldWorker(flags, room, io);
    if (worker === undefined) break;
    try {
      return await runOnOld(flags, { room, worker, iceServers }, io);
    } catch (error) {
      if (!(error instanceof HandshakeFailure) || attempt === ATTEMPTS_MAX) throw error;
      io.err("The WebRTC handshake failed. Trying again.");
    }
  }
  const env = (name: string) =>
    /^SLEAP_RTC_ROOM_(TOKEN|SECRET)$/.test(name) ? room.token : io.env(name);
  // Do not read the token again: it may have come from standard input.
  const withoutFiles = { ...flags, tokenFile: undefined, secretFile: undefined };
  return await ordinary(withoutFiles, Object.create(io, { env: { value: env } }));
}

/** Returns a free old worker, or undefined for an ordinary job. Old workers have no queue to join. */
async function awaitOldWorker(
  flags: LegacyJobFlags,
  room: RoomAccess,
  io: Io,
): Promise<PeerId | undefined> {
  const signal = io.interruption();
  const unsupported = unsupportedOption(flags) ?? (await isBatch(flags) ? "batches" : undefined);
  for (let isFirst = true;; isFirst = false) {
    const { workers } = await listLegacyWorkers(
      room,
      { min_gpu_memory_mb: flags.minGpuMemory },
      signal,
    );
    const choice = chooseOldWorker(workers, flags.worker, unsupported);
    if (choice !== "busy") return choice === "ordinary" ? undefined : choice.peer_id;
    if (flags.noWait) throw new Failure("no_worker", "No old worker is free. Try again later.");
    if (isFirst) io.err("Waiting for an old worker to become free");
    await pause(POLL_MS, signal);
  }
}

async function isBatch(flags: LegacyJobFlags): Promise<boolean> {
  if (!("files" in flags)) return false;
  return !(await namedFiles(flags.files, flags)).isOne;
}

function prepare(flags: LegacyJobFlags): Promise<PreparedJob> {
  if (!("files" in flags)) return prepareTraining({ ...flags, maps: [] });
  const frames = flags.frames && formatFrames(requireValue("--frames", parseFrames(flags.frames)));
  return prepareTracking({ ...flags, frames, maps: [], file: flags.files[0] ?? "" });
}

async function runOnOld(
  flags: LegacyJobFlags,
  target: Pick<OldWorkerJobOptions, "room" | "worker" | "iceServers">,
  io: Io,
): Promise<number> {
  const { worker } = target;
  const report = (event: object, line?: string) => {
    if (flags.json) io.out(jsonText(event));
    else if (line !== undefined) io.err(cleanText(line));
  };
  const library = await requireNativeLibrary();
  await using job = await prepare(flags);
  using log = await openLog(flags, io, "warning");
  await enableWakeLock(log);
  // An old worker's job is lost with its connection.
  using _awake = stayAwake();
  await dropPermissions();
  const place = await resultPlaceFor(undefined, {
    ...job,
    runName: flags.runName,
    nowMs: Date.now(),
  });
  const folder = resolve(flags.output ?? place.outputFolder);
  await requireNewFolder(folder);
  for (const { text } of job.notes) io.err(cleanText(text));
  io.err(`Using old worker ${worker}. Keep this command running: the job cannot be resumed.`);
  report({ event: "worker_chosen", worker });
  const files = await runOnOldWorker(job, {
    ...target,
    library,
    log,
    outputFolder: folder,
    signal: io.interruption(),
    onOutput: (text) => report({ event: "output", stream: "stdout", text }, text),
  });
  report({ event: "done", ok: true, job: { id: null, worker, folder, files } });
  if (!flags.json) io.out(`Results saved to ${cleanText(folder)}`);
  return EXIT.ok;
}
