/** Names the videos that the quality table flags, and those that it lacks. */

import { dirname } from "node:path";
import { count, formatShare } from "../../text/amount.ts";
import { someNames } from "../../text/name_list.ts";
import { commonFolder } from "../../os/platform/paths.ts";
import { shellWord } from "../../os/shell_word.ts";
import { cleanText } from "../../text/terminal_text.ts";
import type { PredictionCount } from "../../sleap/labels/prediction_summary.ts";
import { flagsText } from "../../sleap/quality/quality_table.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import { fullPath, type PathStyle } from "../terminal/output_style.ts";

type CountedFigure = "droppedDetections" | "possibleSwaps";
type ShareFigure = "completeFrames" | "swapFrames";

/**
 * Returns one line for all videos whose most serious flag is the same, worst first. Those without
 * predictions are reported elsewhere.
 */
export function flaggedLines(rows: readonly VideoQuality[]): string[] {
  return [...Map.groupBy(flaggedRows(rows), ({ flags }) => flags[0]?.kind)].map(([kind, same]) => {
    const names = someNames(same.map(({ video }) => video));
    const [worst, other] = new Set(same.map(({ flags }) => flagsText(flags)));
    return cleanText(
      other === undefined
        ? `Check ${names}: ${worst}.`
        : `Check ${names} for ${kind}. In the first, ${worst}.`,
    );
  });
}

/** Returns the lines that end a summary. `file` is the saved table. */
export function qualityLines(
  all: readonly VideoQuality[],
  { file, jobId, isExport, found = [], showPath = fullPath }: {
    /** The counts of the videos' predictions. */
    readonly found?: readonly PredictionCount[];
    readonly showPath?: PathStyle;
    readonly isExport?: boolean | undefined;
    readonly file?: string | undefined;
    readonly jobId?: string | undefined;
  } = {},
): string[] {
  const rows = oneForEachRecording(all);
  const predicted = rows.filter(({ predictions }) => predictions !== undefined);
  const unmeasured = Map.groupBy(predicted.flatMap(({ unmeasured }) => unmeasured ?? []), String);
  const measured = predicted.filter(({ figures }) => figures !== undefined).length;
  const flagged = flaggedRows(rows).length;
  const verdict = flagged === 0 ? "no flags" : `${flagged} of ${count(measured, "video")} flagged`;
  // No rule flags this, so the verdict alone would pass a model that lacks whole body parts.
  const lacksParts = found.some(({ missingParts }) => missingParts.length > 0);
  const caveat = flagged === 0 && lacksParts ? ", but some body parts were never found" : "";
  const partial = rows.filter(({ figures }) => figures?.framesLeftOut !== undefined).length;
  const hasVerdict = measured > 0 && (file !== undefined || flagged === 0);
  const isProofread = rows.every((row) =>
    !row.figures?.possibleSwaps || row.proofreading?.state === "corrected"
  );
  return [
    ...flaggedLines(rows),
    ...figureLines(
      rows,
      isExport || isProofread
        ? "This includes any that you have corrected."
        : swapAdvice(jobId, rows, showPath),
    ),
    ...proofreadingLines(predicted, isExport),
    ...[...unmeasured].map(([reason, { length }]) =>
      `Quality was not measured for ${count(length, "video")}: ${reason}.`
    ),
    ...partial === 0 ? [] : [
      `An older worker measured ${count(partial, "video")} without the frames that it took for ` +
      "blank or frozen, which may only be dark or quiet. Upgrade it and track again for full figures.",
    ],
    ...hasVerdict
      ? [`Quality: ${verdict}${caveat}${file === undefined ? "" : `, table in ${showPath(file)}`}`]
      : [],
  ];
}

/** A colleague's computer knows no job of the study, so its folder stands for it. */
function swapAdvice(
  jobId: string | undefined,
  rows: readonly VideoQuality[],
  showPath: PathStyle,
): string {
  const command = (study: string) => `\`sleap-rtc review ${study} --swaps --output FOLDER\``;
  if (jobId !== undefined) {
    return `See them with \`sleap-rtc dashboard\`, or fix them in SLEAP with ${command(jobId)}.`;
  }
  const folder = commonFolder([
    ...new Set(rows.flatMap(({ predictions }) => predictions ? dirname(predictions) : [])),
  ]);
  return `Fix them in SLEAP with ${
    command(folder ? cleanText(shellWord(showPath(folder))) : "JOB")
  }.`;
}

