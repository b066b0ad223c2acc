/** Resolves `--model` values that are not paths: `latest`, a run name, a job or a published name. */

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { Failure } from "../../base/failure.ts";
import { isJobId, type JobId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { resultsDigest } from "../../keeper/task_order.ts";
import { isWithin } from "../../os/platform/paths.ts";
import {
  isPublicationId,
  LATEST_MODEL,
  modelNameSchema,
  PUBLISHED_STEPS_MAX,
} from "../../protocol/job/publication.ts";
import { ConfigError } from "../../settings/setting.ts";
import { pipelineName } from "../../sleap/config/model_pipeline.ts";
import { selectModels } from "../../sleap/labels/model_folder.ts";
import { asUsageError } from "../requests/input_option.ts";
import { isModelName } from "../requests/named_files.ts";
import { projectFolderOf } from "../requests/result_place.ts";
import { type ChosenModels, modelFilesOf, type ModelNames } from "../requests/training_models.ts";
import { type LocalModel, type LocalModels, modelOf, type ModelStep } from "./local_models.ts";
import { findPublished, type PublishedModel } from "./published_models.ts";
import { publishedFiles } from "./publishing.ts";

/** Candidates that an error lists. */
const LISTED_MAX = 8;

/** Where names are looked up. */
export interface ModelLookup {
  readonly local: LocalModels;
  /** The project folders. The first that has models counts. */
  readonly projects: readonly string[];
  tell(note: string): void;
}

/**
 * Resolves the values of `--model`, and tells the user each choice. The project is the current
 * folder, or else that of the first input.
 *
 * @param published Returns the room's publications. Called only if a value could name one.
 * @throws {UsageError} If a value names no model, or several.
 */
export async function chooseModels(
  { models: texts, files: [file = ""], runner }: ModelNames,
  sources: Omit<ModelLookup, "projects">,
  published: () => Promise<readonly PublishedModel[]>,
): Promise<ChosenModels> {
  const projects = [resolve("."), ...existsSync(file) ? [await projectFolderOf(file)] : []];
  const lookup = { ...sources, projects };
  const models: string[] = [];
  for (const text of texts) {
    const chosen = isModelName(text) ? await chooseModel(text, lookup, published) : undefined;
    if (typeof chosen === "string") {
      if (texts.length === 1) return { models: [], after: chosen };
      throw new UsageError(
        `--model ${text} is on the workers, and cannot be combined with another --model. ` +
          "Publish a pair under one name.",
      );
    }
    if (chosen !== undefined && chosen.runner !== runner) {
      throw new UsageError(
        `${text} is for the ${chosen.runner} runner. Add --runner ${chosen.runner}.`,
      );
    }
    models.push(...chosen?.steps.map(({ folder }) => folder) ?? [text]);
  }
  return { models, after: undefined };
}

/**
 * Returns the model or pair on this computer that paths or names stand for.
 *
 * @throws {UsageError} If there is none, or they are not one pipeline.
 */
export async function requireLocalModel(
  texts: readonly string[],
  lookup: ModelLookup,
): Promise<LocalModel> {
  const steps = new Map<string, ModelStep>();
  for (const text of texts) {
    const found = isModelName(text)
      ? (await findLocal(text, lookup))?.steps ?? await notDownloaded(text, lookup)
      : await asUsageError(text, () => lookup.local.stepsIn(text));
    if (found.length === 0) {
      throw badInput(`${text} is not a folder with a trained model. Check the path.`);
    }
    for (const step of found) steps.set(step.folder, step);
  }
  const model = modelOf([...steps.values()]);
  if (model === undefined) throw new UsageError("Name a model, such as `latest` or its folder.");
  await asUsageError(model.name, () => selectModels([...steps.keys()], modelFilesOf(model.runner)));
  if (steps.size <= PUBLISHED_STEPS_MAX) return model;
  throw badInput(`These are ${steps.size} models. Name one model, or a pair.`);
}

async function chooseModel(
  text: string,
  lookup: ModelLookup,
  published: () => Promise<readonly PublishedModel[]>,
): Promise<LocalModel | JobId> {
  if (isJobId(text) && isPublicationId(text)) return text;
  const own = await findLocal(text, lookup) ?? await findTraining(text, lookup);
  const all = !modelNameSchema.safeParse(text).success
    ? []
    : await published().catch((cause: unknown) => {
      if (!(cause instanceof Failure || cause instanceof ConfigError)) throw cause;
      // A model of one's own also runs on older workers, and can wait for one.
      if (own !== undefined && cause instanceof Failure && cause.kind === "no_worker") return [];
      if (own !== undefined) throw cause;
      throw new UsageError(
        `The model folder ${text} does not exist, and published models cannot be listed: ${cause.message}`,
        { cause, kind: "bad_input" },
      );
    });
  const shared = findPublished(text, all);
  if (own === undefined) return shared?.id ?? notFound(text);
  if (shared === undefined || shared.state === "withdrawn") return own;
  const digest = typeof own === "string"
    ? undefined
    : resultsDigest((await publishedFiles(own)).inputs);
  if (digest === shared.model.digest) return own;
  throw new UsageError(
    `${text} names both your run and a different model that ${shared.by} has published. Use ` +
      `--model ${shared.id} for the published one, or ${
        typeof own === "string" ? own : handleOf(own)
      } for yours.`,
  );
}

async function findLocal(text: string, lookup: ModelLookup): Promise<LocalModel | undefined> {
  const { local, projects, tell } = lookup;
  const { project = resolve("."), models = [] } = await firstProject(lookup) ?? {};
  const isMatch = ({ name, runName, jobId }: LocalModel) =>
    [name, runName].includes(text) || isIdPrefix(text, jobId);
  const [newest] = models;
  if (text === LATEST_MODEL && newest === undefined) {
    throw badInput(
      `There is no trained model in ${
        [...new Set(projects)].join(" or ")
      }. Change to the project's ` +
        "folder, or use --after JOB for a training that has not finished.",
    );
  }
  let found = text === LATEST_MODEL
    ? models.filter((one) => one === newest || (one.jobId && one.jobId === newest?.jobId))
    : models.filter(isMatch);
  if (found.length === 0) found = (await local.list(undefined)).filter(isMatch);
  const [model, ...others] = found;
  if (model === undefined) return undefined;
  if (others.length > 0) {
    const listed = found.slice(0, LISTED_MAX).map((one) =>
      found.some((other) => other !== one && other.name === one.name) ? handleOf(one) : one.name
    );
    throw new UsageError(
      `${text} stands for ${found.length} models. Name one of them: ${listed.join(", ")}. ` +
        "`sleap-rtc models` compares them.",
    );
  }
  const type = pipelineName(model.steps.map(({ type }) => type));
  tell(`${text} is the ${type} model ${model.name}${model.jobId ? `, from ${model.jobId}` : ""}`);
  const newer = (await local.trainings()).find(({ jobId, runName, submittedAtMs, folder }) =>
    jobId !== model.jobId && submittedAtMs > model.trainedAtMs &&
    (text === LATEST_MODEL ? isWithin(project, folder) : runName === text)
  );
  if (newer !== undefined) {
    tell(`Warning: The newer training ${newer.jobId} has no model here yet.`);
  }
  return model;
}

async function firstProject(
  { local, projects }: ModelLookup,
): Promise<{ project: string; models: LocalModel[] } | undefined> {
  for (const project of new Set(projects)) {
    const models = await local.list(project);
    if (models.length > 0) return { project, models };
  }
  return undefined;
}

/** Returns a training whose models are not on this computer. Workers know those of other computers. */
async function findTraining(text: string, { local }: ModelLookup): Promise<JobId | undefined> {
  const ids = (await local.trainings())
    .filter(({ jobId, runName }) => runName === text || isIdPrefix(text, jobId)).map(({ jobId }) =>
      jobId
    );
  if (ids.length <= 1) return ids[0] ?? (isJobId(text) ? text : undefined);
  throw new UsageError(
    `${text} stands for ${ids.length} trainings. Name one of them: ${
      ids.slice(0, LISTED_MAX).join(", ")
    }.`,
  );
}

async function notDownloaded(text: string, lookup: ModelLookup): Promise<never> {
  const id = await findTraining(text, lookup) ?? notFound(text);
  throw badInput(
    `The model of ${id} is not on this computer. Run \`sleap-rtc follow ${id}\` first.`,
  );
}

function isIdPrefix(text: string, id: JobId | undefined): boolean {
  return /^job-./.test(text) && id?.startsWith(text) === true;
}

/** Returns words that name exactly this model. */
function handleOf({ steps }: LocalModel): string {
  return steps.map(({ folder }) => folder).join(" with ");
}

function notFound(text: string): never {
  throw badInput(
    `The model folder ${text} does not exist, and no model has that name. Run \`sleap-rtc models\` to list them.`,
  );
}

function badInput(message: string): UsageError {
  return new UsageError(message, { kind: "bad_input" });
}
