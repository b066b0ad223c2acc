/** Tests the startup warning about the shortcuts that a version of sleap-nn lacks. */

import { equal, match } from "node:assert/strict";
import { untestedShortcutWarning } from "../../../lib/worker/trainer/trainer_limits.ts";

Deno.test("a worker says which shortcuts its versions lose, and what that costs", () => {
  const tested = { path: "sleap-nn", python: "python", version: "0.3.5" };
  const warningWith = (change: object) => untestedShortcutWarning({ ...tested, ...change }) ?? "";
  equal(warningWith({}), "");
  equal(warningWith({ version: "9.0.0", python: undefined }), "");
  match(warningWith({ version: "9.0.0" }), /^sleap-nn 9.0.0 .*streamed_saving \(memory grows/);
  match(warningWith({ isFromSource: true }), /^sleap-nn 0.3.5 from source .*: kept_model /);
});
