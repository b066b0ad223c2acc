/** Explains a failed `deno task compile` in a few lines. */

import { errorMessage } from "../../lib/base/error_message.ts";

/** Deno has no error codes. It says this if it can neither download nor read its runtime. */
const NO_RUNTIME = /Setting up base binary|Could not find denort/;

/** Returns the text to print for `error`. */
export function explainFailure(error: unknown): string {
  const message = errorMessage(error).trim();
  const install = 'npm install -g "git+file://$PWD"';
  if (!NO_RUNTIME.test(message)) {
    return `Error: ${message}\nOther ways to install: docs/install.md\n`;
  }
  // Deno numbers the causes. The first names the URL or file, and the last is the root cause.
  const causes = (message.match(/(?<=^ +\d+: ).*/gm) ?? []).filter((line) =>
    !line.includes("base binary")
  );
  return [
    "Error: Cannot get Deno's runtime, which a single binary needs.",
    ...[...new Set([...causes.slice(0, 1), ...causes.slice(-1)])].map((cause) => `  ${cause}`),
    `Allow access to dl.deno.land, or set DENORT_BIN to a copy of denort ${Deno.version.deno}.`,
    `Or install without that download: ${install}\n`,
  ].join("\n");
}
