/** Describes a run's progress in words and as JSON, alike for every front end. */

import { formatDuration, SECOND_MS } from "../../base/time.ts";
import type { PhaseProgress } from "../../protocol/job/progress.ts";
import { share } from "../../text/amount.ts";

const NAMES: Readonly<Record<PhaseProgress["phase"], string>> = {
  loading: "loading",
  training: "training",
  evaluating: "evaluating the model",
  predicting: "predicting",
  tracking: "tracking",
  merging: "merging the shards",
  exporting: "exporting",
  checking: "checking the quality",
};

/** For example `predicting: 1200 of 60000 frames (2 %), 8m 10s left`. */
export function phaseText(progress: PhaseProgress): string {
  const counted = [countText(progress), percentText(progress, "(", ")")].join(" ").trim();
  const details = [counted, leftText(progress)].filter(Boolean).join(", ");
  return [phaseName(progress), details].filter(Boolean).join(": ");
}

/** For a table's cell: `predicting 2 %, 8m 10s left`. */
export function shortPhaseText(progress: PhaseProgress): string {
  const name = [phaseName(progress), percentText(progress)].join(" ").trim();
  return [name, leftText(progress)].filter(Boolean).join(", ");
}

export function phaseName({ phase, format }: PhaseProgress): string {
  if (format === undefined) return NAMES[phase];
  return phase === "loading" ? `loading the poses for ${format}` : `${NAMES[phase]} ${format}`;
}

/** Empty if the phase has no count. */
export function countText({ done, total, unit, epoch_size: size }: PhaseProgress): string {
  if (done === undefined || total === undefined) return "";
  if (size === undefined) return `${done} of ${total} ${unit ?? ""}`.trim();
  const epoch = Math.max(1, Math.ceil(done / size));
  return `epoch ${epoch} of ${Math.ceil(total / size)}, batch ${
    done - (epoch - 1) * size
  } of ${size}`;
}

/** Empty until the pace is known, and at the end. */
export function leftText({ left_ms: leftMs = 0 }: Pick<PhaseProgress, "left_ms">): string {
  return leftMs === 0 ? "" : `${wholeSeconds(Math.max(leftMs, SECOND_MS))} left`;
}

/** Formats a duration without the tenths that would make a display flicker. */
export function wholeSeconds(durationMs: number): string {
  const seconds = Math.round(durationMs / SECOND_MS);
  return seconds < 10 ? `${seconds}s` : formatDuration(seconds * SECOND_MS);
}

/** From 0 to 1, or `undefined` if the phase has no count. */
export function phaseShare({ done, total }: PhaseProgress): number | undefined {
  return done === undefined || total === undefined ? undefined : share(done, total);
}

function percentText(progress: PhaseProgress, before = "", after = ""): string {
  const done = phaseShare(progress);
  return done === undefined ? "" : `${before}${Math.floor(done * 100)} %${after}`;
}

/** Returns the keys that `--json` has for progress. */
export function phaseJson(progress: PhaseProgress): Readonly<Record<string, unknown>> {
  const { phase, format, done, total, unit, left_ms, epoch_size } = progress;
  return {
    phase,
    done: done ?? null,
    total: total ?? null,
    unit: unit ?? null,
    left_ms: left_ms ?? null,
    ...format && { format },
    ...epoch_size && { epoch_size },
  };
}
