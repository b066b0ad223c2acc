/** Makes a configuration convert its frames, so that grey and colour videos fit into one batch. */

import { z } from "zod";
import { readLegacyConfig } from "./legacy_config.ts";
import { editYaml, readYaml } from "./yaml_text.ts";

const conversionSchema = z.object({
  preprocessing: z.object({
    ensure_rgb: z.unknown().optional(),
    ensure_grayscale: z.unknown().optional(),
  }),
});
const sectionsSchema = z.record(z.string(), z.unknown());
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
  const read = readYaml(text);
  if ("reason" in read) return undefined;
  const isLegacy = readLegacyConfig(read) !== undefined;
  const section = isLegacy ? "data" : "data_config";
  const sections = sectionsSchema.parse(read.value);
  const chosen = conversionSchema.safeParse(sections[section]).data?.preprocessing;
  if (chosen?.ensure_rgb || chosen?.ensure_grayscale) return undefined;
  const key = colour === "grey" ? "ensure_grayscale" : "ensure_rgb";
  const edited = editYaml(text, [{ path: [section, "preprocessing", key], yaml: "true" }]);
  const result = readYaml(edited);
  // sleap-nn reads SLEAP 1.4's configurations only as JSON.
  return isLegacy && "value" in result ? JSON.stringify(result.value, null, 2) : edited;
}

/** Returns what a trained model takes, according to the configuration that sleap-nn saved with it. */
export function trainedColour(text: string): "grey" | "colour" | undefined {
  const read = readYaml(text);
  const saved = backbonesSchema.safeParse("value" in read ? read.value : undefined).data;
  const backbone = Object.values(saved?.model_config.backbone_config ?? {}).find(Boolean);
  return backbone ? backbone.in_channels === 1 ? "grey" : "colour" : undefined;
}
