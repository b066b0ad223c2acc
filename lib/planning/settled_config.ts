/**
 * Writes into a training's configurations the values that every process of it must share: after a
 * move, a restart or a resume, and on each GPU. `derived_values.ts` has the reason.
 */

import { randomInt } from "node:crypto";
import { errorMessage } from "../base/error_message.ts";
import { badInput } from "../base/usage_error.ts";
import {
  classesIn,
  classesKey,
  continuedClasses,
  EDGES_KEY,
  type FixedValue,
  inheritedSettings,
  SEED_KEY,
} from "../sleap/config/derived_values.ts";
import { editSettings, settingsIn } from "../sleap/config/legacy_config.ts";
import { readSavedTraining } from "../sleap/config/saved_training.ts";
import { valueAt } from "../sleap/config/yaml_text.ts";
import type { PackageDetails } from "../sleap/labels/training_package.ts";
import { withLabelsFile } from "../sleap/labels/slp/labels_file.ts";
import { usedTrackNames } from "../sleap/labels/slp/used_tracks.ts";
import { someNames } from "../text/name_list.ts";
import type { ConfigSource } from "./config_option.ts";
import { trainingSelection } from "./frame_selection.ts";
import { edgeNames, type LabelsInfo } from "./further_labels.ts";
import { type EarlierModel, earlierModelOf } from "./resumed_model.ts";

/** NumPy and Lightning take seeds of 32 bits. */
const SEEDS = 2 ** 31;

/** @throws {UsageError} If the labels do not fit a configuration, or the model that it continues. */
export async function settleConfigs(
  configs: readonly ConfigSource[],
  labels: LabelsInfo,
): Promise<ConfigSource[]> {
  const drawnSeed = { path: SEED_KEY, value: randomInt(SEEDS) };
  const settled: ConfigSource[] = [];
  for (const config of configs) {
    const earlier = await earlierModelOf(config);
    const inherited = earlier?.config === undefined
      ? []
      : inheritedSettings(config, { config: earlier.config, isResumed: earlier.isResumed });
    settled.push(withSettings(config, [
      // Null asks for a random split. An inherited seed comes later, and so replaces this one.
      ...valueAt(settingsIn(config.text), SEED_KEY) === null ? [drawnSeed] : [],
      ...inherited,
      ...await classSettings(config, earlier, labels),
      ...await edgeSettings(config, labels.training[0]),
    ]));
  }
  return settled;
}

function withSettings(config: ConfigSource, settings: readonly FixedValue[]): ConfigSource {
  const current = settingsIn(config.text);
  const changes = settings.filter(({ path, value }) =>
    JSON.stringify(valueAt(current, path)) !== JSON.stringify(value)
  );
  if (changes.length === 0) return config;
  try {
    return { ...config, text: editSettings(config.text, changes) };
  } catch (error) {
    const lines = changes.map(({ path, value }) => `${path.join(".")}: ${JSON.stringify(value)}`);
    throw badInput(
      `Cannot complete ${config.file} (${errorMessage(error)}). Set ${lines.join(" and ")} in it.`,
    );
  }
}

async function classSettings(
  config: ConfigSource,
  earlier: EarlierModel | undefined,
  { training, validation }: LabelsInfo,
): Promise<FixedValue[]> {
  const path = classesKey(config.modelType);
  if (path === undefined) return [];
  const withPredicted = trainingSelection(config, validation.length > 0).packed === "all";
  const files = [];
  for (const { path } of [...training, ...validation]) {
    const tracks = await withLabelsFile(path, "r", (file) => usedTrackNames(file, withPredicted));
    files.push({ path, tracks });
  }
  const listed = classesIn(config.text, path);
  const classes = earlier === undefined
    ? listed ?? [...new Set(files.flatMap(({ tracks }) => tracks))]
    : earlierClasses(earlier, path, listed);
  for (const file of files) {
    const unknown = file.tracks.filter((name) => !classes.includes(name));
    if (unknown.length === 0) continue;
    const known = earlier === undefined ? config.file : `the model in ${earlier.weights}`;
    const advice = earlier === undefined ? `set ${path.join(".")} to null` : newStart(earlier);
    throw badInput(
      `${file.path} has labelled animals called ${someNames(unknown)}, but ${known} knows only ` +
        `${someNames(classes)}. Correct their tracks in SLEAP, or ${advice}.`,
    );
  }
  return [{ path, value: classes }];
}

function earlierClasses(
  earlier: EarlierModel,
  key: readonly string[],
  listed: readonly string[] | undefined,
): readonly string[] {
  const saved = earlier.config === undefined ? undefined : classesIn(earlier.config, key);
  if (saved === undefined) {
    if (listed !== undefined) return listed;
    throw badInput(
      `The order of the identities in ${earlier.weights} is unknown, because it has no ` +
        `training_config.yaml beside it that lists them. Put that file there, list them in ` +
        `${key.join(".")}, or ${newStart(earlier)}.`,
    );
  }
  const classes = continuedClasses(saved, listed);
  if (classes !== undefined) return classes;
  throw badInput(
    `${key.join(".")} lists ${someNames(listed ?? [])}, but the model in ${earlier.weights} has ` +
      `learnt ${someNames(saved)}. Set it to null, or ${newStart(earlier)}.`,
  );
}

function newStart({ isResumed }: EarlierModel): string {
  return isResumed
    ? "train a new model without --resume"
    : "set model_config.pretrained_head_weights to null";
}

/** sleap-nn trains on the skeleton's edges in their order, but predicts with the configuration's. */
async function edgeSettings(
  { file, text }: ConfigSource,
  labels: PackageDetails,
): Promise<FixedValue[]> {
  const { edges: listed } = readSavedTraining(text);
  if (listed === undefined) return [];
  const edges = await edgeNames(labels);
  const sorted = (list: readonly (readonly string[])[]) =>
    list.map((edge) => edge.join("-")).toSorted().join(", ");
  if (sorted(listed) === sorted(edges)) return [{ path: EDGES_KEY, value: edges }];
  throw badInput(
    `${file} lists the edges ${sorted(listed)}, but the skeleton of ${labels.path} has ` +
      `${sorted(edges)}. Set ${EDGES_KEY.join(".")} to null.`,
  );
}