/** An export may name several versions of a recording. The one that counts stands for it. */
function oneForEachRecording(rows: readonly VideoQuality[]): VideoQuality[] {
  const recordings = Map.groupBy(rows, (row) => {
    const { file, versions = [] } = row.proofreading ?? {};
    const key = file ?? versions.toSorted().join();
    return key === "" ? row : `${row.videoIndex} ${key}`;
  });
  return [...recordings.values()].flatMap((same) =>
    same.find(({ predictions, proofreading }) => predictions === proofreading?.file) ??
      same.slice(0, 1)
  );
}

function proofreadingLines(rows: readonly VideoQuality[], isExport: boolean | undefined): string[] {
  const states = rows.flatMap(({ proofreading }) => proofreading ?? []);
  const corrected = states.filter(({ state }) => state === "corrected").length;
  const conflicts = states.filter(({ state }) => state === "conflict").length;
  if (corrected + conflicts === 0) return [];
  return [
    `Proofreading: ${corrected} of ${count(rows.length, "video")} corrected` +
    (conflicts === 0 ? "" : `, and ${count(conflicts, "video")} with differing versions`) +
    (isExport ? "." : ". The figures here are from before the corrections."),
  ];
}

/** Returns the figures that deserve a look, although they raise no flag. */
function figureLines(rows: readonly VideoQuality[], advice: string): string[] {
  const total = (some: readonly VideoQuality[], key: CountedFigure, noun: string) => {
    const found = some.flatMap(({ figures }) => figures?.[key] || []);
    const where = rows.length > 1 ? ` in ${count(found.length, "video")}` : "";
    return found.length > 0 && count(found.reduce((sum, one) => sum + one), noun) + where;
  };
  // That flag has the number in its reason.
  const unflagged = rows.filter(({ flags }) => flags.every(({ kind }) => kind !== "extra_animal"));
  const dropped = total(unflagged, "droppedDetections", "detection");
  const swaps = total(rows, "possibleSwaps", "place");
  const share = jointShare(rows.filter(({ figures }) => figures?.possibleSwaps), "swapFrames");
  const extent = share === undefined ? "" : ` (${formatShare(share)} of the frames)`;
  return [
    ...completeLines(rows),
    dropped && `The tracker dropped ${dropped}.`,
    swaps &&
    `Identities may have swapped at ${swaps}${extent}. ${advice}`,
  ].filter((line) => line !== false);
}

/** Says how often all animals were found. A stated number of animals always gets an answer. */
function completeLines(rows: readonly VideoQuality[]): string[] {
  return [...Map.groupBy(rows, ({ figures }) => figures?.statedAnimals)].flatMap(
    ([stated, some]) => {
      const share = jointShare(some, "completeFrames");
      if (share === undefined) return [];
      const frames = `${formatShare(share)} of the frames`;
      if (stated === undefined) {
        return rows.length === 1 && share > 0 && share < 1 ? `${frames} have all animals.` : [];
      }
      const shareOf = ({ figures }: VideoQuality) => figures?.completeFrames ?? 1;
      const worst = some.reduce((one, other) => shareOf(other) < shareOf(one) ? other : one);
      const lowest = rows.length > 1 && share < 1
        ? ` (lowest: ${formatShare(shareOf(worst))} in ${cleanText(worst.video)})`
        : "";
      const all = ["the animal", "both animals"][stated - 1] ?? `all ${stated} animals`;
      return `Found ${all} in ${frames}${lowest}.`;
    },
  );
}

/** Returns the share among the frames of all videos, unless one of them lacks the figure. */
function jointShare(rows: readonly VideoQuality[], key: ShareFigure): number | undefined {
  let part = 0;
  let all = 0;
  for (const { figures } of rows) {
    const share = figures?.[key];
    if (figures === undefined || typeof share !== "number") return undefined;
    // Shares have four decimals. Whole numbers keep a rounding error from turning 7% into 6.9%.
    part += Math.round(1e4 * share) * figures.framesRead;
    all += 1e4 * figures.framesRead;
  }
  return all === 0 ? undefined : part / all;
}

function flaggedRows(rows: readonly VideoQuality[]): VideoQuality[] {
  return rows.filter(({ figures, flags }) => figures !== undefined && flags.length > 0)
    .toSorted((one, other) => other.severity - one.severity);
}
