/** Tests which models need a later sleap-nn than the oldest supported one. */

import { equal, match } from "node:assert/strict";
import { type ModelFacts, modelNeed } from "../../../lib/sleap/runner/model_need.ts";

/** Some keys that sleap-nn 0.4.0a7 saves with every model, with their default values. */
const DEFAULTS = {
  preprocessing: {
    scale: 1,
    crop_pipeline: "legacy",
    resize_mode: "letterbox",
    crop_bbox_source: "gt",
    prompt_sigma: 16,
    oriented_crop: false,
    oriented_crop_anterior: 1.6,
    crop_truncate_shift: 0.25,
  },
  unet: { filters: 8, prompt_channels: 0, prompt_sigma: 16, prompt_vis_power: 1 },
  trainer: { precision: "32", save_preview: true, ema: { enabled: true }, distillation: null },
};

type Changes = Partial<Record<keyof typeof DEFAULTS | "heads" | "backbones", object>>;

function model(changes: Changes = {}, writer: string | null = "0.4.0a7"): ModelFacts {
  const config = {
    data_config: {
      supervise_occluded: true,
      preprocessing: { ...DEFAULTS.preprocessing, ...changes.preprocessing },
    },
    model_config: {
      init_from: { path: "earlier" },
      backbone_config: changes.backbones ??
        { unet: { ...DEFAULTS.unet, ...changes.unet }, dinov2_windowed: null },
      head_configs: changes.heads ??
        { single_instance: { confmaps: { sigma: 2 } }, bbox_detr: null },
    },
    trainer_config: { ...DEFAULTS.trainer, ...changes.trainer },
    sleap_nn_version: writer,
  };
  return { names: ["best.ckpt"], config: JSON.stringify(config, null, 1) };
}

const TOP_DOWN = { heads: { centered_instance: { confmaps: { probpose_head: false } } } };
const exportBy = (version: string) => `{\n "sleap_nn_version": "${version}"\n}`;

const harmless: [what: string, facts: ModelFacts][] = [
  ["a single-instance model of 0.4 with its defaults", model()],
  ["a centroid model of 0.4", model({ heads: { centroid: { confmaps: { sigma: 2 } } } })],
  ["a model of an old release with a key that is gone", model({ unet: { gone: 1 } }, "0.1.0")],
  ["a model without a configuration", { names: ["best.ckpt"], config: "" }],
  ["an export of 0.3.5", { names: ["model.onnx"], config: "", exportMetadata: exportBy("0.3.5") }],
];
for (const [what, facts] of harmless) {
  Deno.test(`every supported sleap-nn runs ${what}`, () => equal(modelNeed(facts), undefined));
}

const needs: [what: string, facts: ModelFacts, version: string, reason: RegExp][] = [
  ["a new key of its head, even if off", model(TOP_DOWN), "0.4.0", /0\.4\.0a7 .* "probpose_head"/],
  ["a new head", model({ heads: { bbox_detr: { queries: 9 } } }), "0.4.0", /"bbox_detr"/],
  ["a new backbone", model({ backbones: { dinov2_windowed: {} } }), "0.4.0", /"dinov2_windowed"/],
  ["another resizing", model({ preprocessing: { resize_mode: "stretch" } }), "0.4.0", /"resize_/],
  ["turned crops", model({ preprocessing: { oriented_crop: true } }), "0.4.0", /"oriented_crop"/],
  ["prompts", model({ preprocessing: { prompt_mode: "edges" } }), "0.4.0", /"prompt_mode"/],
  ["more input channels", model({ unet: { prompt_channels: 2 } }), "0.4.0", /"prompt_channels"/],
  ["extra tensors", model({ trainer: { dataset_residual_rank: 4 } }), "0.4.0", /"dataset_res/],
  [
    "a key that nobody knows yet",
    model({ preprocessing: { warp: 2 } }, "0.5.2"),
    "0.5.0",
    /"warp"/,
  ],
  ["a key of a patch release", model(TOP_DOWN, "0.3.7"), "0.3.7", /"probpose_head"/],
  ["shared weights", { names: ["model.safetensors"], config: "" }, "0.4.0", /model\.safetensors/],
  [
    "shared weights and a later key",
    { ...model(TOP_DOWN, "0.5.0"), names: ["model.safetensors"] },
    "0.5.0",
    /"probpose_head"/,
  ],
  [
    "an old configuration and a new export",
    { ...model({}, "0.3.5"), exportMetadata: exportBy("0.4.1") },
    "0.4.0",
    /exported by sleap-nn 0\.4\.1/,
  ],
];
for (const [what, facts, version, reason] of needs) {
  Deno.test(`a model with ${what} needs sleap-nn ${version}`, () => {
    equal(modelNeed(facts)?.version, version);
    match(modelNeed(facts)?.reason ?? "", reason);
  });
}
