/** Tests which errors of a disk are waited out, and for how long. */

import { equal, ok, rejects } from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import {
  diskErrorMessage,
  HICCUP_MS,
  HICCUP_RETRY_MS,
  isHiccup,
  outlastHiccup,
} from "../../../lib/os/disk/hiccup.ts";
import { machineFaultOf } from "../../../lib/sleap/runner/machine_fault.ts";
import { HICCUP } from "../../support/failing_calls.ts";
import { holdTimers } from "../../support/held_timers.ts";

for (
  const [what, error, attempts] of [
    ["a lasting hiccup", HICCUP, HICCUP_MS / HICCUP_RETRY_MS + 1],
    ["another error", new Deno.errors.NotFound(), 1],
  ] as const
) {
  Deno.test(`hiccup: ${what} is thrown after attempt ${attempts}`, async () => {
    using timers = holdTimers(HICCUP_RETRY_MS);
    let count = 0;
    const failed = rejects(
      outlastHiccup(() => {
        count++;
        throw error;
      }),
      error,
    );
    for (await setImmediate(); timers.pending > 0; await setImmediate()) timers.fire();
    await failed;
    equal(count, attempts);
  });
}

Deno.test("hiccup: work that succeeds later returns its result", async () => {
  let count = 0;
  equal(await outlastHiccup(() => ++count === 1 ? Promise.reject(HICCUP) : "read"), "read");
});

Deno.test("hiccup: the errors of node:fs are recognized as faults of the machine", {
  ignore: Deno.build.os !== "linux",
}, () => {
  for (
    const error of [
      Object.assign(new Error("EIO: i/o error, stat '/a'"), { code: "EIO", errno: -5 }),
      Object.assign(new Error("UNKNOWN: unknown error, stat '/a'"), {
        code: "UNKNOWN",
        errno: -116,
      }),
    ]
  ) {
    ok(isHiccup(error));
    equal(machineFaultOf(diskErrorMessage(error), null)?.part, "worker");
  }
});
