/**
 * Handles a configuration's Weights & Biases settings. On a worker, the run is recorded offline and
 * without an API key (docs/dev/runs.md#running-sleap-nn).
 */

import { z } from "zod";
import type { ConfigFault } from "./config_fault.ts";
import { readYaml, type YamlText } from "./yaml_text.ts";

/** Shorter values are not removed, as they could match other text. Real keys have 40 or more. */
const KEY_LENGTH_MIN = 20;

const KEY_PATH = ["trainer_config", "wandb", "api_key"] as const;
/** The setting with any value but those that sleap-nn writes for none. */
const FILLED_KEY = /\bapi_key\b(?!["']?: (?:null|''|""),?\r?\n)/;
const PLAIN_KEY = /\bapi_key["']?\s*:\s*["']?([\w-]+)(?![\w-]|["']?\s*:)/g;

const reportSchema = z.object({
  trainer_config: z.object({
    use_wandb: z.boolean().nullish(),
    wandb: z.object({ api_key: z.string().nullish() }).nullish(),
  }),
});

function reportOf(text: string): z.infer<typeof reportSchema>["trainer_config"] | undefined {
  // Parsing a long configuration takes a second, so skip those that cannot match.
  if (!text.includes("wandb")) return undefined;
  const read = readYaml(text);
  return "reason" in read ? undefined : reportSchema.safeParse(read.value).data?.trainer_config;
}

/** Whether the configuration enables Weights & Biases. */
export function isReported(text: string): boolean {
  return reportOf(text)?.use_wandb === true;
}

/** Returns the overrides that record the run offline and keep its files. */
export function offlineOverrides(text: string): readonly (readonly [key: string, value: string])[] {
  if (!isReported(text)) return [];
  const section = "trainer_config.wandb";
  return [
    [`${section}.wandb_mode`, "offline"],
    // Older versions lack this key, and keep the run anyway.
    ...(text.includes("delete_local_logs")
      ? [[`${section}.delete_local_logs`, "false"] as const]
      : []),
  ];
}

/** Returns the API keys in a configuration, even in one that cannot be parsed. */
function keysIn(text: string): string[] {
  if (!FILLED_KEY.test(text)) return [];
  const plain = [...text.matchAll(PLAIN_KEY)].map(([, key = ""]) => key);
  // Only the parser finds a key behind an alias or in a block.
  const parsed = reportOf(text)?.wandb?.api_key?.trim() ?? "";
  return [parsed, ...plain].filter((key) => key.length >= KEY_LENGTH_MIN);
}

/** Removes every occurrence of the API key, which must not leave its owner's computer. */
export function withoutKey(text: string): string {
  return keysIn(text).reduce((rest, key) => rest.replaceAll(key, ""), text);
}

/** Like {@linkcode withoutKey}, but pads with spaces, so that the text keeps its length. */
export function withKeyBlanked(text: string): string {
  return keysIn(text).reduce((rest, key) => {
    const padding = " ".repeat(key.length);
    return rest.replaceAll(`"${key}"`, `""${padding}`).replaceAll(`'${key}'`, `''${padding}`)
      .replaceAll(key, padding);
  }, text);
}

/**
 * Returns an error if the configuration contains an API key. The message never includes the key.
 */
export function keyFault({ value, lineOf }: YamlText): ConfigFault | undefined {
  const key = reportSchema.safeParse(value).data?.trainer_config.wandb?.api_key ?? "";
  if (key === "") return undefined;
  return {
    line: lineOf(KEY_PATH),
    message: `${
      KEY_PATH.join(".")
    } must not be sent to a worker. Remove it, and upload the downloaded run with \`wandb sync\`.`,
  };
}
