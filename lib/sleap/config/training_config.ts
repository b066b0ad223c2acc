/**
 * Validates a sleap-nn configuration before a job uses a GPU: its sections, model, numbers and
 * files, and whether its body parts are those of the skeleton.
 */

import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import { pasteProblem, quote } from "../../base/text.ts";
import { schemaProblem } from "../../protocol/decoding/schema_problem.ts";
import { choiceFault, type ConfigFault, describe } from "./config_fault.ts";
import { fileFault, type UploadedKey } from "./config_files.ts";
import { type ConfigSettings, readSettings } from "./legacy_config.ts";
import { keyFault } from "./wandb.ts";
import { valueAt } from "./yaml_text.ts";

/** Training order. In a pipeline, each model's output is the next one's input. */
const FIRST_MODELS: readonly string[] = ["single_instance", "centroid", "centered_instance"];

export interface TrainingConfig {
  /** The head that is filled in, such as `centroid`. The trainer decides which are valid. */
  readonly modelType: string;
  /** Whether it is from SLEAP 1.4 or older, and must be converted before training. */
  readonly isLegacy: boolean;
  readonly maxEpochs: number | undefined;
  /** The training batch size, if set. */
  readonly batchSize?: number;
  /** The number of best checkpoints kept (`save_top_k`), if set. -1 means all. */
  readonly modelsKept: number | undefined;
}

const partsSchema = z.array(z.string()).nullish();
const headSchema = z.looseObject({
  confmaps: z.looseObject({ part_names: partsSchema, anchor_part: z.string().nullish() }).nullish(),
}).nullable();
const loaderSchema = z.looseObject({ batch_size: z.int().min(1).max(4_096).nullish() }).nullish();

/**
 * The keys that are validated here; the trainer validates the others. Only the model is required,
 * and missing keys get the trainer's defaults.
 */
const configSchema = z.looseObject({
  data_config: z.looseObject({ validation_fraction: z.number().min(0).max(1).nullish() }).nullish(),
  model_config: z.looseObject({
    backbone_config: z.union([z.string(), z.looseObject({})], {
      error: "Give the name of a backbone or a section.",
    }),
    head_configs: z.union([z.string(), z.record(z.string(), headSchema)], {
      error: "Give the name of a model type or a section.",
    }),
  }),
  trainer_config: z.looseObject({
    max_epochs: z.int().min(1).nullish(),
    train_data_loader: loaderSchema,
    val_data_loader: loaderSchema,
    model_ckpt: z.looseObject({ save_top_k: z.int().min(-1).nullish() }).nullish(),
    optimizer: z.looseObject({ lr: z.number().positive().nullish() }).nullish(),
  }).nullish(),
});

export interface ConfigContext {
  /** The skeleton's body parts, if known. */
  readonly nodes?: readonly string[];
  /** Keys whose files the job uploads. Their values in the configuration are ignored. */
  readonly replaced?: readonly UploadedKey[];
}

