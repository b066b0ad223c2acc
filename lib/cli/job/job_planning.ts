/** Supplies the settings and models for planning a job, and submits or dry-runs the plan. */

import type { Room } from "../../api/room.ts";
import type { NoteListener } from "../../base/note.ts";
import type { LocalModels } from "../../client/models/local_models.ts";
import {
  chooseModels,
  chooseResumed,
  type ModelSources,
} from "../../client/models/model_choice.ts";
import type { PreparedPlan } from "../../client/submit/prepared_plan.ts";
import { openMounts } from "../../files/mounts/configured_mounts.ts";
import { dropPermissions, keepPermissionsFor } from "../../os/permissions.ts";
import type { JobPlan, PlanContext } from "../../planning/job_plan.ts";
import { loadConfig } from "../../settings/config.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { mountsOf } from "../option/mount_option.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { printDetail } from "../terminal/output_style.ts";
import { dryRunReport } from "../view/dry_run.ts";
import { localJobsOf, requireNewFolder } from "./job_option.ts";
import { withRoom } from "./job_session.ts";
import type { SubmissionFlags } from "./job_submission.ts";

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
    const allowsSecond = flags.json || flags.isRerun === true || io.detacher !== undefined;
    const repeats = flags.dryRun ? undefined : await room.repeatedJob(plan, { allowsSecond });
    // The folder may have the results that the job has begun to save, completes or replaces.
    const mayHaveResults = repeats !== undefined ||
      description?.kind === "track" && (description.resume || description.replace);
    if (!plan.isBatch && !flags.dryRun && !mayHaveResults && description?.output !== undefined) {
      await requireNewFolder(description.output);
    }
    await using prepared = await room.prepare(plan, { isDryRun: flags.dryRun, repeats });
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
  const mounted = { "worker.mounts": { value: mountsOf(mounts), from: "--mount" } };
  const settings = await loadConfig(mounts.length === 0 ? {} : mounted, io.env);
  const tell: NoteListener = (note, kind) =>
    kind === "detail" ? printDetail(cleanText(note), isVerbose, io) : io.err(cleanText(note));
  const ask = <T>(query: (room: Room) => Promise<T>) =>
    withRoom({ ...flags, keepsRights: true }, io, query);
  const modelSources = async (): Promise<ModelSources> => ({
    local: await openLocalModels(io),
    publishedModels: () => ask((room) => room.publishedModels()),
    trainingFault: (jobId) => ask((room) => room.trainingFault(jobId)),
    tell,
  });
  return {
    maps: settings.get("maps")?.value ?? [],
    ignoreFlags: settings.get("ignore_flags")?.value,
    mounts: await openMounts(settings),
    env: io.env,
    tell,
    trainingModels: (jobId, runner) => ask((room) => room.trainingModels(jobId, runner)),
    chooseModels: async (names) => chooseModels(names, await modelSources()),
    chooseResumed: async (names) => chooseResumed(names, await modelSources()),
  };
}

/** Returns this computer's models, which need no room. */
export async function openLocalModels(io: Io): Promise<LocalModels> {
  return (await localJobsOf(io)).models((note) => io.err(cleanText(note)));
}
