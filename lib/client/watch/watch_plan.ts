/** Plans a watch, and pins its model by content, so that one study never mixes two models. */

import { dirname, join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { Failure, type FailureKind } from "../../base/failure.ts";
import type { NoteListener } from "../../base/note.ts";
import { SECOND_MS } from "../../base/time.ts";
import { UsageError } from "../../base/usage_error.ts";
import { digestFile, sha256OfText } from "../../files/transfer/file_digest.ts";
import { isClosedTask } from "../../keeper/core/task_record.ts";
import { namesIn } from "../../os/folder_content.ts";
import { HangGuard } from "../../os/disk/hang_guard.ts";
import { fromStartFolder, startFolder } from "../../os/start_folder.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import type { JobDescription } from "../../planning/job_description.ts";
import { type BatchPlan, type PlanContext, planFolders } from "../../planning/job_plan.ts";
import { isModelName, notAFolder } from "../../planning/named_files.ts";
import { modelFilesOf } from "../../planning/training_models.ts";
import { selectModels } from "../../sleap/labels/model_folder.ts";
import type { RoomConnection } from "../connection/job_context.ts";
import { findTrainingModels } from "../submit/awaited_training.ts";

/** How long a share may take to answer before it counts as away. */
export const SHARE_MS = 30 * SECOND_MS;
/** Higher: a watch starts later after an outage. Lower: it joins the room more often. */
const START_RETRY_MS_MAX = 15 * SECOND_MS;
const OUTAGES: readonly FailureKind[] = [
  "no_worker",
  "room_full",
  "server_unreachable",
  "worker_lost",
];

/** The batches of a watch. Its `files` are the folders. */
export interface WatchPlan extends BatchPlan {
  /** Identifies the model's files. Absent if workers provide them, by an ID that has one content. */
  readonly modelDigest: string | undefined;
}

/** The model that a watch was set up with has changed or is gone, which ends the watch. */
export class LostModel extends UsageError {
  constructor(message: string, cause?: unknown) {
    super(message, { cause, kind: "bad_input" });
  }
}

/** A folder that is missing or does not respond, and may be on a share that comes back. */
class AbsentFolder extends Error {}

/**
 * @param pinned The digest that the model had when a service was installed.
 * @throws {UsageError} If a folder, model or option cannot be used, or the model has another digest.
 */
export async function planWatch(
  description: JobDescription,
  context: PlanContext,
  pinned: string | undefined,
): Promise<WatchPlan> {
  const plan = await planFolders(description, context);
  const modelDigest = await digestModel(plan);
  if (pinned !== undefined && pinned !== modelDigest) throw changedModel(plan);
  return { ...plan, modelDigest };
}

/**
 * Like {@linkcode planWatch}, but waits out outages of the server, the workers and the shares.
 *
 * @throws {UsageError} If waiting cannot help.
 * @throws {Failure} If the room refuses this member, or an awaited training has failed.
 */
export async function awaitWatchPlan(
  description: JobDescription,
  context: PlanContext,
  pinned: string | undefined,
): Promise<WatchPlan> {
  if (description.kind !== "track") throw new Error("A watch must be a prediction");
  const guard = new HangGuard(SHARE_MS);
  // A service has checked its folders when it was installed.
  for (const folder of pinned === undefined ? description.files : []) {
    if (await isWrongName(folder, guard)) throw notAFolder(folder);
  }
  const told = new Set<string>();
  const tell: NoteListener = (note, kind) => {
    if (!told.has(note)) context.tell(note, kind);
    told.add(note);
  };
  for (let retryMs = SECOND_MS;; retryMs = Math.min(2 * retryMs, START_RETRY_MS_MAX)) {
    try {
      return await planPresentFolders(description, { ...context, tell }, pinned, guard);
    } catch (error) {
      const outage = outageIn(error);
      if (outage === undefined) throw error;
      tell(outage instanceof AbsentFolder ? outage.message : `Will keep trying: ${outage.message}`);
    }
    await new Promise((resolve) => setTimeout(resolve, retryMs));
  }
}

/**
 * Returns the plan for the next batch. A model on the workers is looked up again. They delete their
 * copy of a training's some time after its download, so the downloaded files then take its place.
 *
 * @throws {LostModel} If the model's files differ from those at the start, or it is gone for good.
 * @throws {Error} If the model cannot be used now, such as while its share is away.
 */
export async function nextBatchPlan(
  plan: WatchPlan,
  room: RoomConnection,
  guard: HangGuard,
): Promise<WatchPlan> {
  const { description, modelDigest } = plan;
  const { after } = description;
  // The size and the model of each batch would fill the log.
  const context = { ...plan.context, tell() {} };
  if (modelDigest !== undefined || after === undefined) {
    for (const folder of plan.modelFolders) await requireFolder(folder, guard);
    if (await digestModel(plan) !== modelDigest) throw changedModel(plan);
    return { ...plan, context };
  }
  if (isPublicationId(after)) {
    await findTrainingModels(room, after, description.runner).catch(async (error: unknown) => {
      // A publication that no live worker knows may come back with another worker.
      const all = error instanceof UsageError
        ? await (await room.open()).keeper.publications()
        : [];
      const isWithdrawn = all.some((task) => task.info.id === after && isClosedTask(task));
      throw isWithdrawn ? new LostModel(errorMessage(error), error) : error;
    });
    return { ...plan, context };
  }
  const trainingModels: PlanContext["trainingModels"] = (id, runner) =>
    findTrainingModels(room, id, runner).catch((error: unknown) => {
      const hasEnded = error instanceof Failure &&
        (error.kind === "job_failed" || error.kind === "job_cancelled");
      const isGone = hasEnded || error instanceof UsageError && outageIn(error) === undefined;
      throw isGone ? new LostModel(errorMessage(error), error) : error;
    });
  return await planPresentFolders(description, { ...context, trainingModels }, undefined, guard);
}

/** Plans all folders while only some are there. The others are watched from when they appear. */
async function planPresentFolders(
  description: BatchPlan["description"],
  context: PlanContext,
  pinned: string | undefined,
  guard: HangGuard,
): Promise<WatchPlan> {
  const { files, models } = description;
  const checks = await Promise.allSettled(files.map((file) => requireFolder(file, guard)));
  const present = files.filter((_, at) => checks[at]?.status === "fulfilled");
  for (const model of models) {
    if (pinned !== undefined || !await isWrongName(model, guard)) await requireFolder(model, guard);
  }
  // A model's name is looked up in the project around the first folder.
  const [first] = checks;
  if (first?.status === "rejected" && (present.length === 0 || models.some(isModelName))) {
    throw first.reason;
  }
  const plan = await planWatch({ ...description, files: present }, context, pinned);
  return {
    ...plan,
    description: { ...plan.description, files },
    files: files.filter((file) => plan.files.includes(file) || !present.includes(file)),
  };
}

/** @throws {AbsentFolder} If nothing answers at `path`. */
async function requireFolder(path: string, guard: HangGuard): Promise<void> {
  await guard.run(path, () => Deno.stat(path)).catch((cause: unknown) => {
    const problem = cause instanceof Deno.errors.NotFound
      ? "it does not exist"
      : errorMessage(cause);
    throw new AbsentFolder(`Waiting for ${path}: ${problem}`, { cause });
  });
}

/** A share that is away leaves a dangling link, or a folder above that is missing or empty too. */
async function isWrongName(given: string, guard: HangGuard): Promise<boolean> {
  const path = fromStartFolder(given);
  const isMissing = await guard.run(path, () => Deno.lstat(path)).then(
    () => false,
    (error: unknown) => error instanceof Deno.errors.NotFound,
  );
  const parent = dirname(path);
  if (!isMissing || parent === startFolder()) return isMissing;
  return await guard.run(parent, () => namesIn(parent, 1)).then(
    ({ length }) => length > 0,
    () => false,
  );
}

/** Returns the outage that is or has caused `error`, if any. */
function outageIn(error: unknown): Error | undefined {
  return [error, error instanceof UsageError ? error.cause : undefined].find((one): one is Error =>
    one instanceof AbsentFolder || one instanceof Failure && OUTAGES.includes(one.kind)
  );
}

function changedModel({ modelFolders }: BatchPlan): LostModel {
  return new LostModel(
    `The model in ${modelFolders.join(" and ")} has changed since the watch was set up. ` +
      "Restore its files, or start the watch or install the service again to use the new ones.",
  );
}

/** Depends on neither the names nor the order of the folders. */
async function digestModel({ modelFolders, description }: BatchPlan): Promise<string | undefined> {
  if (modelFolders.length === 0) return undefined;
  const steps: string[] = [];
  for (
    const { folder, names } of await selectModels(modelFolders, modelFilesOf(description.runner))
  ) {
    const files: string[] = [];
    for (const name of names) files.push(name, (await digestFile(join(folder, name))).sha256);
    steps.push(files.join(" "));
  }
  return sha256OfText(steps.toSorted().join("\n"));
}
