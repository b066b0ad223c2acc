/** Provides a minimal configuration for every model type that sleap-nn trains. */

const CONFMAPS = "confmaps: { sigma: 2.5, output_stride: 4 }";
const SEGMENTATION = "segmentation: { output_stride: 4 }";

/** The head configuration of each model type. */
const HEADS: Readonly<Record<string, string>> = {
  single_instance: CONFMAPS,
  centroid: CONFMAPS,
  centered_instance: CONFMAPS,
  bottomup: `${CONFMAPS}, pafs: { sigma: 8, output_stride: 4 }`,
  multi_class_bottomup: `${CONFMAPS}, class_maps: { sigma: 4, output_stride: 4 }`,
  multi_class_topdown: `${CONFMAPS}, class_vectors: { output_stride: 8 }`,
  bottomup_segmentation:
    `${SEGMENTATION}, center: { output_stride: 4 }, offsets: { output_stride: 4 }`,
  centered_instance_segmentation: SEGMENTATION,
  semantic_segmentation: SEGMENTATION,
  embedding:
    "embedding: { output_stride: 8, objective: { positives: { scope: tracklet }, negatives: { restrict_same_video: true } } }",
  bbox_centernet:
    "center: { output_stride: 4 }, size: { output_stride: 4 }, offset: { output_stride: 4 }",
  bbox_ssd: "ssd: { output_stride: 8, num_levels: 1 }",
};

/** The types of models that sleap-nn trains. */
export const MODEL_TYPES = Object.keys(HEADS);

/** Returns a minimal configuration for `head`, like a hand-written one. */
export function configFor(
  head: string,
  { epochs, steps }: { epochs: number; steps: number },
): string {
  return `model_config:
  backbone_config: { unet: { filters: 8, max_stride: 8, output_stride: 4 } }
  head_configs: { ${head}: { ${HEADS[head]} } }
trainer_config:
  min_train_steps_per_epoch: ${steps}
  train_steps_per_epoch: ${steps}
  max_epochs: ${epochs}
  optimizer: { lr: 0.003 }
`;
}
