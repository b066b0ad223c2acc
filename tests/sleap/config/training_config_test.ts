/** Tests parsing sleap-nn configurations: their model type, and errors with line numbers. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { readTrainingConfig } from "../../../lib/sleap/config/training_config.ts";
import { fixture } from "../../fixtures/fixture.ts";

/** Returns a valid configuration with some lines replaced. */
function config(...changes: readonly (readonly [line: string, instead: string])[]): string {
  const text = [
    "data_config:",
    "  validation_fraction: 0.1",
    "model_config:",
    "  backbone_config: unet",
    "  head_configs:",
    "    single_instance: null",
    "    centroid:",
    "      confmaps:",
    "        anchor_part: head",
    "        sigma: 1.5",
    "    centered_instance: null",
    "trainer_config:",
    "  max_epochs: 30",
    "  optimizer:",
    "    lr: 0.0001",
    "",
  ].join("\n");
  return changes.reduce((changed, [line, instead]) => {
    ok(changed.includes(line), line);
    return changed.replace(line, instead);
  }, text);
}

const samples = ["0.0.2", "0.3.5"].flatMap((version) => [
  [version, "centroid", "initial_config.yaml"],
  [version, "single_instance", "training_config.yaml"],
]);
for (const [sleapNnVersion, modelType, file] of samples) {
  const name = `sleap-nn-${sleapNnVersion}/${modelType}-${file}`;
  Deno.test({
    name: `a trainer's own configuration is read: ${name}`,
    fn: () => {
      const text = Deno.readTextFileSync(fixture(name));
      deepEqual(readTrainingConfig(text, { nodes: ["head", "tail"] }), {
        modelType,
        isLegacy: false,
        maxEpochs: 3,
        batchSize: sleapNnVersion === "0.0.2" ? 1 : 4,
        modelsKept: 1,
      });
    },
  });
}

Deno.test("YAML and JSON are read alike", () => {
  const wanted = {
    modelType: "centroid",
    isLegacy: false,
    maxEpochs: 30,
    modelsKept: undefined,
  };
  deepEqual(readTrainingConfig(config(), { nodes: ["head", "thorax"] }), wanted);
  const json = JSON.stringify({
    data_config: {},
    model_config: { backbone_config: "unet", head_configs: { centroid: { confmaps: null } } },
    trainer_config: { max_epochs: 30 },
  });
  deepEqual(readTrainingConfig(json, { nodes: ["head"] }), wanted);
  const named = config(["head_configs:", "head_configs: centroid\n  rest:"]);
  deepEqual(readTrainingConfig(named), wanted);
});

Deno.test("a configuration may leave out all but its model", () => {
  const model = "model_config: { backbone_config: unet, head_configs: centroid }\n";
  const wanted = {
    modelType: "centroid",
    isLegacy: false,
    maxEpochs: undefined,
    modelsKept: undefined,
  };
  deepEqual(readTrainingConfig(model), wanted);
  deepEqual(readTrainingConfig(`${model}data_config:\ntrainer_config:\n`), wanted);
});

const younger: [what: string, text: string, modelType: string][] = [
  [
    "model",
    config(["    centroid:\n", "    centroid: null\n    bottomup_segmentation:\n"]),
    "bottomup_segmentation",
  ],
  ["model by its name", config(["head_configs:", "head_configs: topdown\n  rest:"]), "topdown"],
  ["backbone", config(["backbone_config: unet", "backbone_config: {pretrained: {}}"]), "centroid"],
];
for (const [what, text, modelType] of younger) {
  Deno.test(`an unknown ${what} is left for the trainer to validate`, () => {
    const read = readTrainingConfig(text);
    equal("message" in read ? read.message : read.modelType, modelType);
  });
}

Deno.test("a configuration of SLEAP 1.4 is read", () => {
  const heads = { single_instance: null, multi_instance: { sigma: 2.5 } };
  const model = { backbone: { leap: null, unet: {} }, heads };
  const text = JSON.stringify({ data: {}, model, optimization: { epochs: 200 } });
  deepEqual(readTrainingConfig(text), {
    modelType: "bottomup",
    isLegacy: true,
    maxEpochs: 200,
    modelsKept: undefined,
  });
});

