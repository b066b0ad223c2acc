/** Writes CSV and analysis files on this computer, into a study's hidden folder. */

import { errorMessage } from "../../base/error_message.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { onAbort } from "../../os/deadline.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import type { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import { LabelsRefused } from "../../sleap/labels/training_package/refusal.ts";
import type { Draft, LocalFormat } from "./core/table_sources.ts";
import { newDraftPath } from "./work_folder.ts";
import type { ReadyRecording } from "./core/study_listing.ts";

/**
 * Returns what became of each format.
 *
 * @throws {Error} If the folder cannot be written to, or the signal is aborted.
 */
export async function writeDrafts(
  { file, video }: ReadyRecording,
  formats: readonly LocalFormat[],
  { home, labels, signal }: {
    readonly home: string;
    readonly labels: ForeignLabels;
    readonly signal: AbortSignal;
  },
): Promise<Map<LocalFormat, Draft>> {
  const targets = new Map<LocalFormat, string>();
  for (const format of formats) targets.set(format, await newDraftPath(home));
  const forAll = (draft: Draft) => new Map(formats.map((format) => [format, draft]));
  try {
    const aborted = Promise.withResolvers<never>();
    using _listener = onAbort(signal, () => aborted.reject(signal.reason));
    const writing = labels.writeTables(file.path, {
      ...Object.fromEntries(targets),
      video: video.place,
    });
    const outcome = await Promise.race([writing, aborted.promise]);
    if (outcome.type === "unusual") return forAll({ type: "unusual" });
    const { skipped, warnings } = outcome;
    const drafts = forAll({ type: "empty", warnings });
    for (const [format, path] of targets) {
      if (skipped.includes(format)) continue;
      const { sha256 } = await digestFile(path, () => signal.throwIfAborted());
      drafts.set(format, { type: "written", path, sha256, warnings });
    }
    return drafts;
  } catch (error) {
    signal.throwIfAborted();
    for (const path of targets.values()) await removeIfPresent(path);
    if (error instanceof LabelsRefused) {
      return forAll({ type: "failed", reason: errorMessage(error) });
    }
    throw error;
  }
}
