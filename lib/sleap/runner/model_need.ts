/**
 * Decides which sleap-nn a trained model needs. The oldest supported release passes a head's keys to
 * a constructor, which fails on a new one. It ignores other new keys, and would then prepare frames
 * differently than the training did. So a model of a later release runs on it only if each new key is
 * known to have no effect.
 */

import { quote } from "../../base/text.ts";
import { NEED_REASON_MAX, type TrainerNeed } from "../../protocol/job/run.ts";
import { type UnknownKey, unknownKeys } from "../config/config_keys.ts";
import { writerVersion } from "../config/writer_version.ts";
import { compareVersions, NEXT_GENERATION, OLDEST_SUPPORTED } from "./sleap_nn_version.ts";

/** The weights of a model that was exported for sharing. */
export const SAFETENSORS_NAME = "model.safetensors";

/** The keys that shape a network, its input, or the tensors in its checkpoint. */
const OF_PREDICTION = anyOf(
  "model_config\\..*",
  "data_config\\.preprocessing\\..*",
  "trainer_config\\.(distillation|chain_losses|dataset_residual_rank|qat)",
);
/** Those of them that only a training reads, or that depend on another key which turns them on. */
const INERT = anyOf(
  "model_config\\.init_from",
  "model_config\\.backbone_config\\.unet\\.prompt_(sigma|vis_power)",
  "data_config\\.preprocessing\\.(crop_bbox|crop_truncate|oriented_crop|prompt(?!_mode))_\\w+",
  "data_config\\.preprocessing\\.(gpu_confmaps|file_scales)",
);
/** The values with which a new key keeps the earlier behaviour. */
const UNCHANGED: readonly unknown[] = [null, false, 0, "legacy", "letterbox"];
const WITHIN_HEAD = /^model_config\.head_configs\.\w+\./;

/** What a model's folder says about it. */
export interface ModelFacts {
  readonly names: readonly string[];
  /** The text of its training configuration; empty if it has none. */
  readonly config: string;
  /** The text that describes an ONNX or TensorRT export. */
  readonly exportMetadata?: string | undefined;
}

/** Returns `undefined` if every supported release can run the model. */
export function modelNeed({ names, config, exportMetadata }: ModelFacts): TrainerNeed | undefined {
  const exporter = laterWriter(exportMetadata ?? "");
  const trainer = laterWriter(config);
  const key = trainer && unknownKeys(config, OLDEST_SUPPORTED).find(changesPrediction)?.path.at(-1);
  return greatestNeed([
    names.includes(SAFETENSORS_NAME)
      ? { version: NEXT_GENERATION, reason: `a model has its weights in ${SAFETENSORS_NAME}` }
      : undefined,
    exporter ? needOf(exporter, `a model was exported by sleap-nn ${exporter}`) : undefined,
    trainer && key
      ? needOf(trainer, `a model from sleap-nn ${trainer} has the key ${quote(key)}`)
      : undefined,
  ]);
}

/** Returns the first of the needs with the newest version. */
export function greatestNeed(needs: readonly (TrainerNeed | undefined)[]): TrainerNeed | undefined {
  return needs.flatMap((need) => need ?? [])
    .toSorted((one, other) => compareVersions(other.version, one.version))[0];
}

/** Returns the version that wrote a text, if it is later than the oldest supported one. */
function laterWriter(text: string): string | undefined {
  const writer = writerVersion(text);
  return writer && compareVersions(writer, OLDEST_SUPPORTED) > 0 ? writer : undefined;
}

function changesPrediction({ path, value }: UnknownKey): boolean {
  const key = path.join(".");
  if (WITHIN_HEAD.test(key)) return true;
  return OF_PREDICTION.test(key) && !INERT.test(key) && !UNCHANGED.includes(value);
}

/** Any release of the writer's series will do, unless the oldest supported one is among them. */
function needOf(writer: string, reason: string): TrainerNeed {
  const [major = 0, minor = 0, patch = 0] = writer.split(".").map((part) => parseInt(part) || 0);
  const first = `${major}.${minor}.0`;
  const isLaterSeries = compareVersions(first, OLDEST_SUPPORTED) > 0;
  return {
    version: isLaterSeries ? first : `${major}.${minor}.${patch}`,
    reason: reason.slice(0, NEED_REASON_MAX),
  };
}

function anyOf(...patterns: string[]): RegExp {
  return new RegExp(`^(${patterns.join("|")})$`);
}
