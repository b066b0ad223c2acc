/**
 * Default configurations for labels that come without one. The models and values are the defaults
 * of SLEAP's GUI (`sleap/training_profiles` in SLEAP 1.6), and the rest are sleap-nn's.
 */

import { PIPELINE_MODELS, type PipelineType } from "./model_pipeline.ts";

export interface DefaultConfig {
  readonly modelType: string;
  readonly text: string;
}

/** A model's hyperparameters. */
interface Model {
  /** Input scale. */
  readonly scale: number;
  /** Filters in the network's first layer. */
  readonly filters: number;
  /** Output stride: input pixels per output pixel. */
  readonly stride: number;
  /** The factor between the filters of two levels, as YAML. */
  readonly filtersRate: string;
  /** The stride of the deepest level. */
  readonly strideMax: number;
  /** The spread of a keypoint in the confidence maps, in pixels. */
  readonly sigma: number;
  /** The head besides the confidence maps, as YAML. */
  readonly head?: string;
}

type DefaultType = typeof PIPELINE_MODELS[PipelineType][number];

const PLAIN = { scale: 1, filters: 16, filtersRate: "2.0", strideMax: 16, stride: 2, sigma: 2.5 };
const WITH_IDENTITY = { ...PLAIN, filtersRate: "1.5", sigma: 1.5 };

const MODELS: Readonly<Record<DefaultType, Model>> = {
  single_instance: PLAIN,
  centroid: { ...PLAIN, scale: 0.5 },
  centered_instance: { ...PLAIN, filters: 24, stride: 4 },
  bottomup: {
    ...PLAIN,
    strideMax: 32,
    stride: 4,
    head: "pafs: { sigma: 75.0, output_stride: 8, loss_weight: 1.0 }",
  },
  multi_class_topdown: {
    ...WITH_IDENTITY,
    head:
      "class_vectors: { num_fc_layers: 3, num_fc_units: 64, output_stride: 16, loss_weight: 0.01 }",
  },
  multi_class_bottomup: {
    ...WITH_IDENTITY,
    strideMax: 8,
    head: "class_maps: { sigma: 50.0, output_stride: 4, loss_weight: 1.0 }",
  },
};

/** The models that see whole frames. The others see only crops around animals. */
const WHOLE_FRAME_MODELS: readonly string[] = [
  "single_instance",
  "centroid",
  "bottomup",
  "multi_class_bottomup",
];

/** What a training's labels contain. */
export interface LabelFacts {
  /** The most poses in one frame. It is 0 if the labels have only centroids. */
  readonly animals: number;
  readonly nodes: number;
  /** Whether any frame is marked as showing no animal. */
  readonly hasNegativeFrames: boolean;
}

/** Returns whether a model of this type can learn from frames that are marked as empty. */
export function takesNegativeFrames(modelType: string): boolean {
  return WHOLE_FRAME_MODELS.includes(modelType);
}

/**
 * Returns the configurations for such labels. Without a `type`, one animal gets a single-instance
 * model. Several get a top-down pair, or only its centroid model if there is one keypoint or none.
 */
export function defaultConfigs(labels: LabelFacts, type?: PipelineType): readonly DefaultConfig[] {
  const types = type === undefined ? suitableModels(labels) : PIPELINE_MODELS[type];
  return types.map((modelType) => configOf(modelType, labels));
}

function suitableModels({ animals, nodes }: LabelFacts): readonly DefaultType[] {
  if (animals === 1) return PIPELINE_MODELS.single;
  return animals === 0 || nodes === 1 ? ["centroid"] : PIPELINE_MODELS.topdown;
}

function configOf(modelType: DefaultType, { hasNegativeFrames }: LabelFacts): DefaultConfig {
  const negative = hasNegativeFrames && takesNegativeFrames(modelType)
    ? "\n  use_negative_frames: true"
    : "";
  const { scale, filters, filtersRate, strideMax, stride, sigma, head } = MODELS[modelType];
  const heads = [`confmaps: { sigma: ${sigma}, output_stride: ${stride} }`, head ?? []].flat();
  const text = `data_config:
  validation_fraction: 0.1${negative}
  preprocessing: { ensure_rgb: false, ensure_grayscale: false, scale: ${scale} }
  use_augmentations_train: true
  augmentation_config:
    geometric: { rotation_min: -180.0, rotation_max: 180.0, scale_min: 0.9, scale_max: 1.1, affine_p: 1.0 }
model_config:
  backbone_config:
    unet: { filters: ${filters}, filters_rate: ${filtersRate}, max_stride: ${strideMax}, output_stride: ${stride} }
  head_configs:
    ${modelType}: { ${heads.join(", ")} }
trainer_config:
  train_data_loader: { batch_size: 4, shuffle: true }
  val_data_loader: { batch_size: 4 }
  min_train_steps_per_epoch: 200
  max_epochs: 200
  visualize_preds_during_training: true
  optimizer: { lr: 0.0001 }
  lr_scheduler: { reduce_lr_on_plateau: { patience: 5, cooldown: 3, factor: 0.5, min_lr: 1.0e-08 } }
  early_stopping: { stop_training_on_plateau: true, patience: 10, min_delta: 1.0e-08 }
`;
  return { modelType, text };
}
