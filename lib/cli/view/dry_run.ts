/** Formats a dry run: each worker's response, and the worker that would be chosen. */

import type { DryRun } from "../../remote/run/dry_run.ts";
import { groupRemarks, joinWorkerNames } from "../../remote/run/message_groups.ts";
import type { QueueStatus } from "../../remote/run/queue_status.ts";
import { cleanText, jsonText } from "../../text/terminal_text.ts";
import type { Io } from "../terminal/io.ts";
import { missingLines } from "./missing_view.ts";
import { placeText, waitingJson } from "./queue_text.ts";

/** `lines` go to standard output and `notes` to standard error. */
export interface DryRunReport {
  readonly lines: readonly string[];
  readonly notes: readonly string[];
}

/** Returns text, or one JSON object per worker and a final summary object. */
export function dryRunReport(
  { answers, chosen, queueStatus }: DryRun,
  isJson: boolean,
  io: Io,
): DryRunReport {
  const missing = answers.filter((answer) => answer.missing.length > 0);
  if (isJson) {
    const workers = answers.map(({ worker, refusal, missing }) => {
      return jsonText({
        event: "answer",
        worker,
        fits: refusal === undefined,
        objection: refusal ?? null,
        missing,
      });
    });
    const summary = jsonText({
      event: "done",
      ok: chosen !== undefined || queueStatus !== undefined,
      dry_run: true,
      worker: chosen ?? null,
      ...(queueStatus === undefined ? {} : { queue: waitingJson(queueStatus) }),
    });
    return { lines: [...workers, summary], notes: [] };
  }
  const responses = answers.map(({ worker, refusal: text = "can run this job" }) => ({
    worker,
    text,
  }));
  const predicates = new Set(answers.flatMap((one) => one.isPredicate ? one.refusal : []));
  const lines = groupRemarks(responses).map(({ names, text, isOne }) =>
    cleanText(`${names}: ${!isOne && predicates.has(text) ? "each " : ""}${text}`)
  );
  const verdict = `${verdictOf({ answers, chosen, queueStatus })}; nothing was uploaded`;
  return { lines: [...lines, verdict], notes: missingLines(missing, io) };
}

function verdictOf(
  { answers, chosen, queueStatus }: Pick<DryRun, "answers" | "chosen"> & {
    readonly queueStatus: QueueStatus | undefined;
  },
): string {
  if (chosen !== undefined) {
    return `${joinWorkerNames([chosen], answers.map(({ worker }) => worker))} would be chosen`;
  }
  if (queueStatus !== undefined) {
    return `The job would wait for a worker, ${placeText(queueStatus)}`;
  }
  return answers.length === 0 ? "The room has no workers" : "No worker can run this job now";
}
