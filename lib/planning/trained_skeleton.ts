/** Refuses labels whose skeleton does not fit the output layers that a training starts from. */

import { badInput } from "../base/usage_error.ts";
import { readSavedTraining } from "../sleap/config/saved_training.ts";
import type { PackageDetails } from "../sleap/labels/training_package.ts";
import { withLabelsFile } from "../sleap/labels/slp/labels_file.ts";
import { skeletonEdges } from "../sleap/labels/slp/skeleton_list.ts";
import type { ConfigSource, ResumedModel } from "./config_option.ts";
import { earlierModelOf } from "./resumed_model.ts";

/**
 * Checks the models of `--resume`. A centroid model has no body parts, and fits any skeleton.
 *
 * @param allowsRenaming Set if other configurations replace the saved ones, which have the old names.
 * @throws {UsageError} If one was trained on another skeleton.
 */
export async function requireResumedSkeleton(
  models: readonly ResumedModel[],
  labels: PackageDetails,
  allowsRenaming: boolean,
): Promise<void> {
  for (const { checkpoint, config } of models) {
    const change = config && await skeletonChange(config.text, labels, allowsRenaming);
    if (change === undefined) continue;
    throw badInput(
      `Cannot resume ${checkpoint}, because the skeleton of ${labels.path} ${change}. ` +
        "Train a new model without --resume.",
    );
  }
}

/**
 * Checks each configuration's `pretrained_head_weights`.
 *
 * @throws {UsageError} If they were trained on another skeleton.
 */
export async function requirePretrainedSkeleton(
  configs: readonly ConfigSource[],
  labels: PackageDetails,
): Promise<void> {
  for (const config of configs) {
    const earlier = await earlierModelOf(config);
    if (earlier?.config === undefined || earlier.isResumed) continue;
    const change = await skeletonChange(earlier.config, labels, true);
    if (change === undefined) continue;
    throw badInput(
      `Cannot start from ${earlier.weights}, because the skeleton of ${labels.path} ${change}. ` +
        `Set model_config.pretrained_head_weights to null in ${config.file}. ` +
        "The backbone's weights can stay.",
    );
  }
}

/** Returns words to follow "the skeleton", or `undefined` if it fits the model that saved `config`. */
async function skeletonChange(
  config: string,
  { path, nodes }: PackageDetails,
  allowsRenaming: boolean,
): Promise<string | undefined> {
  const { parts, edges } = readSavedTraining(config);
  if (parts === undefined) return undefined;
  const fits = (name: string, at: number) =>
    name === parts[at] || allowsRenaming && !parts.includes(name);
  if (nodes.length !== parts.length || !nodes.every(fits)) {
    const changes = differences(nodes, parts, "");
    return changes || `has its body parts in another order than the model (${parts.join(", ")})`;
  }
  if (edges === undefined) return undefined;
  const [links = []] = await withLabelsFile(path, "r", skeletonEdges);
  const current = links.map((link) => link.map((node) => parts[node]).join("-"));
  const learnt = edges.map((edge) => edge.join("-"));
  if (JSON.stringify(current) === JSON.stringify(learnt)) return undefined;
  return differences(current, learnt, "the edge ") ||
    `has its edges in another order than the model (${learnt.join(", ")})`;
}

function differences(now: readonly string[], earlier: readonly string[], kind: string): string {
  const only = (verb: string, some: readonly string[], others: readonly string[]) => {
    const names = some.filter((name) => !others.includes(name));
    return names.length === 0 ? [] : [`${verb} ${names.map((name) => kind + name).join(", ")}`];
  };
  return [...only("has gained", now, earlier), ...only("has lost", earlier, now)].join(" and ");
}
