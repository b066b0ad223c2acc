/** Supplies the settings and models for planning a job, and submits or dry-runs the plan. */

import { type PlanSettings, readPlanSettings } from "../../api/plan_settings.ts";
import type { Planner } from "../../api/planner.ts";
import type { Room } from "../../api/room.ts";
import type { NoteListener } from "../../base/note.ts";
import type { PreparedPlan } from "../../client/submit/prepared_plan.ts";
import { requireNewFolder } from "../../os/folder_occupant.ts";
import { dropPermissions, keepPermissionsFor } from "../../os/permissions.ts";
import type { JobPlan } from "../../planning/job_plan.ts";
import { loadConfig } from "../../settings/config.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { mountsOf } from "../option/mount_option.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { printDetail } from "../terminal/output_style.ts";
import { dryRunReport } from "../view/dry_run.ts";
import { localJobsOf } from "./job_option.ts";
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
    using turn = flags.dryRun ? undefined : await room.submissionTurn(plan, { allowsSecond });
    // The folder may have the results that the job has begun to save, completes or replaces.
    const mayHaveResults = turn?.repeats !== undefined ||
      description?.kind === "track" && (description.resume || description.replace);
    if (!plan.isBatch && !flags.dryRun && !mayHaveResults && description?.output !== undefined) {
      await requireNewFolder(description.output);
    }
    await using prepared = await room.prepare(plan, { isDryRun: flags.dryRun, turn });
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
 * @throws {ConfigError} If a setting is invalid.
 */
export async function planSettings(
  flags: Pick<SubmissionFlags, "mounts" | "verbose"> & { readonly dryRun?: boolean },
  io: Io,
): Promise<PlanSettings> {
  const { mounts = [], verbose, dryRun = false } = flags;
  const mounted = { "worker.mounts": { value: mountsOf(mounts), from: "--mount" } };
  const config = await loadConfig(mounts.length === 0 ? {} : mounted, io.env);
  const tell: NoteListener = (note, kind) =>
    kind === "detail"
      ? printDetail(cleanText(note), verbose || dryRun, io)
      : io.err(cleanText(note));
  return await readPlanSettings(config, { env: io.env, tell });
}

/** @param isVerbose Whether to print the notes that need no action. */
export async function openPlanner(
  flags: SubmissionFlags,
  io: Io,
  isVerbose = flags.verbose,
): Promise<Planner> {
  const { Planner } = await import("../../api/planner.ts");
  return new Planner(
    await planSettings({ ...flags, verbose: isVerbose }, io),
    await localJobsOf(io),
    (query) => withRoom({ ...flags, keepsRights: true }, io, query),
  );
}
