/** Warns of the proofreading that tracking a file again leaves out of its results. */

import { shellWord } from "../os/shell_word.ts";
import { isLabels } from "../sleap/labels/training_package/signature.ts";
import { trackingSchema } from "../sleap/runner/sleap_nn_job.ts";
import type { SentJob } from "./input_option.ts";

/** @param name The input as the user has named it. */
export async function retrackingWarnings(
  { spec, packagePath }: SentJob,
  name: string,
): Promise<string[]> {
  const job = /\.slp$/i.test(packagePath) ? trackingSchema.safeParse(spec).data : undefined;
  if (job?.options?.["tracking"] !== true || !await isLabels(packagePath)) return [];
  const { readProofreading } = await import("../sleap/labels/training_package/proofreading.ts");
  const { hasTracks, hasLabels } = await readProofreading(packagePath);
  const flags = (job.export ?? ["csv"]).map((format) => `--export ${format}`).join(" ");
  const isPartial = job.models.length === 0 && (job.frames ?? job.video_index) !== undefined;
  return [
    ...hasTracks
      ? [
        `Warning: ${name} already has tracks. --tracking replaces them in the results, with their names ` +
        `and any corrected identities. To export the file as it is, run: sleap-rtc track ${
          shellWord(name)
        } ${flags}`,
      ]
      : [],
    ...hasLabels && isPartial
      ? [
        `Warning: the results have only the selected frames. Any labels in other frames stay only in ${name}.`,
      ]
      : [],
  ];
}
