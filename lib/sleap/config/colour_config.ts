/** Makes a configuration convert its frames, so that grey and colour videos fit into one batch. */

import { z } from "zod";
import { editSettings, settingsIn } from "./legacy_config.ts";
import { readYaml, valueAt } from "./yaml_text.ts";

const PREPROCESSING = ["data_config", "preprocessing"];
const backbonesSchema = z.object({
  model_config: z.object({
    backbone_config: z.record(z.string(), z.object({ in_channels: z.int() }).nullable()),
  }),
});

/**
 * Returns `text` with a conversion to `colour`, or `undefined` if it has chosen a conversion itself.
 *
 * @param text A valid configuration.
 */
export function withConversion(text: string, colour: "grey" | "colour"): string | undefined {
  const grey = [...PREPROCESSING, "ensure_grayscale"];
  const rgb = [...PREPROCESSING, "ensure_rgb"];
  if ([grey, rgb].some((path) => valueAt(settingsIn(text), path))) return undefined;
  return editSettings(text, [{ path: colour === "grey" ? grey : rgb, value: true }]);
}

/** Returns what a trained model takes, according to the configuration that sleap-nn saved with it. */
export function trainedColour(text: string): "grey" | "colour" | undefined {
  const read = readYaml(text);
  const saved = backbonesSchema.safeParse("value" in read ? read.value : undefined).data;
  const backbone = Object.values(saved?.model_config.backbone_config ?? {}).find(Boolean);
  return backbone ? backbone.in_channels === 1 ? "grey" : "colour" : undefined;
}
