/** Checks that the reference pages match the parsers. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { valueSet } from "@optique/core/message";
import { listChoices } from "../../lib/cli/command/help_page.ts";
import { COMMAND_ALIASES } from "../../lib/cli/command_list.ts";
import { STAND_IN_NAMES } from "../../lib/cli/dispatch.ts";
import { referencePages } from "../../scripts/docs.ts";
import { ROOT } from "../suites/docs/pages.ts";

/** Variables that the program sets for its own child processes, and that users do not set. */
const CHILD_VARIABLES = [
  ...["ALONE", "CHECKPOINTS", "DIGESTS", "FRAME_CACHE", "GPUS", "GUI", "JOB", "LEGACY_PACKAGE"],
  ...["LIVE", "LOADERS", "MEMORY_GRANTS", "MEMORY_LIMIT", "MESSAGE", "NOHUP", "NOTIFY_TARGETS"],
  ...[
    "CORES",
    "KEEPS_FRAMES",
    "PYTHON_PACKAGE",
    "RANK",
    "RESULTS",
    "WRAPPER",
    "RESUME",
    "SELF_TEST",
    "SHORTCUTS_OFF",
    "STATUS",
    "STOP_REQUEST",
    "TRIAL_MODEL",
    "TRIED",
  ],
].map((name) => `SLEAP_RTC_${name}`);

function read(path: string): string {
  return Deno.readTextFileSync(join(ROOT, path));
}

function variablesIn(text: string): Set<string> {
  return new Set(text.match(/\b(SLEAP_RTC|COGNITO|ENABLE)(_[A-Z\d]+)+\b/g));
}

Deno.test("docs: the settings page has exactly the variables that users can set", () => {
  const sources = globSync(["*.ts", "{lib,signaling}/**/*.ts", "lib/sleap/**/*.py"], { cwd: ROOT });
  const used = variablesIn(sources.map(read).join("\n")).difference(new Set(CHILD_VARIABLES));
  const wrong = [...used.symmetricDifference(variablesIn(read("docs/settings.md")))];
  deepEqual(wrong, [], `Update scripts/docs/variable_reference.ts or CHILD_VARIABLES: ${wrong}`);
});

Deno.test("docs: the command reference has every alias", () => {
  const section = read("docs/commands.md").split("\n## ").find((part) =>
    part.startsWith("Aliases")
  );
  const listed = [...section?.matchAll(/^- ([^:]+):/gm) ?? []].flatMap(([, terms = ""]) =>
    terms.split(/,\s+/)
  );
  const names = [...COMMAND_ALIASES.keys(), ...STAND_IN_NAMES];
  deepEqual(names.filter((name) => !listed.includes(`\`${name}\``)), []);
});

Deno.test("docs: the generated reference is current", async () => {
  for (const { file, text } of await referencePages()) {
    ok(await Deno.readTextFile(file) === text, `${file} is out of date. Run \`deno task docs\`.`);
  }
});

Deno.test("docs: choices are listed with commas in any locale", () => {
  equal(listChoices(valueSet(["a", "b", "c"], { fallback: "", locale: "da" })), "a, b, c");
});
