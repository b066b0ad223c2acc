/** Tests which jobs a worker refuses because of their spec, inputs or trainer version. */

import { equal, match } from "node:assert/strict";
import { sha256Of } from "../../../../lib/files/transfer/file_digest.ts";
import { type JobSpec, jobSpecSchema } from "../../../../lib/protocol/job/job_spec.ts";
import type { Manifest } from "../../../../lib/protocol/job/manifest.ts";
import { refusalFor } from "../../../../lib/worker/core/jobs/eligibility.ts";
import { SAMPLE_CONFIG } from "../../../sleap/config/sample_config.ts";

const SPEC: JobSpec = { kind: "train", runner: "demo", package: "fly.pkg.slp", run_name: "fly" };
const inputs = (path: string, bytes: number): Manifest => ({
  files: [{ path, bytes, sha256: sha256Of("a".repeat(64)) }],
});

const RESUMED: JobSpec = {
  ...SPEC,
  runner: "sleap-nn",
  config_content: SAMPLE_CONFIG,
  resume_ckpt: "resume/best.ckpt",
};
const TRACK: JobSpec = { ...SPEC, kind: "track", models: ["models/1"] };
const namings: [string, JobSpec, string[], RegExp][] = [
  ["a model's folder that is there", TRACK, ["fly.pkg.slp", "models/1/best_model.json"], /^$/],
  [
    "a model's folder that is not",
    TRACK,
    ["fly.pkg.slp", "models/10/x"],
    /^The model models\/1 is missing/,
  ],
  [
    "labels to validate on that are not there",
    { ...RESUMED, val_packages: ["validation/val.slp"] },
    ["fly.pkg.slp", "resume/best.ckpt"],
    /^The validation package validation\/val\.slp is missing/,
  ],
  ["a checkpoint that is there", RESUMED, ["fly.pkg.slp", "resume/best.ckpt"], /^$/],
  [
    "a checkpoint that is not",
    RESUMED,
    ["fly.pkg.slp"],
    /^The checkpoint resume\/best\.ckpt is missing/,
  ],
];
for (const [what, spec, paths, reason] of namings) {
  Deno.test(`eligibility: ${what}`, () => {
    const files = paths.flatMap((path) => inputs(path, 1).files);
    match(
      refusalFor(spec, { files }, { runners: ["sleap-nn", "demo"], executables: { programs: {} } })
        ?.reason ?? "",
      reason,
    );
  });
}

const NAMES_A_FILE = SAMPLE_CONFIG.replace("{}", "{test_file_path: /etc/shadow}");
const RESUMES = SAMPLE_CONFIG.replace(
  "trainer_config: {}",
  "trainer_config: {resume_ckpt_path: a}",
);
const { resume_ckpt: _, ...FRESH } = RESUMED;
const configs: [string, JobSpec, RegExp][] = [
  ["that is valid", FRESH, /^$/],
  [
    "that is invalid",
    { ...FRESH, config_content: "a: 1" },
    /^model_config is missing.* \(configuration 1, line 1\)$/,
  ],
  [
    "that names a file of the worker",
    { ...FRESH, config_content: NAMES_A_FILE },
    /test_file_path is "\/etc\/shadow".*configuration 1, line 1/,
  ],
  [
    "that names a file of the worker in a later model",
    { ...FRESH, next_config_contents: [NAMES_A_FILE] },
    /shadow.*configuration 2, line 1/,
  ],
  [
    "that resumes from an unsent checkpoint",
    { ...FRESH, config_content: RESUMES },
    /resume_ckpt_path is "a"/,
  ],
  ["whose checkpoint was sent", { ...RESUMED, config_content: RESUMES }, /^$/],
];
for (const [what, spec, reason] of configs) {
  Deno.test(`eligibility: a configuration ${what}`, () => {
    const files = ["fly.pkg.slp", "resume/best.ckpt"].flatMap((path) => inputs(path, 1).files);
    const refusal = refusalFor(spec, { files }, {
      runners: ["sleap-nn", "demo"],
      executables: { programs: {} },
    });
    match(refusal?.reason ?? "", reason);
    equal(refusal?.code, refusal === undefined ? undefined : "unsuitable");
  });
}

const cases: [string, Manifest, readonly string[], string | undefined, RegExp][] = [
  ["a job that fits", inputs("fly.pkg.slp", 7), ["demo"], undefined, /^$/],
  [
    "another runner",
    inputs("fly.pkg.slp", 7),
    ["sleap-nn"],
    "no_runner",
    /demo \(available: sleap-nn\)$/,
  ],
  ["no runner", inputs("fly.pkg.slp", 7), [], "no_runner", /\(available: none\)$/],
  [
    "no package",
    inputs("other.slp", 7),
    ["demo"],
    "unsuitable",
    /is missing from the job's inputs$/,
  ],
  [
    "inputs that are too large",
    inputs("fly.pkg.slp", 2 ** 40),
    ["demo"],
    "too_large",
    /too large: 1099511627776 bytes/,
  ],
];
for (const [what, manifest, runners, code, reason] of cases) {
  Deno.test(`eligibility: ${what}`, () => {
    const refusal = refusalFor(SPEC, manifest, { runners, executables: { programs: {} } });
    equal(refusal?.code, code);
    match(refusal?.reason ?? "", reason);
  });
}

const PAIR = { kind: "track", runner: "sleap-nn", run_name: "run", models: ["a", "b"] };
const withKey = (line: string) => ({ ...FRESH, config_content: `${SAMPLE_CONFIG}${line}\n` });
const versions: [what: string, spec: object, program: object, reason: RegExp][] = [
  [
    "a newer writer with known keys",
    withKey("sleap_nn_version: 0.4.0"),
    { version: "0.3.5" },
    /^$/,
  ],
  [
    "a misspelt key",
    withKey("nmae: flies"),
    { version: "0.3.5" },
    /^The configuration \(\w+\), line \d+: sleap-nn 0\.3\.5 has no key "nmae" .* mean name\?$/,
  ],
  ["a key of a newer release", withKey("future: 1"), { version: "0.3.6" }, /^$/],
  ["a key of a checkout", withKey("future: 1"), { version: "0.3.5", isFromSource: true }, /^$/],
  ["a key of a custom trainer", withKey("future: 1"), {}, /^$/],
  ["a part on its version", { ...PAIR, trainer_version: "0.3.5" }, { version: "0.3.5" }, /^$/],
  [
    "a part on another version",
    { ...FRESH, trainer_version: "0.3.5" },
    { version: "0.3.6" },
    /must run on sleap-nn 0\.3\.5, but the worker has 0\.3\.6/,
  ],
];
for (const [what, fields, program, reason] of versions) {
  Deno.test(`eligibility by version: ${what}`, () => {
    const spec = jobSpecSchema.parse({ package: "fly.pkg.slp", ...fields });
    const programs = { "sleap-nn": { path: "/bin/sleap-nn", ...program } };
    const files = ["fly.pkg.slp", "a/best.ckpt", "b/best.ckpt"].flatMap((path) =>
      inputs(path, 7).files
    );
    const trainers = { runners: ["sleap-nn"], executables: { programs } };
    match(refusalFor(spec, { files }, trainers)?.reason ?? "", reason);
  });
}
