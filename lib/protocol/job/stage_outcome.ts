/**
 * The codes by which a task's stages report. Each accompanies a sentence for people.
 * `compat/sentences.ts` derives the codes for the logs and results that earlier releases have stored.
 *
 * A client refuses a code that it does not know, so a further one needs a new field or a capability.
 */

import { z } from "zod";
import { decodeJson } from "../decoding/decode.ts";

/** The stage that a line of a job's log announces. */
export const stageCodeSchema = z.discriminatedUnion("code", [
  /** The training of one of several models, counted from 0. */
  z.object({ code: z.literal("training"), model: z.int().min(0) }),
  /** The prediction that follows a training. */
  z.object({ code: z.literal("prediction") }),
  /** Work on results that are already saved. */
  z.object({ code: z.literal("results") }),
  /** The current stage again, with a smaller batch or after a crash. */
  z.object({ code: z.literal("retry") }),
]);
export type StageCode = z.infer<typeof stageCodeSchema>;

/** A line of a job's log. */
export interface StageLine {
  readonly text: string;
  readonly stage?: StageCode | undefined;
}

/** The line of the job's warnings that an outcome classifies. */
const warning = z.string().max(2_000);

/** How the results of a job that succeeded differ from its request. */
export const stageOutcomeSchema = z.discriminatedUnion("code", [
  z.object({ code: z.literal("export_failed"), warning }),
  /** There was nothing to export, or the owner did not wait for it. */
  z.object({ code: z.literal("export_skipped"), warning }),
  z.object({
    code: z.literal("batch_reduced"),
    warning,
    step: z.string().max(100),
    from: z.int().min(1),
    to: z.int().min(1),
  }),
]);
export type StageOutcome = z.infer<typeof stageOutcomeSchema>;

/** Maximum outcomes of one run. Higher: its final event grows. */
export const OUTCOMES_MAX = 32;

/** A run's outcomes. */
export const stageOutcomesSchema = z.array(stageOutcomeSchema).max(OUTCOMES_MAX);

const ANNOUNCEMENT = "sleap-rtc: stage ";
const announcementSchema = z.object({ text: z.string(), stage: stageCodeSchema });

/** Returns the line that a run prints to put `text` in its log, with a code. */
export function announcement(text: string, stage: StageCode): string {
  return ANNOUNCEMENT + JSON.stringify({ text, stage });
}

/** Decodes a line that a run has printed. An earlier stage may have left its last line unfinished. */
export function decodeLine(printed: string): StageLine {
  const at = printed.indexOf(ANNOUNCEMENT);
  if (at < 0) return { text: printed };
  const decoded = decodeJson(printed.slice(at + ANNOUNCEMENT.length), announcementSchema);
  if (!decoded.ok) return { text: printed };
  return { ...decoded.value, text: printed.slice(0, at) + decoded.value.text };
}
