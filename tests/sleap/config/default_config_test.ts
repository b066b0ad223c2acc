/** Tests the default configurations for labels that come without one. */

import { deepEqual, equal } from "node:assert/strict";
import { defaultConfigs } from "../../../lib/sleap/config/default_config.ts";
import { readTrainingConfig } from "../../../lib/sleap/config/training_config.ts";

const labels: [what: string, animals: number, nodes: number, models: string[]][] = [
  ["one animal", 1, 3, ["single_instance"]],
  ["centroids without poses", 0, 3, ["centroid"]],
  ["several", 2, 3, ["centroid", "centered_instance"]],
  ["several of one point each", 5, 1, ["centroid"]],
];
for (const [what, animals, nodes, models] of labels) {
  Deno.test(`a default configuration for ${what}`, () => {
    const configs = defaultConfigs({ animals, nodes, hasNegativeFrames: false });
    deepEqual(configs.map(({ modelType }) => modelType), models);
    for (const { modelType, text } of configs) {
      const read = readTrainingConfig(text);
      equal("message" in read ? read.message : read.modelType, modelType);
    }
  });
}
