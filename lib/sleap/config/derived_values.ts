/**
 * Knows the values that sleap-nn derives from the labels when it starts, if a configuration leaves
 * them unset. Each process derives them anew, and a checkpoint does not record them. Weights that
 * continue under other values give wrong results without an error: with another order of the
 * identities, every animal gets another's name.
 */

import { z } from "zod";
import { settingsIn } from "./legacy_config.ts";
import { valueAt } from "./yaml_text.ts";

/** A key of a configuration with its new value. */
export interface FixedValue {
  readonly path: readonly string[];
  readonly value: unknown;
}

const HEADS = ["model_config", "head_configs"];
/** The layer that tells animals apart, by model type. */
const IDENTITY_LAYERS: ReadonlyMap<string, string> = new Map([
  ["multi_class_topdown", "class_vectors"],
  ["multi_class_bottomup", "class_maps"],
]);
/** The keys of an output layer that give its channels their meaning, besides parts and identities. */
const CHANNEL_KEYS = ["categories", "anchor_sizes"];
const PREPROCESSING_KEYS = [
  ...["max_height", "max_width", "crop_size", "crop_bbox_min_size"],
  ...["tiling.tile_size", "tiling.overlap", "tiling.samples_per_frame"],
].map((key) => `data_config.preprocessing.${key}`.split("."));

/** The seed of the random split into training and validation frames. */
export const SEED_KEY: readonly string[] = ["trainer_config", "seed"];
/** The edges by which a bottom-up model groups body parts, in the order of its channels. */
export const EDGES_KEY: readonly string[] = [...HEADS, "bottomup", "pafs", "edges"];

const namesSchema = z.array(z.coerce.string()).min(1);
const layersSchema = z.record(z.string(), z.unknown()).catch({});

/** Returns the key that lists a model's identities, or `undefined` if its type has none. */
export function classesKey(modelType: string): readonly string[] | undefined {
  const layer = IDENTITY_LAYERS.get(modelType);
  return layer === undefined ? undefined : [...HEADS, modelType, layer, "classes"];
}

/** Returns the identities that a configuration lists under `key`, in the order of the channels. */
export function classesIn(text: string, key: readonly string[]): readonly string[] | undefined {
  return namesSchema.safeParse(valueAt(settingsIn(text), key)).data;
}

/**
 * Returns the order of identities for a training that continues the output layers of a model.
 * A configuration may rename an identity in its place. It cannot move one, because the weights stay.
 *
 * @param earlier The identities of that model.
 * @param listed The identities in the new configuration. SLEAP lists them in the labels' order.
 * @returns `undefined` if `listed` does not fit the model.
 *
 * @example
 * ```ts
 * import { deepEqual, equal } from "node:assert/strict";
 * deepEqual(continuedClasses(["male", "female"], ["female", "male"]), ["male", "female"]);
 * deepEqual(continuedClasses(["a", "b"], ["a", "female"]), ["a", "female"]);
 * equal(continuedClasses(["a", "b"], ["b", "c"]), undefined);
 * ```
 */
export function continuedClasses(
  earlier: readonly string[],
  listed: readonly string[] = [],
): readonly string[] | undefined {
  if (listed.every((name) => earlier.includes(name))) return earlier;
  const isRenaming = listed.length === earlier.length &&
    listed.every((name, at) => name === earlier[at] || !earlier.includes(name));
  return isRenaming ? listed : undefined;
}

/**
 * Returns the values of an earlier model for the derived keys that `text` leaves unset.
 *
 * @param earlier.config The configuration that sleap-nn has saved with that model.
 * @param earlier.isResumed A new training from pretrained weights takes only the values that belong
 *   to the output layers.
 */
export function inheritedSettings(
  { text, modelType }: { readonly text: string; readonly modelType: string },
  earlier: { readonly config: string; readonly isResumed: boolean },
): FixedValue[] {
  const saved = settingsIn(earlier.config);
  const settings = settingsIn(text);
  const head = [...HEADS, modelType];
  const channelKeys = Object.keys(layersSchema.parse(valueAt(saved, head)))
    .flatMap((layer) => CHANNEL_KEYS.map((key) => [...head, layer, key]));
  return [...channelKeys, ...earlier.isResumed ? [...PREPROCESSING_KEYS, SEED_KEY] : []]
    .filter((path) => isUnset(valueAt(settings, path)))
    .map((path) => ({ path, value: valueAt(saved, path) }))
    .filter(({ value }) => !isUnset(value));
}

function isUnset(value: unknown): boolean {
  return value === undefined || value === null;
}
