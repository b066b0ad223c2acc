/** Classifies the warnings among a job's results by the outcomes that its stages have reported. */

import { outcomeInSentence } from "../../protocol/compat/sentences.ts";
import type { StageOutcome } from "../../protocol/job/stage_outcome.ts";
import { cleanText } from "../../text/terminal_text.ts";
import type { BatchReduction } from "./out_of_memory.ts";

/** The run's outcomes. Absent if an earlier release has made or saved the results. */
export type ReportedOutcomes = readonly StageOutcome[] | undefined;

/** Returns the warnings that report a missing export. */
export function missingExports(warnings: readonly string[], reported?: ReportedOutcomes): string[] {
  return warnings.filter((warning) => {
    const code = outcomeOf(warning, reported)?.code;
    return code === "export_failed" || code === "export_skipped";
  });
}

/** Returns the warnings that report a failed export. */
export function failedExports(warnings: readonly string[], reported?: ReportedOutcomes): string[] {
  return warnings.filter((warning) => outcomeOf(warning, reported)?.code === "export_failed");
}

/** Returns the warnings that report an export with nothing to write, or one that was stopped. */
export function skippedExports(warnings: readonly string[], reported?: ReportedOutcomes): string[] {
  return warnings.filter((warning) => outcomeOf(warning, reported)?.code === "export_skipped");
}

/** Returns the reductions that the warnings report. */
export function reductionsIn(
  warnings: readonly string[],
  reported?: ReportedOutcomes,
): BatchReduction[] {
  return warnings.flatMap((warning) => {
    const outcome = outcomeOf(warning, reported);
    if (outcome?.code !== "batch_reduced") return [];
    return { step: cleanText(outcome.step), from: outcome.from, to: outcome.to };
  });
}

function outcomeOf(warning: string, reported: ReportedOutcomes): StageOutcome | undefined {
  return reported?.find((one) => cleanText(one.warning) === warning) ?? outcomeInSentence(warning);
}
