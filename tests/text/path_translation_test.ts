/** Tests rewriting one machine's file paths in text to another's. */

import { equal, ok } from "node:assert/strict";
import { win32 } from "node:path";
import { padPathFor, pathTranslator } from "../../lib/text/path_translation.ts";

const translate = pathTranslator([
  { here: "/jobs/1/inputs/day 1.mp4", there: "/home/ann/day 1.mp4" },
  { here: "/jobs/1/inputs/walk", there: "/home/ann/walk" },
  { here: "/jobs/1/output", there: "." },
  { here: "resolved/0.mp4", there: "D:/flies/a.mp4" },
  { here: "C:\\jobs\\1\\inputs\\b.mp4", there: "/home/ann/b.mp4" },
]);

const said: [what: string, text: string, said: string][] = [
  ["a path", "/jobs/1/inputs/day 1.mp4", "/home/ann/day 1.mp4"],
  ["a file of a folder", "/jobs/1/inputs/walk/7.png", "/home/ann/walk/7.png"],
  ["results", "/jobs/1/output/fly", "./fly"],
  ["a link beside the labels", "resolved/0.mp4", "D:/flies/a.mp4"],
  ["a path of Windows", "C:\\jobs\\1\\inputs\\b.mp4", "/home/ann/b.mp4"],
  ["the same as Python writes it", "C:/jobs/1/inputs/b.mp4", "/home/ann/b.mp4"],
  [
    "several in a command",
    "track -i '/jobs/1/inputs/day 1.mp4' -o /jobs/1/output/p.slp",
    "track -i '/home/ann/day 1.mp4' -o ./p.slp",
  ],
  ["a longer name", "/jobs/1/inputs/day 1.mp4.txt", "/jobs/1/inputs/day 1.mp4.txt"],
  ["the end of another path", "/mnt/resolved/0.mp4", "/mnt/resolved/0.mp4"],
  ["a detour that is nobody's here", "/a/b/../b/c", "/a/b/../b/c"],
];
for (const [what, text, wanted] of said) {
  Deno.test(`translation: ${what}`, () => equal(translate(text), wanted));
}

Deno.test("translation: a padded path translates like the original", () => {
  for (const length of [10, 100, 1_000]) {
    const other = `/home/ann/${"x".repeat(length)}/day 1.mp4`;
    const path = padPathFor("/jobs/1/inputs/day 1.mp4", other);
    ok(2 * path.length >= other.length, path);
    equal(translate(path), "/home/ann/day 1.mp4");
  }
});

Deno.test("a longer spelling of a Windows path names the same file", () => {
  for (const path of ["E:\\a.mp4", "E:\\v\\a.mp4", "\\\\nas\\lab\\a.mp4", "//nas/lab/v/a.mp4"]) {
    equal(win32.resolve(padPathFor(path, "/long".repeat(40))), win32.resolve(path));
  }
});
