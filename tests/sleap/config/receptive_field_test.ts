/** Tests the warnings about networks that see less than an animal. */

import { deepEqual, doesNotMatch, match } from "node:assert/strict";
import { receptiveField, viewWarnings } from "../../../lib/sleap/config/receptive_field.ts";
import { Scene } from "../../planning/labels_scene.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test("receptive fields equal those that sleap-nn computes", () => {
  const fields = [[8, 2, 3], [16, 2, 3], [32, 2, 3], [128, 2, 3], [16, 3, 5]]
    .map(([max_stride = 0, convs_per_block = 0, kernel_size = 0]) =>
      receptiveField({ max_stride, convs_per_block, kernel_size })
    );
  deepEqual(fields, [36, 76, 156, 636, 196]);
});

const config = (backbone: string, input = "") =>
  `model_config: { backbone_config: ${backbone} }\ndata_config: { preprocessing: { ${input} } }`;
const LEGACY =
  '{"model": {"backbone": {"unet": {"max_stride": 8}}, "heads": {}}, "data": {"preprocessing": {"input_scaling": 0.5}}}';

/** The model type, its configuration, the median animal's length, and the warning. */
const cases: [string, string, number, RegExp][] = [
  ["single_instance", config("unet"), 76, /^$/],
  ["single_instance", config("unet"), 77, /\(76 px\).*\(77 px\).*unet\.max_stride set to 32,/],
  ["bottomup", config("unet_large_rf"), 365, /\(156 px\).* set to 128,/],
  ["centroid", config("{ unet: {} }", "scale: 0.5, crop_size: 8"), 150, /^$/],
  ["centroid", config("{ unet: {} }", "scale: 0.5"), 160, /\(152 px\).* set to 32,/],
  ["single_instance", config("unet", "max_height: 256, max_width: 999"), 200, /\(152 px\)/],
  [
    "centered_instance",
    config("unet", "crop_size: 48"),
    60,
    /^Warning: the crop .*\(48 px\).*crop_size/,
  ],
  ["centered_instance", config("unet", "crop_mode: bbox"), 200, /^$/],
  ["single_instance", config("{ unet: null, swint: {} }"), 900, /^$/],
  ["semantic_segmentation", config("unet"), 900, /^$/],
  ["centroid", LEGACY, 100, /\(72 px\).* model\.backbone\.unet\.max_stride set to 16,/],
];
for (const [modelType, text, length, warning] of cases) {
  Deno.test(`the view of ${modelType} on ${length} px with ${text.replace("\n", " ")}`, () => {
    const frame = { frames: 1, height: 512, width: 512 };
    const animals = [5000, length, 1].map((lengthPx) => ({ lengthPx, frame }));
    match(viewWarnings({ text, modelType }, animals).join("\n"), warning);
  });
}

Deno.test("a training measures its labels, and says how to change the defaults", () =>
  withFolder(async (folder) => {
    const scene = new Scene(folder);
    const files = [await scene.labels("a.slp", { step: 50, animals: 2 })];
    const { told } = await scene.train(files);
    match(told, /centered_instance model \(76 px\) .* \(100 px\).*\n.*--write-config/);
    doesNotMatch(told, /centroid model/);
    const sweep = ["model_config.backbone_config.unet.max_stride=32,64"];
    doesNotMatch((await scene.train(files, { sweep })).told, /receptive field/);
  }));
