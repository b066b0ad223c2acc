/** Decides which trained models can predict together. */

import { z } from "zod";
import { readLegacyConfig } from "./legacy_config.ts";
import { readYaml } from "./yaml_text.ts";

/** The type of an ONNX or TensorRT export, which contains a complete pipeline. */
export const EXPORTED = "exported";

/** Model types that need no other model. */
const COMPLETE = [
  "single_instance",
  "bottomup",
  "multi_class_bottomup",
  "bottomup_segmentation",
  "semantic_segmentation",
  EXPORTED,
];
/** Model types that need the animals' places from another model. */
const SECOND_STEPS = ["centered_instance", "multi_class_topdown", "centered_instance_segmentation"];

/** The two steps of a top-down pipeline. Each takes one model. */
const STEPS = [
  [...COMPLETE, "centroid", "bbox_centernet", "bbox_ssd"],
  [...COMPLETE, ...SECOND_STEPS],
];

/** SLEAP's pipelines, as `train --type` names them. */
export const PIPELINE_TYPES = [
  "single",
  "topdown",
  "bottomup",
  "topdown-id",
  "bottomup-id",
] as const;

/** One of SLEAP's pipelines. */
export type PipelineType = typeof PIPELINE_TYPES[number];

/** The model types of each pipeline. */
export const PIPELINE_MODELS = {
  "single": ["single_instance"],
  "topdown": ["centroid", "centered_instance"],
  "bottomup": ["bottomup"],
  "topdown-id": ["centroid", "multi_class_topdown"],
  "bottomup-id": ["multi_class_bottomup"],
} as const satisfies Record<PipelineType, readonly string[]>;

const headsSchema = z.object({
  model_config: z.object({ head_configs: z.record(z.string(), z.unknown()) }),
});

/** Returns the type that a trained model's configuration names, such as `centroid`. */
export function modelTypeIn(config: string): string | undefined {
  const yaml = readYaml(config);
  if ("reason" in yaml) return undefined;
  const legacy = readLegacyConfig(yaml);
  if (legacy !== undefined && "modelType" in legacy) return legacy.modelType;
  const heads = headsSchema.safeParse(yaml.value).data?.model_config.head_configs ?? {};
  return Object.keys(heads).find((name) => heads[name] !== null);
}

const partsSchema = z.object({ part_names: z.array(z.unknown()).min(1) });
/** The head with the body parts is `confmaps`. In SLEAP 1.4, some types are that head themselves. */
const partHeadSchema = z.union([
  partsSchema,
  z.object({ confmaps: partsSchema }).transform(({ confmaps }) => confmaps),
]);
const anyHeadsSchema = z.union([
  headsSchema.transform(({ model_config }) => model_config.head_configs),
  z.object({ model: z.object({ heads: z.record(z.string(), z.unknown()) }) })
    .transform(({ model }) => model.heads),
]);

/** Returns the number of body parts that a trained model finds, if its configuration lists them. */
export function bodyPartCountIn(config: string): number | undefined {
  const yaml = readYaml(config);
  const heads = "reason" in yaml ? undefined : anyHeadsSchema.safeParse(yaml.value).data;
  return partHeadSchema.safeParse(Object.values(heads ?? {}).find(Boolean)).data?.part_names.length;
}

/** Whether two model types do the same step. sleap-nn would silently use only one of them. */
export function areSameStage(one: string | undefined, other: string | undefined): boolean {
  if (one === undefined || other === undefined) return false;
  return one === other || STEPS.some((step) => step.includes(one) && step.includes(other));
}

/** Whether a model of this type runs after another one. */
export function isSecondStep(type: string): boolean {
  return SECOND_STEPS.includes(type);
}

/** Returns the name of the pipeline that consists of these steps, or else their own names. */
export function pipelineName(types: readonly string[]): string {
  return PIPELINE_TYPES.find((name) => String(PIPELINE_MODELS[name]) === String(types)) ??
    types.join("+");
}
