/** Tests which of its versions of sleap-nn a worker gives a job, and what it publishes. */

import { deepEqual, equal, match } from "node:assert/strict";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { runOrderSchema } from "../../../lib/protocol/job/run.ts";
import { sleapNn } from "../../../lib/sleap/runner/sleap_nn.ts";
import {
  bindTrainer,
  boundVersion,
  rankInstallations,
  trainerRefusal,
  trainerRemark,
  trainersOf,
  withTrainer,
} from "../../../lib/sleap/runner/trainer_choice.ts";
import { trainerInfoOf, trainerProperties } from "../../../lib/sleap/runner/trainer_info.ts";
import { serverCommand } from "../../../lib/sleap/runner/warm_command.ts";
import FULL_CONFIG from "../../fixtures/sleap-nn-0.3.5/centroid-initial_config.yaml" with {
  type: "text",
};
import { EXECUTABLES, PATHS } from "./runner_scene.ts";

const JOB = { runner: "sleap-nn", run_name: "run", package: "clip.mp4" };
const TRACK = { ...JOB, kind: "track", models: ["a"] };
const TOP_DOWN = { ...TRACK, models: ["a", "b"] };
const TRAIN = { ...JOB, kind: "train", config_content: FULL_CONFIG };

const installation = (version: string) => ({
  path: `/${version}/sleap-nn`,
  python: `/${version}/python`,
  version,
});
const installed = (versions: string) => rankInstallations(versions.split(" ").map(installation));

function withRun(spec: JobSpec, fields: object = {}): JobSpec {
  const public_key = "A".repeat(43);
  const signature = "A".repeat(86);
  const owner = { client_id: "ann", public_key, signature, member_signature: signature };
  const mandate = { ...owner, job_id: "job-aaaaaaaaaaaa", grace_ms: 0 };
  const run = runOrderSchema.parse({ number: 1, mandate, min_gpu_memory_mb: 0, ...fields });
  return { ...spec, run };
}
const preferring = (spec: JobSpec, preferred_trainer: string) =>
  withRun(spec, { preferred_trainer });

const choices: [what: string, spec: JobSpec, has: string, chosen?: string, broken?: string][] = [
  ["the newest", withRun(TRACK), "0.3.4 0.3.10 0.3.5", "0.3.10"],
  ["the writer", preferring(TRACK, "0.3.4"), "0.3.4 0.3.5", "0.3.4"],
  ["the newest without the writer", preferring(TRACK, "0.3.3"), "0.3.4 0.3.5", "0.3.5"],
  ["one that knows every key", preferring(TRAIN, "0.3.4"), "0.3.4 0.3.5", "0.3.5"],
  ["one without a known bug", preferring(TOP_DOWN, "0.3.2"), "0.3.2 0.3.1", "0.3.1"],
  ["the pinned one", withRun({ ...TRACK, trainer_version: "0.3.4" }), "0.3.4 0.3.5", "0.3.4"],
  ["one that works", preferring(TRACK, "0.3.5"), "0.3.4 0.3.5", "0.3.4", "0.3.5"],
  ["a broken one, to explain the refusal", withRun(TRAIN), "0.3.4 0.3.5", "0.3.5", "0.3.5"],
  ["none if all refuse", withRun(TRAIN, { chosen_trainer: "0.3.4" }), "0.3.3 0.3.4"],
  ["its own, not an earlier run's", withRun(TRACK, { chosen_trainer: "0.3.4" }), "0.3.5", "0.3.5"],
  ["one for a client of an earlier release", TOP_DOWN, "0.3.2 0.3.1", "0.3.1"],
];
for (const [what, spec, has, chosen, broken] of choices) {
  Deno.test(`a worker chooses ${what}`, () => {
    const bound = bindTrainer(spec, installed(has), (version) => version === broken);
    equal(boundVersion(bound), chosen);
    if (spec.run === undefined) return;
    deepEqual({ ...bound, run: undefined }, { ...spec, run: undefined });
  });
}

Deno.test("a job's stages and warm process use its version's Python", () => {
  const all = { ...EXECUTABLES, ...installed("0.3.4 0.3.5") };
  const stages = sleapNn.jobOf(TRACK).stages(PATHS, withTrainer(all, "0.3.4"));
  equal(stages[0]?.command.executable, "/0.3.4/python");
  equal(serverCommand(stages, all, "/warm")?.executable, "/0.3.4/python");
});

Deno.test("a refusal gives the command for the operator", () => {
  const refusal = (spec: JobSpec, has: string) =>
    trainerRefusal(sleapNn.jobOf(spec), spec, installed(has)) ?? "";
  match(refusal(TRAIN, "0.3.3 0.3.4"), /has 0\.3\.4; run `sleap-rtc trainer install 0\.3\.5`/);
  match(
    refusal({ ...TRACK, trainer_version: "0.3.3" }, "0.3.4 0.3.5"),
    /has 0\.3\.5, 0\.3\.4; run `sleap-rtc trainer install 0\.3\.3` on that worker and restart/,
  );
  match(
    refusal({ ...TRAIN, trainer_version: "0.3.4" }, "0.3.4 0.3.5"),
    /^With --trainer-version 0\.3\.4: .* needs sleap-nn 0\.3\.5/,
  );
});

Deno.test("a job can name only a version, never a package", () => {
  for (const trainer_version of ["sleap-nn==0.3.5", "0.3.5 --index x", "../0.3.5", "0.3.5;id"]) {
    match(sleapNn.faultOf({ ...TRACK, trainer_version }) ?? "", /Must be a version/);
  }
});

Deno.test("a job's log names its version if there was a choice, or if a checkpoint's is missing", () => {
  const remark = (spec: JobSpec, has: string) =>
    trainerRemark(bindTrainer(spec, installed(has), () => false), installed(has));
  equal(remark(preferring(TRAIN, "0.3.4"), "0.3.5"), undefined);
  equal(remark(withRun(TRAIN), "0.3.4 0.3.5"), "Using sleap-nn 0.3.5");
  match(
    remark(preferring({ ...TRAIN, resume_ckpt: "a.ckpt" }, "0.3.4"), "0.3.5") ?? "",
    /from sleap-nn 0\.3\.4, but .* continues with 0\.3\.5\. .*trainer install 0\.3\.4/,
  );
});

Deno.test("earlier releases see only the newest version", () => {
  const wrapper = { path: "/site/sleap-nn", version: "0.3.3", isVersionReported: true };
  const all = [wrapper, { path: "/unknown" }, ...["0.3.4", "0.3.5"].map(installation)];
  const properties = trainerProperties(trainersOf(rankInstallations(all)));
  equal(properties["sleap_nn_version"], "0.3.5");
  deepEqual(trainerInfoOf({ tags: [], properties }), {
    version: "0.3.5",
    versions: ["0.3.5", "0.3.4", "0.3.3"],
    withPython: ["0.3.5", "0.3.4"],
  });
  deepEqual(trainerProperties([installation("0.3.5")]), { sleap_nn_version: "0.3.5" });
});
