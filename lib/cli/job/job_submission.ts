/** Submits or dry-runs a job, for `train`, `track` and `run`. */

import { message } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import { flag, option } from "@optique/core/primitives";
import { path } from "@optique/run/valueparser";
import { jobsFolderIn } from "../../client/jobs_folder.ts";
import type { LocalModels } from "../../client/models/local_models.ts";
import type { Room } from "../../api/room.ts";
import type { PreparedPlan } from "../../client/submit/prepared_plan.ts";
import type { NoteListener } from "../../base/note.ts";
import { UsageError } from "../../base/usage_error.ts";
import { dropPermissions, keepPermissionsFor } from "../../os/permissions.ts";
import { parseRunName } from "../../protocol/given_name.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { type JobDescription, parseDescription } from "../../planning/job_description.ts";
import type { JobPlan, PlanContext } from "../../planning/job_plan.ts";
import { failoverOptions } from "../option/failover_option.ts";
import { jobTimeOption } from "../option/lifetime_option.ts";
import { mapOption, mapsOf, mountsOf, sharedMountOption } from "../option/mount_option.ts";
import { nameValue } from "../option/name_value.ts";
import { rtcOption } from "../option/rtc_option.ts";
import { gpuMemoryValue, typedValue, wordValue } from "../option/typed_value.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { printDetail } from "../terminal/output_style.ts";
import { dryRunReport } from "../view/dry_run.ts";
import { reattachOption, requireNewFolder } from "./job_option.ts";
import { type JobSessionFlags, withRoom } from "./job_session.ts";

/** The options of every command that submits a job. */
export const submissionOptions = {
  runName: optional(option("--run-name", typedValue<string>("NAME", "", parseRunName), {
    description: message`Run name (default: the name of the input file)`,
  })),
  worker: optional(option("--worker", nameValue("WORKER"), {
    description:
      message`Worker to use, as shown by sleap-rtc discover (default: the best free worker)`,
  })),
  priority: optional(
    option("--priority", wordValue(["low", "normal", "high"], { metavar: "LEVEL" }), {
      description: message`Queue priority; high-priority hours are limited`,
    }),
  ),
  minGpuMemory: optional(option("--min-gpu-memory", gpuMemoryValue, {
    description: message`Only workers with at least this much GPU memory`,
  })),
  durationMs: jobTimeOption,
  output: optional(option("--output", path({ metavar: "FOLDER", type: "directory" }), {
    description:
      message`New folder for the results (default: models/ or predictions/ next to the project)`,
  })),
  mounts: sharedMountOption,
  maps: mapOption,
  dryRun: withDefault(
    flag("--dry-run", {
      description: message`Check the job and show which worker would run it, without uploading`,
    }),
    false,
  ),
  noCache: withDefault(
    flag("--no-cache", {
      description: message`Upload all inputs, even if the worker has them cached`,
    }),
    false,
  ),
  wait: withDefault(
    flag("--wait", {
      description: message`Wait in the queue if all suitable workers are busy (default)`,
    }),
    false,
  ),
  noWait: withDefault(
    flag("--no-wait", { description: message`Exit with code 6 if no worker is free` }),
    false,
  ),
  reattach: reattachOption,
  ...failoverOptions,
  rtc: rtcOption,
  json: withDefault(
    flag("--json", { description: message`Print one JSON object per line` }),
    false,
  ),
};

/** The flags of a submission, apart from the job's description. */
export interface SubmissionFlags extends JobSessionFlags {
  readonly mounts?: readonly string[];
  readonly dryRun: boolean;
  readonly json: boolean;
}

/**
 * Returns the job that a command line describes.
 *
 * @throws {UsageError} If it contradicts itself.
 */
export function describedJob(
  kind: JobDescription["kind"],
  flags: { readonly maps: readonly string[]; readonly wait: boolean; readonly noWait: boolean },
): JobDescription {
  requireOneWait(flags);
  return parseDescription({ ...flags, kind, maps: mapsOf(flags.maps) });
}

