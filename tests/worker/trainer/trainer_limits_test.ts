/** Tests the startup warning about what a version of sleap-nn cannot do. */

import { equal, match } from "node:assert/strict";
import {
  trainerLimitWarning,
  untestedShortcutWarning,
} from "../../../lib/worker/trainer/trainer_limits.ts";

Deno.test("a worker warns about the limits of an old sleap-nn", () => {
  for (const version of [undefined, "0.3.3", "0.3.5", "0.4.0"]) {
    equal(trainerLimitWarning(version), undefined);
  }
  match(trainerLimitWarning("0.0.2") ?? "", /older than 0.0.5.*, and cannot split a video/);
  match(trainerLimitWarning("0.3.0") ?? "", /^sleap-nn 0.3.0 cannot split .*trainer install/);
  match(trainerLimitWarning("0.3.2") ?? "", /no top-down predictions, and .*multi_class_topdown/);
});

Deno.test("a worker says which shortcuts its versions lose, and what that costs", () => {
  const tested = { path: "sleap-nn", python: "python", version: "0.3.5" };
  const warningWith = (change: object) => untestedShortcutWarning({ ...tested, ...change }) ?? "";
  equal(warningWith({}), "");
  equal(warningWith({ version: "9.0.0", python: undefined }), "");
  match(warningWith({ version: "9.0.0" }), /^sleap-nn 9.0.0 .*streamed_saving \(memory grows/);
  match(warningWith({ isFromSource: true }), /^sleap-nn 0.3.5 from source .*: kept_model /);
});
