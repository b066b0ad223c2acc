/** Defines `--runner`, with its choices taken from the runner registry, and `--trainer-version`. */

import { message, text } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import type { JobKind } from "../../protocol/job/job_kind.ts";
import { trainerVersionSchema } from "../../protocol/job/run.ts";
import { RUNNERS } from "../../sleap/runner/registry.ts";
import { typedValue, wordValue } from "./typed_value.ts";

const NAMES = RUNNERS.map(({ name }) => name);

/** The name of any runner. */
export const runnerChoice = wordValue(NAMES, { metavar: "RUNNER" });

/** `--runner RUNNER` of `train`. */
export const trainRunnerOption = runnerOption("train");
/** `--runner RUNNER` of `track`. */
export const trackRunnerOption = runnerOption("track");

const versionValue = typedValue<string>(
  "VERSION",
  "",
  (typed) =>
    trainerVersionSchema.safeParse(typed).success
      ? { ok: true, value: typed }
      : { ok: false, reason: "Give a version of sleap-nn, such as 0.3.5." },
);

/** `--trainer-version VERSION` of `train` and `track`. */
export const trainerVersionOption = optional(option("--trainer-version", versionValue, {
  description:
    message`Only this version of sleap-nn (default: prefer the one that wrote the configuration or model)`,
}));

/** Offers the runners that support `kind`. The first is the default. */
function runnerOption(kind: JobKind) {
  const runners = RUNNERS.filter(({ kinds }) => kinds.includes(kind));
  const [first] = runners;
  if (first === undefined) throw new Error(`No runner supports ${kind} jobs`);
  const known = runners.map(({ name, purpose }) => `${name} (${purpose})`).join(", ");
  return withDefault(
    option("--runner", wordValue(runners.map(({ name }) => name), { metavar: "RUNNER" }), {
      description: message`Runner for the job: ${text(known)}`,
    }),
    first.name,
  );
}
