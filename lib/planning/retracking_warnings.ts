/** Warns of the proofreading that tracking a file again leaves out of its results. */

import type { UserNote } from "../base/note.ts";
import { shellWord } from "../os/shell_word.ts";
import { isLabels } from "../sleap/labels/slp/signature.ts";
import { trackingSchema } from "../sleap/runner/sleap_nn_job.ts";
import type { SentJob } from "./input_option.ts";

/** @param name The input as the user has named it. */
export async function retrackingWarnings(
  { spec, packagePath }: SentJob,
  name: string,
): Promise<UserNote[]> {
  const job = /\.slp$/i.test(packagePath) ? trackingSchema.safeParse(spec).data : undefined;
  if (job?.options?.["tracking"] !== true || !await isLabels(packagePath)) return [];
  const { readProofreading } = await import("../sleap/labels/slp/proofreading.ts");
  const { hasTracks, hasLabels } = await readProofreading(packagePath);
  const flags = (job.export ?? ["csv"]).map((format) => `--export ${format}`).join(" ");
  const isPartial = job.models.length === 0 && (job.frames ?? job.video_index) !== undefined;
  const replaced: UserNote = {
    kind: "tracks_replaced",
    text:
      `Warning: ${name} already has tracks. --tracking replaces them in the results, with their names ` +
      `and any corrected identities. To export the file as it is, run: sleap-rtc track ${
        shellWord(name)
      } ${flags}`,
  };
  const leftOut: UserNote = {
    kind: "labels_left_out",
    text:
      `Warning: the results have only the selected frames. Any labels in other frames stay only in ${name}.`,
  };
  return [...hasTracks ? [replaced] : [], ...hasLabels && isPartial ? [leftOut] : []];
}
