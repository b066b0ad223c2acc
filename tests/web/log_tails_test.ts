/** Tests how the dashboard streams a growing log to its pages. */

import { deepEqual, equal } from "node:assert/strict";
import { setImmediate as settle } from "node:timers/promises";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { LogTails } from "../../lib/web/log_tails.ts";
import { LOG_LINES_MAX, type PageLog } from "../../lib/web/page/job_model.ts";

const ID = jobIdSchema.parse("job-abcdefghijkl");

Deno.test("a page gets each line once, as plain text, and then why the log has ended", async () => {
  const more = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<void>();
  const waiting = Promise.withResolvers<void>();
  await using tails = new LogTails(async function* () {
    yield "\x1b[31mred";
    waiting.resolve();
    await more.promise;
    yield "\u202eb";
    ended.resolve();
    throw new Error("gpu is not responding");
  });
  const shown = ({ lines, isRestart, note }: PageLog) => [lines, isRestart, note];
  tails.read(ID, "");
  await waiting.promise;
  const first = tails.read(ID, "");
  more.resolve();
  await ended.promise;
  await settle();
  deepEqual([first, tails.read(ID, first.cursor), tails.read(ID, "earlier.1")].map(shown), [
    [["red"], true, ""],
    [["\ufffdb"], false, "gpu is not responding"],
    [["red", "\ufffdb"], true, "gpu is not responding"],
  ]);
});

Deno.test("a page gets only the last state of a progress bar", async () => {
  await using tails = new LogTails(async function* () {
    await settle();
    yield* ["Start", "Epoch 0:  10%|#  |", "Epoch 0:  90%|###|"];
  });
  while (!tails.read(ID, "").isComplete) await settle();
  const { lines, bars } = tails.read(ID, "");
  deepEqual([lines, bars], [["Start"], ["Epoch 0:  90%|###|"]]);
});

Deno.test("a long log keeps its last lines, and counts the rest", async () => {
  await using tails = new LogTails(async function* () {
    await settle();
    for (let line = 0; line < LOG_LINES_MAX + 3; line++) yield String(line);
  });
  const { cursor } = tails.read(ID, "");
  while (!tails.read(ID, cursor).isComplete) await settle();
  const { lines, dropped, isRestart, isComplete } = tails.read(ID, cursor);
  deepEqual([lines[0], dropped, isRestart, isComplete], ["3", 3, true, true]);
  equal(lines.length, LOG_LINES_MAX);
});
