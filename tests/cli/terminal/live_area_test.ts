/** Tests what a terminal shows if lines are printed while a live area is open. */

import { deepEqual } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { LiveArea } from "../../../lib/cli/terminal/live_area.ts";
import { SharedScreen } from "../../../lib/cli/terminal/shared_screen.ts";

/** Returns the lines that a terminal shows after `text`, which has only whole lines. */
function screenAfter(text: string): string[] {
  const lines: string[] = [];
  let row = 0;
  // deno-lint-ignore no-control-regex -- it interprets the cursor's movements
  const tokens = /\u001b\[(\d*)([AJK])|([^\u001b\r\n]+)|\n/g;
  for (const [, count, command, printed] of text.matchAll(tokens)) {
    if (printed !== undefined) lines[row] = printed;
    else if (command === "A") row -= Number(count);
    else if (command === "J") lines.length = row;
    else if (command === undefined) row++;
  }
  return lines;
}

for (const [pace, stepMs] of [["slowly", 1_000], ["within one redraw", 0]] as const) {
  Deno.test(`live area: lines that are printed ${pace} stay, and no line of the area repeats`, () => {
    let text = "";
    let now = 0;
    let epoch = 1;
    const sharedScreen = new SharedScreen();
    const log = sharedScreen.above((line) => text += `${line}\n`);
    const io = { draw: (drawn: string) => text += drawn, rows: 24, sharedScreen };
    const clock = { now: () => instant(now += stepMs) };
    const area = new LiveArea(io, clock, () => ["job", "link", `epoch ${epoch}`]);
    area.update();
    area.print("Training model 1/2");
    log("A warning\nof two lines");
    epoch++;
    area.update();
    log("A note");
    area.close();
    log("Done");
    deepEqual(screenAfter(text), [
      "Training model 1/2",
      "A warning",
      "of two lines",
      "A note",
      "job",
      "link",
      "epoch 2",
      "Done",
    ]);
  });
}