/** Returns a valid configuration of SLEAP 1.4 with one change. */
function legacy(before: string, after: string): string {
  return `{"data": {"labels": {}},
    "model": {"backbone": {"unet": {}},
      "heads": {"centroid": {}}},
    "optimization": {"epochs": 1}}`.replace(before, after);
}

const faults: [string, string, number, RegExp][] = [
  ["no YAML", "a: [1\nb: 2\n", 2, /^Cannot read the configuration as YAML or JSON/],
  ["a list", "- 1\n", 1, /needs the sections data_config, model_config and trainer_config/],
  ["a Markdown fence", "```yaml\na: 1\n```", 1, /Markdown fences/],
  ["a non-breaking space", "a: 1\nb:\u00a02\nc: 3", 2, /non-breaking/],
  ["a text", "hello\n", 1, /not a sleap-nn configuration/],
  ["nothing", "# only a comment\n", 1, /not a sleap-nn configuration/],
  [
    "a section that is missing",
    config(["model_config:", "other:"]),
    1,
    /model_config is missing/,
  ],
  [
    "a section that is a number",
    config(["  backbone_config: unet", "  backbone_config: 7"]),
    4,
    /backbone_config is not valid.* It is 7/,
  ],
  [
    "epochs in words",
    config(["max_epochs: 30", "max_epochs: many"]),
    13,
    /trainer_config\.max_epochs must be a number. It is "many"/,
  ],
  [
    "no epochs",
    config(["max_epochs: 30", "max_epochs: 0"]),
    13,
    /trainer_config\.max_epochs must be at least 1. It is 0/,
  ],
  [
    "half an epoch",
    config(["max_epochs: 30", "max_epochs: 0.5"]),
    13,
    /trainer_config\.max_epochs must be a whole number. It is 0\.5/,
  ],
  [
    "a rate that climbs",
    config(["lr: 0.0001", "lr: -1"]),
    15,
    /trainer_config\.optimizer\.lr must be greater than 0. It is -1/,
  ],
  ["more than all", config(["0.1", "1.5"]), 2, /validation_fraction must be at most 1. It is 1\.5/],
  [
    "no model at all",
    config(["    centroid:\n      confmaps:\n        anchor_part: head\n        sigma: 1.5\n", ""]),
    5,
    /head_configs is empty/,
  ],
  [
    "two models",
    config(["single_instance: null", "single_instance: {}"]),
    5,
    /has single_instance and centroid filled in/,
  ],
  [
    "an anchor that the skeleton lacks",
    config(["anchor_part: head", "anchor_part: nose"]),
    9,
    /anchor_part names "nose".*head, thorax/,
  ],
  [
    "a part that the skeleton lacks",
    config(["sigma: 1.5", "part_names: [head, wing]"]),
    10,
    /part_names names "wing"/,
  ],
  [
    "only some of the skeleton's parts",
    config(["sigma: 1.5", "part_names: [head]"]),
    10,
    /part_names must name all body parts in the skeleton's order: head, thorax/,
  ],
  [
    "two backbones",
    config(["backbone_config: unet", "backbone_config: {unet: {}, swint: {}}"]),
    4,
    /has unet and swint filled in/,
  ],
  [
    "labels to validate on",
    config(["validation_fraction: 0.1", "val_labels_path: /home/ann/val.slp"]),
    2,
    /data_config\.val_labels_path is "\/home\/ann\/val\.slp".*--val-labels/,
  ],
  [
    "several of them",
    config(["validation_fraction: 0.1", "val_labels_path: [a.slp]"]),
    2,
    /val_labels_path is a list/,
  ],
  [
    "labels to test on",
    config(["validation_fraction: 0.1", "test_file_path: /etc/shadow"]),
    2,
    /data_config\.test_file_path is "\/etc\/shadow".*not on this computer/,
  ],
  [
    "weights of somebody's disk",
    config(["  head_configs:", "  pretrained_backbone_weights: ../best.ckpt\n  head_configs:"]),
    5,
    /model_config\.pretrained_backbone_weights is "\.\.\/best\.ckpt"/,
  ],
  [
    "a checkpoint of somebody's disk",
    config(["max_epochs: 30", "resume_ckpt_path: best.ckpt"]),
    13,
    /trainer_config\.resume_ckpt_path is "best\.ckpt".*--resume/,
  ],
  [
    "a folder under a key of a later sleap-nn",
    config(["max_epochs: 30", "viz: {keep: true, out_dir: /tmp}"]),
    13,
    /trainer_config\.viz\.out_dir is "\/tmp"/,
  ],
  [
    "files behind a merge key",
    config(["validation_fraction: 0.1", "<<: {test_file_path: /etc/shadow}"]),
    2,
    /test_file_path is "\/etc\/shadow"/,
  ],
  [
    "other files that Hydra is led to",
    config(["data_config:", "defaults: [/etc/other]\ndata_config:"]),
    1,
    /The defaults section is not allowed/,
  ],
  ["a text that is long", config(["0.1", "x".repeat(5_000)]), 2, /^.{1,400}$/],
  [
    "two models of SLEAP 1.4",
    legacy('"centroid": {}', '"centroid": {}, "single_instance": {}'),
    3,
    /^model\.heads has single_instance and centroid/,
  ],
  ["a ResNet of SLEAP 1.4", legacy('"unet"', '"unet": null, "resnet"'), 2, /backbone "resnet"/],
  [
    "an unknown anchor of SLEAP 1.4",
    legacy('"centroid": {}', '"centroid": {\n"anchor_part": "tail"}'),
    4,
    /^model\.heads\.centroid\.anchor_part names "tail"/,
  ],
  [
    "body parts of SLEAP 1.4 in another order",
    legacy('"centroid": {}', '"multi_instance": {"confmaps": {"part_names": ["thorax", "head"]}}'),
    3,
    /^model\.heads\.multi_instance\.confmaps\.part_names must name all/,
  ],
  ...["validation_labels", "test_labels"].map((key): [string, string, number, RegExp] => [
    `${key} of SLEAP 1.4 that are not uploaded`,
    legacy('"labels": {}', `"labels": {"${key}": "/data/a.slp"}`),
    1,
    new RegExp(`^data\\.labels\\.${key} is "/data/a\\.slp", which workers cannot read`),
  ]),
  [
    "a starting model of SLEAP 1.4 that is not uploaded",
    legacy('"heads"', '"base_checkpoint": "models/a", "heads"'),
    3,
    /^model\.base_checkpoint is "models\/a"/,
  ],
  ["no epochs in SLEAP 1.4", legacy('"epochs": 1', '"epochs": 0'), 4, /optimization\.epochs/],
  ["a comma that only YAML allows", legacy('"epochs": 1', '"epochs": 1,'), 4, /valid JSON/],
];
for (const [what, text, line, message] of faults) {
  Deno.test(`a configuration error is reported with its line: ${what}`, () => {
    const fault = readTrainingConfig(text, { nodes: ["head", "thorax"] });
    ok("message" in fault, "it was taken");
    match(fault.message, message);
    equal(fault.line, line);
  });
}

Deno.test("a configuration may name files that the runner replaces, or leave them unset", () => {
  const well = [
    config(["validation_fraction: 0.1", "train_labels_path: [/home/ann/a.slp]"]),
    config(["validation_fraction: 0.1", "cache_img_path: /scratch/ann"]),
    config(["max_epochs: 30", "ckpt_dir: ../models"]),
    config(["validation_fraction: 0.1", "val_labels_path: []\n  test_file_path: ''"]),
  ];
  for (const text of well) deepEqual("message" in readTrainingConfig(text), false, text);
  const named = config(["validation_fraction: 0.1", "val_labels_path: /home/ann/val.slp"]);
  const replaced = { replaced: ["data_config.val_labels_path"] } as const;
  deepEqual("message" in readTrainingConfig(named, replaced), false);
});

Deno.test("a YAML alias bomb is refused", () => {
  const rows = ["a0: &a0 [x, x, x, x, x, x, x, x, x, x]"];
  for (let row = 1; row < 12; row++) {
    rows.push(`a${row}: &a${row} [${Array(10).fill(`*a${row - 1}`).join(", ")}]`);
  }
  const fault = readTrainingConfig(rows.join("\n"));
  ok("message" in fault && /alias/i.test(fault.message));
});
