/** Checks the manual's commands against the real parsers. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { basename } from "node:path";
import { formatMessage } from "@optique/core/message";
import { parseSync } from "@optique/core/parser";
import { extractOptionNames } from "@optique/core/usage";
import project from "../../../deno.json" with { type: "json" };
import { COMMAND_ALIASES, COMMANDS } from "../../../lib/cli/command_list.ts";
import { standInName } from "../../../lib/cli/dispatch.ts";
import { separateOptions } from "../../../lib/cli/service.ts";
import { readSleapTrackLine } from "../../../lib/drop_in/sleap_track_line.ts";
import { GRAMMAR as TRAIN } from "../../../lib/drop_in/train_call.ts";
import { readClickLine } from "../../../lib/planning/click_line.ts";
import { readPredictLine } from "../../../lib/planning/predict_line.ts";
import { consoleExamples, type Page, parsePage, shellCommands } from "./markdown.ts";
import { PAGES } from "./pages.ts";

const PARSERS = new Map(
  (await Promise.all(COMMANDS.map(async (entry) => ({ ...entry, ...await entry.load() }))))
    .map(({ name, parser }) => [name, parser]),
);

/** Throws if `sleap-rtc` would refuse these arguments. */
function checkArguments([name, ...args]: readonly string[]): void {
  if (name === undefined || name === "--help") return;
  const alias = COMMAND_ALIASES.get(name);
  if (alias !== undefined) return checkArguments([...alias, ...args]);
  if (name === "sleap-track") return void readSleapTrackLine(args);
  if (standInName(name).length > 0) {
    ok(["train", "predict", "track"].includes(args[0] ?? ""), "not a drop-in command");
    if (args[0] === "train") readClickLine(args.slice(1), TRAIN);
    else readPredictLine(args.slice(1));
    return;
  }
  const parser = PARSERS.get(name);
  ok(parser, "unknown command");
  // The parser library itself handles these two.
  if (name === "completion" || args[0] === "--help") return;
  const words = name === "service" ? separateOptions(args) : args;
  if (name === "service" && words.includes("--")) {
    checkArguments([words[1] ?? "", ...words.slice(words.indexOf("--") + 1)]);
  }
  const result = parseSync(parser, words);
  if (!result.success) throw new Error(formatMessage(result.error));
}

/** Checks a whole command, a task, or the flags in a fragment such as `train --gpus`. */
function checkCommand([program = "", ...args]: readonly string[]): void {
  const parser = PARSERS.get(program);
  if (program === "sudo" || /^\w+=/.test(program)) checkCommand(args);
  else if (basename(program) === "sleap-rtc") checkArguments(args);
  else if (["deno", "npx"].includes(program) && args.includes("task")) {
    const task = args[args.indexOf("task") + 1];
    ok(task === undefined || task in project.tasks, "unknown task");
  } else if (parser !== undefined) {
    const known = extractOptionNames(parser.usage).add("--help");
    ok(args.every((word) => !/^--\w/.test(word) || known.has(word)), "unknown option");
  }
}

function problemsIn(page: Page): string[] {
  const { blocks, spans } = page;
  const scripts = blocks.filter(({ language }) => language === "sh").map(({ text }) => text);
  const inline = spans.filter((span) => span.includes(" "));
  const examples = consoleExamples(page).map(({ command }) => command);
  return [...scripts, ...examples, ...inline].flatMap(shellCommands).flatMap((words) => {
    try {
      checkCommand(words);
      return [];
    } catch (error) {
      return [`${words.join(" ")}: ${error}`];
    }
  });
}

Deno.test("docs: every documented command line parses", () => {
  deepEqual([...PAGES].flatMap(([path, page]) => problemsIn(page).map((p) => `${path}: ${p}`)), []);
});

Deno.test("docs: shell examples are marked `sh` or `console`, so none escapes the check", () => {
  for (const [path, { blocks }] of PAGES) {
    const others = blocks.filter(({ language }) => language !== "sh" && language !== "console");
    deepEqual(others.filter(({ text }) => /^(\$ )?sleap-rtc /m.test(text)), [], path);
  }
});

Deno.test("docs: the command check finds mistakes", () => {
  for (
    const markdown of [
      "`sleap-rtc trian a.slp`",
      "`train --no-such-option`",
      "`sleap-rtc service install worker --no-such-option`",
      "`npx -y deno task none`",
      "```console\n$ sleap-rtc usage --days 1\nsleap-rtc prints this\n```",
      "`sleap-rtc sleap-nn predict --no-such-option`",
      "```sh\ncd mice && sudo sleap-rtc train # no labels\n```",
      "1. Run:\n\n   ```sh\n   A=1 sleap-rtc train a.slp \\\n   --epochs many | cat\n   ```",
    ]
  ) equal(problemsIn(parsePage(markdown)).length, 1, markdown);
});
