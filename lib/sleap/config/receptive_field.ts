/** Compares how much of a frame a UNet sees at once with the size of the labelled animals. */

import { z } from "zod";
import type { VideoShape } from "../../protocol/job/video_source.ts";
import { readSettings } from "./legacy_config.ts";
import { isSecondStep, PIPELINE_MODELS } from "./model_pipeline.ts";

/** The model types that find body parts or centroids. Masks and boxes have no labelled points. */
const POSE_MODELS: readonly string[] = Object.values(PIPELINE_MODELS).flat();
/** The maximum strides of sleap-nn's named UNets. */
const PRESETS = new Map([["unet", 16], ["unet_medium_rf", 16], ["unet_large_rf", 32]]);

const sizeSchema = z.number().positive().optional().catch(undefined);
const unetSchema = z.object({
  max_stride: z.int().min(2).catch(16),
  convs_per_block: z.int().min(1).catch(2),
  kernel_size: z.int().min(1).catch(3),
});
/** The layers that determine a receptive field. */
export type Unet = z.infer<typeof unetSchema>;

const preprocessingSchema = z.object({
  scale: sizeSchema,
  max_height: sizeSchema,
  max_width: sizeSchema,
  crop_size: sizeSchema,
  crop_mode: z.unknown().optional(),
});

const networkSchema = z.object({
  model_config: z.object({
    backbone_config: z.preprocess(
      (name) =>
        PRESETS.has(String(name)) ? { unet: { max_stride: PRESETS.get(String(name)) } } : name,
      z.object({ unet: unetSchema }),
    ),
  }),
  data_config: z.object({ preprocessing: preprocessingSchema }).optional().catch(undefined),
});

/** A labelled animal. */
export interface AnimalSize {
  /** The longer side of its bounding box. */
  readonly lengthPx: number;
  /** The shape of its video, if the labels record it. */
  readonly frame: VideoShape | undefined;
}

/**
 * Returns the receptive field of a UNet's encoder in input pixels, as SLEAP's dialog draws it. Each
 * block has its convolutions and a 2 × 2 pooling, and doubles the reach of the layers after it.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * equal(receptiveField({ max_stride: 16, convs_per_block: 2, kernel_size: 3 }), 76);
 * ```
 */
export function receptiveField({ max_stride, convs_per_block, kernel_size }: Unet): number {
  return 1 + (convs_per_block * (kernel_size - 1) + 1) * (max_stride - 1);
}

/**
 * Returns a warning for each limit of a model's view that is smaller than the median animal. Other
 * backbones than the UNet have none, because their receptive fields are large or not known.
 */
export function viewWarnings(
  { text, modelType }: { readonly text: string; readonly modelType: string },
  animals: readonly AnimalSize[],
): string[] {
  const read = readSettings(text);
  if ("reason" in read || !POSE_MODELS.includes(modelType)) return [];
  const network = networkSchema.safeParse(read.value).data;
  if (network === undefined) return [];
  const { unet } = network.model_config.backbone_config;
  const input = network.data_config?.preprocessing ?? {};
  const strideKey = read.keyOf(["model_config", "backbone_config", "unet", "max_stride"]);
  const scaleKey = read.keyOf(["data_config", "preprocessing", "scale"]);
  const cropKey = read.keyOf(["data_config", "preprocessing", "crop_size"]);
  const animal = medianAnimal(animals, input);
  // In that mode, each animal's box is resized to the crop.
  if (animal === undefined || input.crop_mode === "bbox") return [];
  const { lengthPx, zoom } = animal;
  const fieldPx = (max_stride: number) =>
    receptiveField({ ...unet, max_stride }) / (zoom * (input.scale ?? 1));
  const warning = (view: string, viewPx: number, advice: string) =>
    Math.round(viewPx) >= Math.round(lengthPx) ? [] : [
      `Warning: the ${view} of the ${modelType} model (${Math.round(viewPx)} px) is smaller than ` +
      `a typical animal (${Math.round(lengthPx)} px). ${advice}`,
    ];
  let stride = unet.max_stride;
  while (Math.round(fieldPx(stride)) < Math.round(lengthPx)) stride *= 2;
  // The crop is taken before the scale applies.
  const cropPx = isSecondStep(modelType) ? (input.crop_size ?? Infinity) / zoom : Infinity;
  return [
    ...warning(
      "receptive field",
      fieldPx(unet.max_stride),
      `To cover it, train a new model with ${strideKey} set to ${stride}, or with a lower ${scaleKey}.`,
    ),
    ...warning("crop", cropPx, `Set ${cropKey} to null to fit it.`),
  ];
}

/** `zoom` is the factor by which sleap-nn fits the animal's frame to the common size of all frames. */
function medianAnimal(
  animals: readonly AnimalSize[],
  { max_height, max_width }: z.infer<typeof preprocessingSchema>,
): { readonly lengthPx: number; readonly zoom: number } | undefined {
  const largest = (side: "height" | "width") =>
    animals.reduce((most, { frame }) => Math.max(most, frame?.[side] ?? 0), 0);
  const height = max_height ?? largest("height");
  const width = max_width ?? largest("width");
  return animals.map(({ lengthPx, frame }) => ({
    lengthPx,
    zoom: frame?.height && frame.width ? Math.min(height / frame.height, width / frame.width) : 1,
  })).toSorted((one, other) => one.lengthPx * one.zoom - other.lengthPx * other.zoom)
    .at(animals.length >> 1);
}
