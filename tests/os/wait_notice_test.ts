/** Tests when a command says what it is waiting for. */

import { deepEqual } from "node:assert/strict";
import { NOTICE_AFTER_MS, noticeWait } from "../../lib/os/wait_notice.ts";
import { holdTimers } from "../support/held_timers.ts";

for (
  const [name, limitMs, isOver, expected] of [
    ["a long wait is explained", 20_000, false, ["Waiting for the workers, for up to 15s more"]],
    ["a wait that has ended is not explained", 20_000, true, []],
    ["a wait that is about to end is not explained", 10_000, false, []],
  ] as const
) {
  Deno.test(name, () => {
    using timers = holdTimers(NOTICE_AFTER_MS);
    const lines: string[] = [];
    const notice = noticeWait({ write: (_, line) => lines.push(line) }, "the workers", limitMs);
    if (isOver) notice[Symbol.dispose]();
    timers.fire();
    deepEqual(lines, expected);
  });
}
