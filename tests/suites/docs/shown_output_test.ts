/** Tests which differences between the manual and a program's output are tolerated. */

import { deepEqual, equal } from "node:assert/strict";
import { consoleExamples, parsePage } from "./markdown.ts";
import { isShown, MODEL_FIGURES } from "./shown_output.ts";

Deno.test("docs: shown output may differ only in omissions, times, IDs and addresses", () => {
  const cases: readonly (readonly [string, string, boolean])[] = [
    ["job-u2bz7so5r7se  7.6s  2026-12-30 00:52", "job-iwowlomywqpu 12ms 2027-01-01 10:00\n", true],
    ["at http://lab.example.org:8080", "at http://127.0.0.1:41234", true],
    ['{"took_ms":47.9,"loss":0.152639}', '{"took_ms":3,"loss":0.152641}', true],
    ["a\n…\nd …", "a\nb\nc\nd e", true],
    ["…\na\n…", "a", true],
    ["8 of 24", "9 of 24", false],
    ['{"loss":0.1526}', '{"loss":0.1626}', false],
    ["a", "a\nb", false],
    ["a …", "a b\nc", false],
    ["b\n…\na", "a\nb", false],
    ["a.c", "abc", false],
  ];
  for (const [shown, printed, expected] of cases) equal(isShown(shown, printed), expected, shown);
});

Deno.test("docs: a real model's figures may differ, but not the counts or the flags", () => {
  const cases: readonly (readonly [string, string, boolean])[] = [
    ["loss 0.001335, median 2.1 px", "loss 8.21e-4, median 14.3 px", true],
    ["a.mp4: 11 frames (a jump)", "a.mp4: 9 frames (a jump)", true],
    ["a.mp4  2  no_animals  a.slp", "a.mp4  2  lost_animal  a.slp", false],
    ["a.mp4  2  -  a.slp", "a.mp4  2  jumps  a.slp", false],
    ["Check a.mp4: a jump", "Check b.mp4: a jump", false],
    ["measured on 20 frames", "measured on 2 frames", false],
    ["median 2.1 px", "mean 2.1 px", false],
  ];
  for (const [shown, printed, expected] of cases) {
    equal(isShown(shown, printed, MODEL_FIGURES), expected, shown);
  }
});

Deno.test("docs: a console block is split into commands and their output", () => {
  deepEqual(
    consoleExamples(parsePage("```console\n$ a | b\n1\n\n2\n$ c \\\n    e\n```\n```sh\nd\n```")),
    [
      { command: "a | b", output: "1\n\n2" },
      { command: "c e", output: "" },
    ],
  );
});
