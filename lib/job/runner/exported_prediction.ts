/**
 * What a training job package of SLEAP 1.5 and newer wants to be predicted when its models are trained:
 * its `inference-script.sh` says all that the window was set to, where `jobs.yaml` leaves half of it out.
 */

import { TRACKING_OPTIONS, type TrackingOptions } from "./tracking_option.ts";

/** The script's name in a package. */
export const PREDICTION_SCRIPT = "inference-script.sh";

/** How a package wants its predictions. */
export interface ExportedPrediction {
  /** The models by the paths on their author's machine; those that the package trains are relative. */
  readonly models: readonly string[];
  readonly wish: {
    readonly peak_threshold?: number;
    readonly frame_filter?: "suggested" | "user";
    readonly exclude_user_labeled?: true;
    readonly options?: TrackingOptions;
  };
}

/** What `script` asks sleap-nn for; `undefined` where it predicts nothing. */
export function exportedPredictionOf(script: string): ExportedPrediction | undefined {
  const line = script.replaceAll("\\\n", " ").split("\n").find((line) =>
    /^\s*sleap(-nn)? (predict|track) /.test(line)
  );
  if (line === undefined) return undefined;
  const words = shellWords(line);
  const valuesOf = (name: string) =>
    words.flatMap((word, index) => word === name ? [words[index + 1] ?? ""] : []);
  const [peak] = valuesOf("--peak_threshold").map(Number);
  const options = optionsOf(words);
  return {
    models: valuesOf("--model_paths"),
    wish: {
      ...(peak === undefined || Number.isNaN(peak) ? {} : { peak_threshold: peak }),
      ...(words.includes("--only_suggested_frames") ? { frame_filter: "suggested" } : {}),
      ...(words.includes("--only_labeled_frames") ? { frame_filter: "user" } : {}),
      ...(words.includes("--exclude_user_labeled") ? { exclude_user_labeled: true } : {}),
      ...(Object.keys(options).length === 0 ? {} : { options }),
    },
  };
}

/** The options for several animals that are set, by the table of those that jobs carry. */
function optionsOf(words: readonly string[]): TrackingOptions {
  const options: Record<string, string | number | true> = {};
  for (const [name, { kind }] of Object.entries(TRACKING_OPTIONS)) {
    const at = words.indexOf(`--${name}`);
    if (at < 0) continue;
    const value = words[at + 1] ?? "";
    if (kind === "flag") options[name] = true;
    else options[name] = kind === "count" || kind === "part" ? Number(value) : value;
  }
  return options;
}

/** The words of a shell's line, as SLEAP quotes them (`shlex.join`). */
export function shellWords(line: string): string[] {
  return [...line.matchAll(/(?:'[^']*'|"[^"]*"|\\.|[^\s'"\\])+/g)].map(([word]) =>
    word.replace(
      /'([^']*)'|"([^"]*)"|\\(.)/g,
      (_, single, double, escaped) => single ?? double ?? escaped,
    )
  );
}
