/** Checks that an interactive bash or zsh runs our commands as they are written. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { shellWord } from "../../../lib/os/shell_word.ts";
import { consoleExamples, type Page, parsePage } from "./markdown.ts";
import { PAGES, ROOT } from "./pages.ts";

/** An escaped character, or text in single or double quotes. */
const QUOTED = /\\.|'[^']*'|"(?:\\.|[^"\\])*"/gs;

/** Returns what an interactive shell would misread in `script`. */
function hazardsIn(script: string): string[] {
  const unquoted = script.replace(QUOTED, "_");
  // Double quotes do not prevent history expansion.
  const expanded = script.replace(QUOTED, (text) => text.startsWith('"') ? text : "_");
  const hazards = {
    "a comment, which zsh passes as arguments": /(^|\s)#/.test(unquoted),
    "an unquoted ? or [, which zsh refuses if no file matches": /(?<!\$)\?|\[\S/.test(unquoted),
    "a word that starts with =, which zsh looks up as a command": /\s=\S/.test(unquoted),
    "a !, which repeats an earlier command": /![^\s="]/.test(expanded),
  };
  return Object.entries(hazards).flatMap(([hazard, isFound]) => isFound ? [hazard] : []);
}

function problemsIn(page: Page): string[] {
  return [
    ...page.blocks.filter(({ language }) => language === "sh").map(({ text }) => text),
    ...consoleExamples(page).map(({ command }) => command),
    ...page.spans.filter((span) => /^(sleap-rtc|sudo|uv|pip|npm|npx|curl) /.test(span)),
  ].flatMap((script) => hazardsIn(script).map((hazard) => `${hazard}: ${script}`));
}

Deno.test("docs: every documented command can be pasted into bash and zsh", () => {
  deepEqual([...PAGES].flatMap(([path, page]) => problemsIn(page).map((p) => `${path}: ${p}`)), []);
});

Deno.test("docs: the check of pasted commands finds mistakes, and accepts quoted text", () => {
  const count = (command: string) => problemsIn(parsePage(`\`\`\`sh\n${command}\n\`\`\``)).length;
  for (
    const command of [
      "sleap-rtc join  # paste the invite",
      "# First join\nsleap-rtc join",
      "uv tool install sleap[nn]",
      "curl http://lab/rooms?id=1",
      "sleap-rtc train =mice.slp",
      'echo "it\'s done!now"',
    ]
  ) equal(count(command), 1, command);
  equal(count(`uv tool install "a#b[nn]" '!c # d?' \\# && [ -e f ]; echo $?`), 0);
  equal(problemsIn(parsePage("```console\n$ ls # all\n# output\n```\n`uv add a[b]`")).length, 2);
});

Deno.test("docs: no message of the program ends a command with a comment", () => {
  const files = globSync("{lib,signaling}/**/*.{ts,tsx}", { cwd: ROOT });
  ok(files.length > 0);
  const commented = files.flatMap((path) =>
    (Deno.readTextFileSync(join(ROOT, path)).match(
      /^(?! *(\/?\*|\/\/)).*["`].*(\S {2,}|sleap-rtc .* )# .*/gm,
    ) ?? [])
      .map((line) => `${path}: ${line.trim()}`)
  );
  deepEqual(commented, []);
});

Deno.test("docs: a file's name in a printed command can be pasted", {
  ignore: Deno.build.os === "windows",
}, () => {
  for (const name of ["#1.mp4", "what?.mp4", "day[1]", "=day1", "it's!done"]) {
    deepEqual(hazardsIn(`sleap-rtc track ${shellWord(name)}`), [], name);
  }
});
