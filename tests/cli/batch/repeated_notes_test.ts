/** Tests how a batch prints a note that many of its videos share. */

import { deepEqual, equal } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { BatchScreen } from "../../../lib/cli/batch/batch_screen.ts";
import { fakeIo } from "../fake_io.ts";
import { video } from "./batch_story.ts";

function printedNotes(verbose: boolean): string[] {
  const io = fakeIo();
  const screen = new BatchScreen(io, { json: false, verbose, clock: { now: () => instant(0) } });
  for (const [index, name] of [..."abcdefgh"].entries()) {
    const task = { ...video(name), index };
    screen.watch({
      task,
      event: { type: "note", note: `${name} has tracks`, kind: "tracks_replaced" },
    });
    if (index < 2) screen.watch({ task, event: { type: "note", note: "The trainer is old" } });
    if (index === 7) screen.watch({ task, event: { type: "note", note: "Only this one" } });
  }
  screen.close();
  return io.errLines;
}

Deno.test("a repeated note is printed at once for the first video, and in one line for the rest", () => {
  deepEqual(printedNotes(false), [
    "a: a has tracks",
    "a: The trainer is old",
    "h: Only this one",
    "Also for b, c, d, e, f and 2 more: --tracking replaces the existing tracks in the results.",
    "Also for b: The trainer is old",
  ]);
});

Deno.test("--verbose prints a repeated note for each video", () => {
  equal(printedNotes(true).length, 11);
});
