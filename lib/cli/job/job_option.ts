/** Defines the arguments that job commands share, and resolves a job from its name. */

import { message } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { path } from "@optique/run/valueparser";
import type { LocalJobs } from "../../api/local_jobs.ts";
import type { JobView } from "../../client/view/task_view.ts";
import type { JobId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { UsageError } from "../../base/usage_error.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { secondsValue } from "../option/duration_value.ts";
import { nameValue } from "../option/name_value.ts";
import { roomLayer } from "../option/room_option.ts";
import type { LinkFlags } from "../setup/link_setting.ts";
import type { Io } from "../terminal/io.ts";
import { withRoom } from "./job_session.ts";

/** Default time to keep reconnecting to a lost worker. */
export const REATTACH_MS = 10 * SECOND_MS;

/**
 * Minimum `--reattach` in seconds for unattended runs, where nobody can run `follow` after a
 * network outage.
 */
export const UNATTENDED_REATTACH = 3_600;

export const jobArgument = argument(nameValue("JOB"), {
  description: message`Job ID, ID prefix or run name, as shown by sleap-rtc jobs`,
});

/** An optional `JOB`, which defaults to the last submitted job. */
export const lastJobArgument = optional(argument(nameValue("JOB"), {
  description:
    message`Job ID, ID prefix or run name (default: your last job, from this computer if there is one)`,
}));

export const reattachOption = withDefault(
  option("--reattach", secondsValue(0, 86_400), {
    description: message`How long to try reconnecting to a disconnected worker (0 for no retries)`,
  }),
  REATTACH_MS / SECOND_MS,
);

/** `--output FOLDER`, for a job that may already have a results folder. */
export const outputOption = optional(
  option("--output", path({ metavar: "FOLDER", type: "directory" }), {
    description:
      message`New folder for the results (default: the folder chosen when the job was submitted)`,
  }),
);

/**
 * Returns the job that a command line names by its ID, an ID prefix or a run name. The default is
 * the last job from this computer.
 *
 * @throws {UsageError} If no job matches, or several do.
 * @throws {Failure} If the room has to be queried and is unreachable.
 */
export async function resolveJobId(
  flags: LinkFlags & { readonly job: string | undefined },
  io: Io,
): Promise<JobId> {
  return await (await localJobsOf(io)).find(flags.job, () => listRoomJobs(flags, io));
}

/** Like {@linkcode resolveJobId} for several names. A job that is named twice is returned once. */
export async function resolveJobIds(
  flags: LinkFlags & { readonly jobs: readonly string[] },
  io: Io,
): Promise<JobId[]> {
  const local = await localJobsOf(io);
  const ids: JobId[] = [];
  let listing: ReturnType<typeof listRoomJobs> | undefined;
  for (const text of flags.jobs) {
    ids.push(await local.find(text, () => listing ??= listRoomJobs(flags, io)));
  }
  return [...new Map(ids.map((id) => [jobOfRunId(id), id])).values()];
}

/** Returns `undefined` if this computer is in no room. */
async function listRoomJobs(flags: LinkFlags, io: Io): Promise<JobView[] | undefined> {
  const { loadConfig } = await import("../../settings/config.ts");
  const { roomSetting } = await import("../../settings/room_access.ts");
  const config = await loadConfig(await roomLayer(flags, io), io.env);
  if (roomSetting(config) === undefined && !config.savedRooms?.ids().length) return undefined;
  return await withRoom({ ...flags, keepsRights: true }, io, (room) => room.list());
}

/**
 * Like {@linkcode resolveJobId}, but in a study the default is that study's last job.
 *
 * @throws {UsageError} Also if this computer has submitted none of that study's jobs.
 */
export async function resolveStudyJobId(
  flags: LinkFlags & { readonly job: string | undefined },
  io: Io,
): Promise<JobId> {
  if (flags.job !== undefined) return await resolveJobId(flags, io);
  const { home, job } = await (await localJobsOf(io)).lastJob(Deno.cwd(), "any");
  if (job !== undefined || home === undefined) return job ?? await resolveJobId(flags, io);
  throw new UsageError(
    `This computer has submitted no job of the study in ${home}. Name a job from \`sleap-rtc jobs\`.`,
  );
}

export async function localJobsOf(io: Io): Promise<LocalJobs> {
  const { installationFolder, jobsFolderIn } = await import("../../settings/setting.ts");
  const { LocalJobs } = await import("../../api/local_jobs.ts");
  return new LocalJobs(jobsFolderIn(installationFolder(io.env)), (note) => io.err(cleanText(note)));
}

export function reattachMsOf({ reattach }: { readonly reattach: number }): number {
  return reattach * SECOND_MS;
}