/** Parses and validates a YAML or JSON configuration. */
export function readTrainingConfig(
  text: string,
  { nodes, replaced = [] }: ConfigContext = {},
): TrainingConfig | ConfigFault {
  const read = readSettings(text);
  if ("reason" in read) {
    const { line, reason } = pasteProblem(text) ?? read;
    return {
      line,
      message: `Cannot read the configuration as YAML or JSON. ${reason}.`,
    };
  }
  const syntax = read.isLegacy ? jsonFault(text) : undefined;
  if (syntax !== undefined) return syntax;
  const decoded = configSchema.safeParse(read.value);
  if (!decoded.success) return faultOf(read, decoded.error.issues[0]);
  const stray = keyFault(read) ?? fileFault(read, replaced);
  if (stray !== undefined) return stray;
  const { model_config: { backbone_config: backbone, head_configs: heads } } = decoded.data;
  const { trainer_config: trainer } = decoded.data;
  const backboneError = backboneFault(read, backbone);
  if (backboneError !== undefined) return backboneError;
  const filled = typeof heads === "string"
    ? [heads]
    : Object.keys(heads).filter((name) => heads[name] !== null);
  const [modelType] = filled;
  if (modelType === undefined || filled.length > 1) {
    return choiceFault(read, ["model_config", "head_configs"], filled);
  }
  const head = typeof heads === "string" ? undefined : heads[modelType];
  const unknownPart = findUnknownPart(nodes, head?.confmaps ?? undefined);
  if (unknownPart !== undefined) {
    const path = ["model_config", "head_configs", modelType, "confmaps", unknownPart.key];
    return {
      line: read.lineOf(path),
      message: `${read.keyOf(path)} names ${
        quote(unknownPart.part)
      }, which is not in the skeleton. Use one of: ${nodes?.join(", ")}.`,
    };
  }
  const parts = head?.confmaps?.part_names;
  // sleap-nn makes one confidence map for each node of the skeleton, whatever the head names.
  if (nodes && parts && JSON.stringify(parts) !== JSON.stringify(nodes)) {
    const path = ["model_config", "head_configs", modelType, "confmaps", "part_names"];
    return {
      line: read.lineOf(path),
      message: `${read.keyOf(path)} must name all body parts in the skeleton's order: ` +
        `${nodes.join(", ")}. Set it to null to use the skeleton.`,
    };
  }
  const batchSize = trainer?.train_data_loader?.batch_size;
  return {
    modelType,
    isLegacy: read.isLegacy,
    maxEpochs: trainer?.max_epochs ?? undefined,
    ...(batchSize && { batchSize }),
    modelsKept: trainer?.model_ckpt?.save_top_k ?? undefined,
  };
}

function faultOf(read: ConfigSettings, issue: z.core.$ZodIssue | undefined): ConfigFault {
  const path = (issue?.path ?? []).map(String);
  const line = read.lineOf(path);
  if (path.length === 0) {
    const message =
      "This is not a sleap-nn configuration. It needs the sections data_config, model_config and trainer_config.";
    return { line, message };
  }
  const key = read.keyOf(path);
  const value = valueAt(read.value, path);
  if (value === undefined) return { line, message: `${key} is missing. Add it.` };
  const advice = typeof value === "string" && /^[\d.]+$/.test(value) ? " Remove the quotes." : "";
  return { line, message: `${schemaProblem(key, issue)} It is ${describe(value)}.${advice}` };
}

/** A backbone is either a preset, such as `unet_large_rf`, or exactly one filled-in section. */
function backboneFault(
  read: ConfigSettings,
  backbone: string | Readonly<Record<string, unknown>>,
): ConfigFault | undefined {
  if (typeof backbone === "string") return undefined;
  const names = Object.keys(backbone).filter((name) => backbone[name] !== null);
  const [name, ...others] = names;
  const path = ["model_config", "backbone_config"];
  if (name === undefined || others.length > 0) return choiceFault(read, path, names);
  if (!read.isLegacy || name === "unet") return undefined;
  return {
    line: read.lineOf([...path, name]),
    message: `sleap-nn cannot train the backbone ${quote(name)} of SLEAP 1.4. ` +
      "Use unet, or choose another backbone in SLEAP 1.5 or newer.",
  };
}

/** sleap-nn reads a configuration of SLEAP 1.4 only as JSON, which is stricter than YAML. */
function jsonFault(text: string): ConfigFault | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return {
      line: Number(/\(line (\d+) /.exec(errorMessage(error))?.[1] ?? 1),
      message: "A configuration of SLEAP 1.4 must be valid JSON. Check its commas and quotes.",
    };
  }
}

/** Sorts model types into training order: those that locate animals come first. */
export function compareModels(one: string, other: string): number {
  const rank = (model: string) => {
    const place = FIRST_MODELS.indexOf(model);
    return place < 0 ? FIRST_MODELS.length : place;
  };
  return rank(one) - rank(other);
}

function findUnknownPart(
  nodes: readonly string[] | undefined,
  confmaps:
    | { part_names?: string[] | null | undefined; anchor_part?: string | null | undefined }
    | undefined,
): { key: "part_names" | "anchor_part"; part: string } | undefined {
  if (nodes === undefined || confmaps === undefined) return undefined;
  const part = confmaps.part_names?.find((name) => !nodes.includes(name));
  if (part !== undefined) return { key: "part_names", part };
  const anchor = confmaps.anchor_part;
  if (anchor === undefined || anchor === null || nodes.includes(anchor)) return undefined;
  return { key: "anchor_part", part: anchor };
}
