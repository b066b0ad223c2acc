/** Tests which workers filter existing predictions. */

import { equal, match } from "node:assert/strict";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import { EXECUTABLES } from "./runner_scene.ts";

const FILTERED = { filter_min_instance_score: "0.5" };
const jobWith = (options: object, models: string[] = []) =>
  runnerJobOf({
    kind: "track",
    runner: "sleap-nn",
    package: "a.slp",
    run_name: "a",
    models,
    options: { tracking: true, ...options },
  });
const worker = (program: { version: string; python?: string }) => ({
  ...EXECUTABLES,
  programs: { "sleap-nn": { path: "sleap-nn", ...program } },
});

Deno.test("only a plain trainer refuses filters, and only those that it would ignore", () => {
  const plain = worker({ version: "0.3.5" });
  match(jobWith(FILTERED).refusal(plain) ?? "", /cannot filter existing/);
  equal(jobWith(FILTERED).refusal(worker({ version: "0.3.5", python: "python" })), undefined);
  equal(jobWith(FILTERED, ["model"]).refusal(plain), undefined);
  equal(jobWith({ filter_min_instance_score: "0" }).refusal(plain), undefined);
});