/** @throws {UsageError} If both `--wait` and `--no-wait` are given. */
export function requireOneWait(flags: { readonly wait: boolean; readonly noWait: boolean }): void {
  if (flags.wait && flags.noWait) {
    throw new UsageError("--wait and --no-wait cannot be used together. Remove one of them.");
  }
}

/** Prepares a plan, and passes it to `submit` unless it is a dry run. Returns the exit code. */
export function sendPlanned(
  plan: JobPlan,
  flags: SubmissionFlags,
  io: Io,
  submit: (prepared: PreparedPlan, room: Room) => Promise<number>,
): Promise<number> {
  const { description } = plan;
  keepPermissionsFor(
    plan.isBatch ? plan.files : [
      plan.job.packagePath,
      ...plan.job.madeOf?.values() ?? [],
      ...plan.job.sources ?? [],
      plan.place.outputFolder,
    ],
  );
  // Extracting frames needs Python, and happens only after the workers report that they lack the
  // videos.
  const keepsRights = plan.isBatch
    ? plan.description.only !== undefined
    : !!plan.job.videos?.length;
  return withRoom({ ...flags, keepsRights }, io, async (room) => {
    if (!plan.isBatch && !flags.dryRun && description?.output !== undefined) {
      await requireNewFolder(description.output);
    }
    await using prepared = await room.prepare(plan, { isDryRun: flags.dryRun });
    // A batch packs each video's frames when its turn comes.
    if (!plan.isBatch) await dropPermissions();
    const answer = flags.dryRun ? await room.dryRun(prepared) : undefined;
    if (answer === undefined) return await submit(prepared, room);
    const { lines, notes } = dryRunReport(answer, flags.json, io);
    for (const note of notes) io.err(note);
    for (const line of lines) io.out(line);
    return (answer.chosen ?? answer.queueStatus) === undefined ? EXIT.noWorker : EXIT.ok;
  }, plan.context);
}

/**
 * Loads the settings for planning a job, such as mounts and path maps.
 *
 * @param isVerbose Whether to print the notes that need no action.
 * @throws {ConfigError} If a setting is invalid.
 */
export async function planContext(
  flags: SubmissionFlags,
  io: Io,
  isVerbose = flags.verbose || flags.dryRun,
): Promise<PlanContext> {
  const { mounts = [] } = flags;
  const { loadConfig } = await import("../../settings/config.ts");
  const { openMounts } = await import("../../files/mounts/configured_mounts.ts");
  const mounted = { "worker.mounts": { value: mountsOf(mounts), from: "--mount" } };
  const settings = await loadConfig(mounts.length === 0 ? {} : mounted, io.env);
  const tell: NoteListener = (note, kind) =>
    kind === "detail" ? printDetail(cleanText(note), isVerbose, io) : io.err(cleanText(note));
  const ask = <T>(query: (room: Room) => Promise<T>) =>
    withRoom({ ...flags, keepsRights: true }, io, query);
  return {
    maps: settings.get("maps")?.value ?? [],
    ignoreFlags: settings.get("ignore_flags")?.value,
    mounts: await openMounts(settings),
    env: io.env,
    tell,
    trainingModels: (jobId, runner) => ask((room) => room.trainingModels(jobId, runner)),
    async chooseModels(names) {
      const { chooseModels } = await import("../../client/models/model_choice.ts");
      return await chooseModels(names, {
        local: await openLocalModels(io),
        publishedModels: () => ask((room) => room.publishedModels()),
        trainingFault: (jobId) => ask((room) => room.trainingFault(jobId)),
        tell,
      });
    },
  };
}

/** Returns this computer's models, which need no room. */
export async function openLocalModels(io: Io): Promise<LocalModels> {
  const { installationFolder } = await import("../../settings/config.ts");
  const { LocalJobs } = await import("../../client/local_jobs.ts");
  return new LocalJobs(jobsFolderIn(installationFolder(io.env))).models((note) =>
    io.err(cleanText(note))
  );
}
