/** The names of jobs and workers that a shell offers on Tab. */

import { join } from "node:path";
import { SECOND_MS } from "../../base/time.ts";
import { JobRecords } from "../../client/job/job_records.ts";
import { discoverWorkers } from "../../client/room/discovery.ts";
import { SILENT_LOG } from "../../base/log.ts";
import { listJobs } from "../../client/job/job_list.ts";
import { namesAmong, workerArgument } from "../../protocol/name/peer_name.ts";
import { installationFolder, loadConfig, roomAccessOf } from "../../runtime/config/config.ts";
import { loadIdentity } from "../../runtime/config/credentials.ts";
import type { NameKind } from "../option/name_value.ts";
import { roomLayer } from "../option/room_option.ts";
import type { Io } from "../terminal/io.ts";

/** For the room's answer. Higher: Tab hangs longer without a network; lower: a far room is missed. */
const ASK_MS = 2 * SECOND_MS;

/**
 * Names, each with a word on its state: those that the room has now, and those that this installation
 * remembers.
 *
 * @param words The command line so far, which may name the room.
 */
export async function knownNames(
  kind: NameKind,
  words: readonly string[],
  io: Io,
): Promise<Map<string, string>> {
  // In the middle of a command line there is no place for an error; the command itself will report it.
  const quiet = { ...io, err: () => {}, stdin: () => Promise.resolve("") };
  const room = await askRoom(words, quiet).catch(() => undefined);
  const records = await new JobRecords(join(installationFolder(io.env), "jobs")).list(quiet.err);
  if (kind === "JOB") {
    const jobs = room === undefined
      ? records.map(({ job_id, run_name, standing }) => ({
        jobId: job_id,
        runName: run_name,
        standing,
      }))
      : listJobs({ ...room, records });
    return new Map(
      jobs.flatMap(({ jobId, runName = jobId, standing }) => [[runName, "run"], [jobId, standing]]),
    );
  }
  if (room === undefined) {
    return new Map(records.map(({ worker }) => [workerArgument(worker), "used before"]));
  }
  const workers = room.list.workers.filter(({ status }) => status !== "left");
  const nameOf = namesAmong(workers.map(({ peer_id }) => peer_id), workerArgument);
  return new Map(workers.map(({ peer_id, status }) => [nameOf(peer_id), status]));
}

async function askRoom(words: readonly string[], io: Io) {
  const valueOf = (option: string) => words.find((_, index) => words[index - 1] === option);
  const flags = await roomLayer({
    server: valueOf("--server"),
    ca: valueOf("--ca"),
    inviteFile: valueOf("--invite-file"),
    roomId: valueOf("--room-id"),
    tokenFile: valueOf("--token-file"),
    secretFile: valueOf("--secret-file"),
  }, io);
  const room = roomAccessOf(await loadConfig(flags, io.env));
  const identity = await loadIdentity(installationFolder(io.env));
  const { list } = await discoverWorkers(room, {}, {
    identity,
    log: SILENT_LOG,
    signal: AbortSignal.timeout(ASK_MS),
  });
  return { list, roomId: room.roomId, self: identity.peerIdOf("self") };
}
