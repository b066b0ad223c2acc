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
/** Only a release whose keys are not listed accepts it. */
const TRAIN = { ...JOB, kind: "train", config_content: `${FULL_CONFIG}new_key: 1\n` };

const NEED = { version: "0.4.0", reason: "a model is new" };
const NEW_MODEL = { ...TRACK, trainer_need: NEED };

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
  ["the newest", withRun(TRACK), "0.3.5 0.3.10 0.3.6", "0.3.10"],
  ["the writer", preferring(TRACK, "0.3.5"), "0.3.5 0.3.6", "0.3.5"],
  ["the newest without the writer", preferring(TRACK, "0.3.7"), "0.3.5 0.3.6", "0.3.6"],
  ["one that knows every key", preferring(TRAIN, "0.3.5"), "0.3.5 0.3.6", "0.3.6"],
  ["the pinned one", withRun({ ...TRACK, trainer_version: "0.3.5" }), "0.3.5 0.3.6", "0.3.5"],
  ["one that its inputs need", preferring(NEW_MODEL, "0.3.5"), "0.3.5 0.4.0a7", "0.4.0a7"],
  [
    "one that a keeper's model needs, even if it is broken",
    withRun(TRACK, { trainer_need: NEED }),
    "0.3.5 0.4.1",
    "0.4.1",
    "0.4.1",
  ],
  ["one that works", preferring(TRACK, "0.3.6"), "0.3.5 0.3.6", "0.3.5", "0.3.6"],
  ["a broken one, to explain the refusal", withRun(TRAIN), "0.3.5 0.3.6", "0.3.6", "0.3.6"],
  [
    "none if all refuse",
    withRun({ ...TRAIN, config_content: "[" }, { chosen_trainer: "0.3.5" }),
    "0.3.5 0.3.6",
  ],
  ["its own, not an earlier run's", withRun(TRACK, { chosen_trainer: "0.3.5" }), "0.3.6", "0.3.6"],
  ["one for a client of an earlier release", TRACK, "0.3.5 0.3.6", "0.3.6"],
];
for (const [what, spec, has, chosen, broken] of choices) {
  Deno.test(`a worker chooses ${what}`, () => {
    const bound = bindTrainer(spec, installed(has), (version) => version === broken);
    equal(boundVersion(bound), chosen);
    if (spec.run === undefined) return;
    deepEqual({ ...bound, run: undefined }, { ...spec, run: undefined });
  });
}

Deno.test("a worker whose sleap-nn is too old for a job says why, and how to upgrade", () => {
  const refusal = (spec: JobSpec, has: Parameters<typeof trainerRefusal>[2]) =>
    trainerRefusal(sleapNn.jobOf(spec), spec, has) ?? "";
  const tooOld =
    /needs sleap-nn 0\.4\.0 or newer, because a model is new.* 0\.3\.5; .* install 0\.4\.0/;
  const exporting = { ...NEW_MODEL, models: [], export: ["nwb"], export_only: true };
  const training = { ...TRAIN, config_content: FULL_CONFIG, trainer_need: NEED };
  for (const spec of [NEW_MODEL, exporting, training, withRun(TRACK, { trainer_need: NEED })]) {
    match(refusal(spec, installed("0.3.5")), tooOld);
    equal(refusal(spec, installed("0.4.0a7")), "");
  }
  match(refusal({ ...NEW_MODEL, trainer_version: "0.3.5" }, installed("0.3.5 0.4.0")), tooOld);
  const unknown = rankInstallations([{ path: "/sleap-nn" }]);
  match(refusal(NEW_MODEL, unknown), /would run on an unknown version/);
  const config_content = "sleap_nn_version: 0.4.1\n" +
    TRAIN.config_content.replace(/^sleap_nn_version.*\n/m, "");
  match(refusal({ ...TRAIN, config_content }, installed("0.3.5")), /"new_key".* install 0\.4\.1/);
});

Deno.test("a job's stages and warm process use its version's Python", () => {
  const all = { ...EXECUTABLES, ...installed("0.3.5 0.3.6") };
  const stages = sleapNn.jobOf(TRACK).stages(PATHS, withTrainer(all, "0.3.5"));
  equal(stages[0]?.command.executable, "/0.3.5/python");
  equal(serverCommand(stages, all, "/warm")?.executable, "/0.3.5/python");
});

Deno.test("a refusal gives the command for the operator", () => {
  const refusal = (spec: JobSpec, has: string) =>
    trainerRefusal(sleapNn.jobOf(spec), spec, installed(has)) ?? "";
  match(
    refusal({ ...TRACK, trainer_version: "0.2.0" }, "0.3.6"),
    /; submit it again for 0\.3\.5 or/,
  );
  match(
    refusal({ ...TRACK, trainer_version: "0.3.7" }, "0.3.5 0.3.6"),
    /has 0\.3\.6, 0\.3\.5; run `sleap-rtc trainer install 0\.3\.7` on that worker and restart/,
  );
  match(
    refusal({ ...TRAIN, trainer_version: "0.3.5" }, "0.3.5 0.3.6"),
    /^With --trainer-version 0\.3\.5: .* has no key "new_key"/,
  );
});

Deno.test("a job can name only a version, never a package", () => {
  for (const trainer_version of ["sleap-nn==0.3.6", "0.3.6 --index x", "../0.3.6", "0.3.6;id"]) {
    match(sleapNn.faultOf({ ...TRACK, trainer_version }) ?? "", /Must be a version/);
  }
});

Deno.test("a job's log names its version if there was a choice, or if a checkpoint's is missing", () => {
  const remark = (spec: JobSpec, has: string) =>
    trainerRemark(bindTrainer(spec, installed(has), () => false), installed(has));
  equal(remark(preferring(TRAIN, "0.3.5"), "0.3.6"), undefined);
  equal(remark(withRun(TRAIN), "0.3.5 0.3.6"), "Using sleap-nn 0.3.6");
  match(
    remark(preferring({ ...TRAIN, resume_ckpt: "a.ckpt" }, "0.3.5"), "0.3.6") ?? "",
    /from sleap-nn 0\.3\.5, but .* continues with 0\.3\.6\. .*trainer install 0\.3\.5/,
  );
  match(
    remark(preferring({ ...TRAIN, resume_ckpt: "a.ckpt" }, "0.2.0"), "0.3.6") ?? "",
    /from sleap-nn 0\.2\.0, but the training continues with 0\.3\.6\.$/,
  );
});

Deno.test("earlier releases see only the newest version", () => {
  const all = [{ path: "/unknown" }, ...["0.3.5", "0.3.6"].map(installation)];
  const properties = trainerProperties(trainersOf(rankInstallations(all)));
  equal(properties["sleap_nn_version"], "0.3.6");
  deepEqual(trainerInfoOf({ tags: [], properties }), {
    version: "0.3.6",
    versions: ["0.3.6", "0.3.5"],
    withPython: ["0.3.6", "0.3.5"],
  });
  deepEqual(trainerProperties([installation("0.3.5")]), { sleap_nn_version: "0.3.5" });
});
