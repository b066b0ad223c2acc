/** Decides whether a job in a legacy room goes to an old worker. */

import { UsageError } from "../../base/usage_error.ts";
import { isOldWorker } from "../../legacy/room.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";

/** The options that only current workers support, by the parser's names for them. */
const CURRENT_OPTIONS: Readonly<Record<string, string>> = {
  after: "--after",
  detach: "--detach",
  notify: "--notify",
  dryRun: "--dry-run",
  priority: "--priority",
  predict: "--predict",
  sweep: "--sweep",
  exports: "--export",
  replace: "--replace",
  mounts: "--mount",
  maps: "--map",
};

/** The options that affect the choice of worker. */
export interface ChoiceFlags {
  readonly worker: string | undefined;
  readonly runner: string;
  readonly gpus?: number | undefined;
  readonly batchSize?: number | "auto" | undefined;
  readonly shards?: number | "off" | undefined;
}

/** Returns the first option that old workers do not support. */
export function unsupportedOption(flags: ChoiceFlags): string | undefined {
  if (flags.runner !== "sleap-nn") return `--runner ${flags.runner}`;
  if ((flags.gpus ?? 1) > 1) return "--gpus";
  if (flags.batchSize === "auto") return "--batch-size auto";
  if (Number(flags.shards) > 1) return "--shards";
  return Object.entries(flags)
    .filter(([, value]) => Array.isArray(value) ? value.length > 0 : Boolean(value))
    .flatMap(([name]) => CURRENT_OPTIONS[name] ?? [])[0];
}

/**
 * Prefers a free current worker, then a free old one, then the current workers' queue.
 *
 * @param workers Largest GPU first.
 * @param unsupported The option that old workers do not support, if any.
 * @returns The old worker, `ordinary` for a current one, or `busy` if only a busy old one fits.
 */
export function chooseOldWorker(
  workers: readonly WorkerView[],
  name: string | undefined,
  unsupported: string | undefined,
): WorkerView | "ordinary" | "busy" {
  const isFree = ({ status }: WorkerView) => status === "available";
  const current = name === undefined ? workers.filter((worker) => !isOldWorker(worker)) : [];
  const old = workers.filter(isOldWorker)
    .filter(({ peer_id }) => name === undefined || name === peer_id);
  if (old.length === 0 || current.some(isFree)) return "ordinary";
  const free = unsupported === undefined ? old.find(isFree) : undefined;
  if (free !== undefined || current.length > 0) return free ?? "ordinary";
  if (unsupported !== undefined) {
    throw new UsageError(
      `Old workers do not support ${unsupported}. Use a current worker for this job.`,
    );
  }
  return "busy";
}
