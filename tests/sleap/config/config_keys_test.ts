/** Tests which configuration keys each sleap-nn rejects, and the suggested corrections. */

import { deepEqual, equal, match } from "node:assert/strict";
import { LISTED_VERSIONS, unknownKeyFault } from "../../../lib/sleap/config/config_keys.ts";
import { defaultConfigs } from "../../../lib/sleap/config/default_config.ts";

const UNET = "model_config:\n  backbone_config:\n    unet:\n";
const faults: [what: string, text: string, line: number, message: RegExp][] = [
  ["a misspelt key", `${UNET}      filterz: 8`, 4, /"filterz" in .*unet; did you mean filters\?$/],
  ["a key in the wrong section", "data_config:\n  max_epochs: 3", 2, /belongs in trainer_config$/],
  ["a key like no other", "name: x\nzebra: null", 2, /"zebra" at the top level; remove it$/],
  ["a dotted key", "trainer_config.max_epochs: 3", 1, /no key "trainer_config\.max_epochs"/],
  ["a merged key", "trainer_config:\n  <<: [{ seed: 1 }, { sead: 1 }]", 1, /did you mean seed\?$/],
  ["a member of every object", "constructor: 1", 1, /no key "constructor"/],
];
for (const [what, text, line, message] of faults) {
  Deno.test(`sleap-nn 0.3.5 rejects ${what}`, () => {
    const fault = unknownKeyFault(text, "0.3.5");
    equal(fault?.line, line);
    match(fault.message, message);
  });
}

const accepted: [what: string, text: string][] = [
  [
    "a merge key",
    "trainer_config:\n  train_data_loader: &a { batch_size: 2 }\n  val_data_loader: { <<: *a }",
  ],
  ["a free-form section", "model_config: { backbone_config: { swint: { arch: { any: 1 } } } }"],
  ["an interpolated section", "trainer_config:\n  val_data_loader: ${.train_data_loader}"],
  [
    "a key that it drops with a warning",
    "model_config: { head_configs: { embedding: { embedding: { loss_weight: 1 } } } }",
  ],
];
for (const [what, text] of accepted) {
  Deno.test(`sleap-nn 0.3.5 accepts ${what}`, () => {
    equal(unknownKeyFault(text, "0.3.5"), undefined);
  });
}

Deno.test("sleap-nn 0.3.5 accepts its own full configuration", async () => {
  const path = "../../fixtures/sleap-nn-0.3.5/centroid-initial_config.yaml";
  const text = await Deno.readTextFile(new URL(path, import.meta.url));
  equal(unknownKeyFault(text, "0.3.5"), undefined);
});

Deno.test("versions that are not listed accept any key", () => {
  for (const version of ["0.3.6", "1.0.0", "0.3.5.dev1", "0.3.5+lab", "0.1.0a4", "0.0.2"]) {
    equal(unknownKeyFault("zebra: 1", version), undefined, version);
  }
});

Deno.test("every release accepts the default configurations", () => {
  const configs = [1, 2].flatMap((animals) =>
    defaultConfigs({ animals, nodes: 5, hasNegativeFrames: false })
  );
  const faults = LISTED_VERSIONS.flatMap((version) =>
    configs.flatMap(({ text }) => unknownKeyFault(text, version) ?? [])
  );
  deepEqual(faults, []);
});
