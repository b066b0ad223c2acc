/** Validates a training's additional labels files, for training or for validation. */

import { basename } from "node:path";
import { count } from "../../base/text/amount.ts";
import { UsageError } from "../../base/usage_error.ts";
import type { InputFile } from "../../sleap/labels/input_bundle.ts";
import { halfCorrectedFrames } from "../../sleap/labels/review/corrected_review.ts";
import { inspectPackage, type PackageFacts } from "../../sleap/labels/training_package.ts";
import { transferName } from "../../sleap/labels/transfer_name.ts";

/** An additional labels file, and a summary of its contents. */
export interface AdditionalLabels {
  readonly input: InputFile;
  readonly facts: PackageFacts;
}

/**
 * Inspects `files`, and gives each a numbered subfolder of `folder` among the inputs, because
 * several are often called `labels.slp`.
 *
 * @param first The job's first labels file. One model can only learn one skeleton, so all must
 *   match it.
 * @throws {UsageError} If a skeleton differs.
 * @throws {PackageRefused} If a file is unusable for training.
 */
export async function additionalLabels(
  files: readonly string[],
  folder: "more" | "validation",
  first: PackageFacts,
): Promise<readonly AdditionalLabels[]> {
  const labels: AdditionalLabels[] = [];
  for (const [index, local] of files.entries()) {
    const facts = await inspectPackage(local, { frames: "anywhere" });
    if (facts.nodes.join("\n") !== first.nodes.join("\n")) {
      throw new UsageError(
        `${local} has the keypoints ${facts.nodes.join(", ")}, but ${first.path} has ` +
          `${first.nodes.join(", ")}. Use labels with the same skeleton.`,
        { kind: "bad_input" },
      );
    }
    labels.push({
      input: { path: `${folder}/${index + 1}/${transferName(basename(local))}`, local },
      facts,
    });
  }
  return labels;
}

/**
 * Returns a warning for each review among `files` that has half corrected frames.
 *
 * @param learnsPredictions Whether a configuration trains on predicted animals too.
 * @throws {UsageError} If it does and there is a review, whose predictions were chosen for being wrong.
 */
export async function reviewWarnings(
  files: readonly string[],
  learnsPredictions: boolean,
): Promise<string[]> {
  const warnings: string[] = [];
  for (const file of files) {
    const frames = await halfCorrectedFrames(file);
    if (frames !== undefined && learnsPredictions) {
      throw new UsageError(
        `${file} is a review, and the configuration would train on its uncorrected predictions. ` +
          "Set data_config.user_instances_only to true.",
      );
    }
    if (!frames) continue;
    warnings.push(
      `Warning: ${file} has fewer labelled than predicted animals in ${count(frames, "frame")}. ` +
        "The model learns to ignore an animal that is not labelled.",
    );
  }
  return warnings;
}
