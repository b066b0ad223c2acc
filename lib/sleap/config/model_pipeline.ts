/** Decides which trained models can predict together. */

import { z } from "zod";
import { settingsIn } from "./legacy_config.ts";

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
  return Object.entries(headsIn(config)).find(([, head]) => head !== null)?.[0];
}

const partHeadSchema = z.object({
  confmaps: z.object({ part_names: z.array(z.unknown()).min(1) }),
});

/** Returns the number of body parts that a trained model finds, if its configuration lists them. */
export function bodyPartCountIn(config: string): number | undefined {
  const head = Object.values(headsIn(config)).find(Boolean);
  return partHeadSchema.safeParse(head).data?.confmaps.part_names.length;
}

function headsIn(config: string): Record<string, unknown> {
  return headsSchema.safeParse(settingsIn(config)).data?.model_config.head_configs ?? {};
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
