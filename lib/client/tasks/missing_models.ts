/** Finds the models that a finished job lacks, even before its results are downloaded. */

import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { RequestInfo } from "../../results/provenance.ts";
import { wasStopped } from "../../keeper/core/job_summary.ts";
import { taskState } from "../../keeper/core/task_record.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { JobContext } from "../connection/job_context.ts";
import type { LocalStore } from "../local/local_store.ts";
import { type JobModel, jobModels, type MissingModels, missingModels } from "../view/job_models.ts";
import { knownTasks } from "./job_tasks.ts";
import { RunPeek } from "./run_peek.ts";
import { recordedInfo } from "./run_record.ts";

/** Timeout for a worker to list a run's results. After it, no model is reported as missing. */
const LISTING_MS = 10 * SECOND_MS;

/** Returns the names of a job's models, with the facts of its submission. */
export async function findJobModels(
  id: JobId,
  context: JobContext,
  given?: RequestInfo,
): Promise<JobModel[]> {
  const tasks = knownTasks(id, context.keeper);
  const info = tasks[0]?.info;
  if (info === undefined || !kindTraits(info.kind).trains) return [];
  const details = given ??
    (await context.store.submission(parentJobId(id)))?.tasks[0]?.request_facts ??
    (info.part ? undefined : await recordedInfo(id, context, context.options.signal));
  return jobModels(id, tasks, details);
}

/**
 * Returns the models that a subscribed job lacks.
 *
 * @param isStopped Set if its worker has just confirmed a stop, which the record may not say yet.
 */
export async function findMissingModels(
  id: JobId,
  context: JobContext,
  info?: RequestInfo,
  { isStopped = false } = {},
): Promise<MissingModels | undefined> {
  const tasks = knownTasks(id, context.keeper);
  const isCut = isStopped || wasStopped(tasks);
  const hasEndedEarly = isCut ||
    tasks.some((task) => ["failed", "cancelled"].includes(taskState(task)));
  const models = hasEndedEarly ? await findJobModels(id, context, info) : [];
  if (models.length < 2) return undefined;
  const paths = tasks[0]?.info.part !== undefined
    ? undefined
    : (await context.store.tasks.read(id)).run?.saved?.files.map(({ path }) => path) ??
      (isCut ? await listResults(id, context) : undefined);
  return missingModels(id, tasks, models, paths);
}

async function listResults(id: JobId, context: JobContext): Promise<readonly string[] | undefined> {
  const { signal, log } = context.options;
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(new Error("The worker is too slow")), LISTING_MS);
  try {
    return (await new RunPeek(id, context).overview(AbortSignal.any([signal, late.signal])))
      .results;
  } catch (error) {
    signal.throwIfAborted();
    log.write("warning", `Cannot tell whether ${id} has all its models: ${errorMessage(error)}`);
    return undefined;
  } finally {
    clearTimeout(timer);
  }
}

/** Returns the models that the downloaded results of a stopped or failed task lack. Asks no worker. */
export async function missingFromDownload(
  id: JobId,
  store: LocalStore,
): Promise<MissingModels | undefined> {
  const { run: known } = await store.tasks.read(id);
  if (known === undefined || known.heard.done === "whole" || parentJobId(id) !== jobOfRunId(id)) {
    return undefined;
  }
  const jobId = jobOfRunId(id);
  const paths = known.saved?.files.map(({ path }) => path);
  return missingModels(jobId, [], jobModels(jobId, [], known.request_facts), paths);
}
