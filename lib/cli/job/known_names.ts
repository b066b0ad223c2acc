/** Looks up job and worker names for shell completion. */

import type { NamedJob } from "../../client/tasks/job_lookup.ts";
import { stateLabel } from "../../client/view/state_label.ts";
import { SECOND_MS } from "../../base/time.ts";
import { discoverWorkers } from "../../remote/room/discovery.ts";
import { namesAmong, workerArgument } from "../../protocol/name/peer_name.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import type { NameKind } from "../option/name_value.ts";
import type { LinkFlags } from "../setup/link_setting.ts";
import type { Io } from "../terminal/io.ts";
import { localJobsOf } from "./job_option.ts";
import { withRoom } from "./job_session.ts";
import { withJobs } from "./job_setup.ts";

/**
 * Timeout for the room's response. Higher: Tab hangs longer offline. Lower: slow rooms are missed.
 */
const TIMEOUT_MS = 2 * SECOND_MS;

/**
 * Returns names with their states, from the room or, if it is unreachable, from local records.
 *
 * @param words The command line so far, which may name the room.
 */
export async function knownNames(
  kind: NameKind,
  words: readonly string[],
  io: Io,
): Promise<Map<string, string>> {
  const interruption = () => AbortSignal.timeout(TIMEOUT_MS);
  // Errors would garble the line being typed. The command itself will report them.
  const quiet = { ...io, err: () => {}, stdin: () => Promise.resolve(""), interruption };
  const flags = flagsIn(words);
  const stored = await localJobsOf(quiet);
  if (kind === "JOB") {
    const jobs = await askJobs(flags, quiet).catch(() => stored.list());
    return new Map(
      jobs.flatMap(({ jobId, runName = jobId, standing, isOurs }) => [
        [isOurs ? runName : jobId, "run"],
        [jobId, standing],
      ]),
    );
  }
  const room = await askRoom(flags, quiet).catch(() => undefined);
  if (room === undefined) {
    const records = stored.runs();
    return new Map(records.map(({ worker }) => [workerArgument(worker), "used before"]));
  }
  const workers = room.workers.filter(({ status }) => status !== "left");
  const nameOf = namesAmong(workers.map(({ peer_id }) => peer_id), workerArgument);
  return new Map(workers.map(({ peer_id, status }) => [nameOf(peer_id), status]));
}

function flagsIn(words: readonly string[]): LinkFlags {
  const valueOf = (option: string) => words.find((_, index) => words[index - 1] === option);
  return {
    server: valueOf("--server"),
    ca: valueOf("--ca"),
    inviteFile: valueOf("--invite-file"),
    roomId: valueOf("--room-id"),
    tokenFile: valueOf("--token-file"),
    secretFile: valueOf("--secret-file"),
    rtc: undefined,
    verbose: false,
    logLevel: undefined,
  };
}

function askRoom(flags: LinkFlags, io: Io): Promise<WorkerList> {
  return withJobs({ ...flags, willLink: false }, io, async (options) => {
    return (await discoverWorkers(options.room, {}, options)).list;
  });
}

/** Returns the jobs whose keepers respond in time. */
function askJobs(flags: LinkFlags, io: Io): Promise<NamedJob[]> {
  return withRoom(flags, io, async (room) => {
    const jobs = await room.list({ waitMs: TIMEOUT_MS });
    return jobs.map((job) => ({ ...job, standing: stateLabel(job) }));
  });
}
