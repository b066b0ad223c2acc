/** Defines the options of `track --watch`, and checks for those that it excludes. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { UsageError } from "../../base/usage_error.ts";
import { toggle } from "../terminal/toggle.ts";
import { secondsValue } from "./duration_value.ts";

/** Higher: results come later. Lower: a recorder that writes in bursts is taken to have finished. */
export const SETTLE_DEFAULT_S = 60;

/** `--watch`, `--settle SECONDS` and `--model-digest SHA256`. */
export const watchOptions = object("Watching folders", {
  watch: toggle("--watch", message`Keep running, and track each new video in the folders`),
  settle: optional(option("--settle", secondsValue(1, 86_400), {
    description: message`How long a watched video must stay unchanged (default: 60)`,
  })),
  modelDigest: optional(option("--model-digest", string({ metavar: "SHA256" }), {
    description: message`Refuse a model with other files; set by service install`,
  })),
});

/** The parsed {@linkcode watchOptions}. */
export type WatchFlags = InferValue<typeof watchOptions>;

/** @throws {UsageError} If an option needs `--watch`, or cannot be used with it. */
export function checkWatchFlags(
  flags: WatchFlags & Record<"detach" | "dryRun" | "noWait" | "replace" | "legacy", boolean> & {
    readonly notify: readonly string[];
  },
): void {
  const needsWatch = flags.settle !== undefined && "--settle" ||
    flags.modelDigest !== undefined && "--model-digest";
  if (!flags.watch && needsWatch) {
    throw new UsageError(`${needsWatch} needs --watch. Add it, or remove ${needsWatch}.`);
  }
  if (!flags.watch) return;
  if (flags.detach) {
    throw new UsageError(
      "--watch cannot be detached. To watch in the background, run `sleap-rtc service install track`.",
    );
  }
  if (flags.replace) {
    throw new UsageError(
      "A watch keeps existing predictions. Run the command once with --replace, and then with --watch.",
    );
  }
  const [excluded] = Object.entries({
    "--dry-run": flags.dryRun,
    "--no-wait": flags.noWait,
    "--notify": flags.notify.length > 0,
    "--legacy": flags.legacy,
  }).find(([, isGiven]) => isGiven) ?? [];
  if (excluded !== undefined) {
    throw new UsageError(`--watch and ${excluded} cannot be used together. Remove one of them.`);
  }
}
