/** Tests Weights & Biases settings: no API key is sent to a worker, and no run is lost. */

import { deepEqual, doesNotMatch, equal, ok } from "node:assert/strict";
import { readTrainingConfig } from "../../../lib/sleap/config/training_config.ts";
import { offlineOverrides, withKeyBlanked, withoutKey } from "../../../lib/sleap/config/wandb.ts";
import { readYaml } from "../../../lib/sleap/config/yaml_text.ts";
import { SAMPLE_CONFIG } from "./sample_config.ts";

const KEY = "0123456789abcdef0123456789abcdef01234567";
const configOf = (...lines: string[]) =>
  SAMPLE_CONFIG.replace("trainer_config: {}", ["trainer_config:", ...lines].join("\n  "));
const REPORTS = configOf("use_wandb: true", "wandb:", `  api_key: ${KEY}`, "  project: flies");
const OFFLINE = ["trainer_config.wandb.wandb_mode", "offline"];

const cases: [string, string, string[][]][] = [
  ["says nothing of it", SAMPLE_CONFIG, []],
  ["does not want it", configOf("use_wandb: false", "wandb: {project: flies}"), []],
  ["reports", REPORTS, [OFFLINE]],
  ["reports without a section", configOf("use_wandb: true"), [OFFLINE]],
  [
    "deletes what was sent",
    configOf("use_wandb: true", "wandb: {delete_local_logs: true}"),
    [OFFLINE, ["trainer_config.wandb.delete_local_logs", "false"]],
  ],
];
for (const [what, text, overrides] of cases) {
  Deno.test(`a configuration that ${what}, on a worker`, () => {
    deepEqual(offlineOverrides(text), overrides);
  });
}

Deno.test("an API key is removed wherever it occurs, and nothing else changes", () => {
  const text = `${REPORTS}\n# my key is ${KEY}\n`;
  doesNotMatch(withoutKey(text), new RegExp(KEY));
  equal(withoutKey(text), text.replaceAll(KEY, ""));
  equal(withoutKey(SAMPLE_CONFIG), SAMPLE_CONFIG);
  ok("modelType" in readTrainingConfig(withoutKey(text)));
});

const spellings: [string, string, unknown][] = [
  ["plain", `api_key: ${KEY}\n`, null],
  ["in single quotes", `api_key: 'local-${KEY}'\r\n`, ""],
  ["in double quotes", `"api_key": "wandb_v1_${KEY}" # mine\n`, ""],
  ["on the next line", `api_key:\n      ${KEY}\n`, null],
  ["in a block", `api_key: >-\n      ${KEY}\n`, ""],
  ["behind an alias", `name: &mine ${KEY}\n    api_key: *mine\n`, null],
];
for (const [how, setting, left] of spellings) {
  Deno.test(`a key that is ${how} is blanked, and the rest keeps its meaning`, () => {
    const text = `trainer_config:\n  wandb:\n    ${setting}    project: flies\n`;
    const blanked = withKeyBlanked(text);
    deepEqual([blanked.includes(KEY), blanked.length], [false, text.length]);
    const read = readYaml(blanked);
    const wandb = {
      ...(how === "behind an alias" && { name: null }),
      api_key: left,
      project: "flies",
    };
    deepEqual("value" in read && read.value, { trainer_config: { wandb } });
  });
}

Deno.test("a key is found in JSON and in a damaged file, and the next setting is no key", () => {
  const json = JSON.stringify({ trainer_config: { wandb: { api_key: KEY } } });
  deepEqual(JSON.parse(withKeyBlanked(json)), { trainer_config: { wandb: { api_key: "" } } });
  doesNotMatch(withKeyBlanked(`${REPORTS}\n\t: [`), new RegExp(KEY));
  const empty = configOf("wandb:", "  api_key:", "  a_setting_with_a_very_long_name: 1");
  equal(withKeyBlanked(empty), empty);
});

Deno.test("a worker refuses a configuration with an API key, and does not echo it", () => {
  const fault = readTrainingConfig(REPORTS);
  ok("message" in fault);
  equal(fault.line, REPORTS.split("\n").findIndex((line) => line.includes(KEY)) + 1);
  equal(
    fault.message,
    "trainer_config.wandb.api_key must not be sent to a worker. Remove it, and upload the downloaded run with `wandb sync`.",
  );
});
