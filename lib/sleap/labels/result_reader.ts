/** Shares a reader among the tasks of a batch. Starting its thread costs more than the rest of a task. */

import { ForeignLabels } from "./foreign_labels.ts";
import { joinCounts, type PredictionCount } from "./prediction_summary.ts";

/** One use of a shared reader. The thread ends when the last use is disposed of. */
export interface ResultReader extends AsyncDisposable {
  readonly labels: ForeignLabels;
}

const readers = new Map<string, { readonly labels: ForeignLabels; users: number }>();

/**
 * Begins a use of a shared reader.
 *
 * @param group Who shares it. A worker keeps different jobs apart, since hostile labels may damage a reader.
 */
export function borrowResultReader(group = "downloads"): ResultReader {
  const reader = readers.get(group) ?? { labels: new ForeignLabels(), users: 0 };
  readers.set(group, reader);
  reader.users++;
  return {
    labels: reader.labels,
    async [Symbol.asyncDispose]() {
      if (--reader.users > 0) return;
      readers.delete(group);
      await reader.labels[Symbol.asyncDispose]();
    },
  };
}

/** Counts the predictions in all downloaded `files` together. */
export async function countForeignPredictions(files: readonly string[]): Promise<PredictionCount> {
  await using reader = borrowResultReader();
  return joinCounts(await Promise.all(files.map((file) => reader.labels.countPredictions(file))));
}
