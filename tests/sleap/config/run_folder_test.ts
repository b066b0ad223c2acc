/** Tests the run folder that a downloaded model's configuration names. */

import { deepEqual, equal } from "node:assert/strict";
import { runNameOf } from "../../../lib/protocol/given_name.ts";
import { checkedSpec } from "../../../lib/planning/input_option.ts";
import { withOwnersRunFolder } from "../../../lib/sleap/config/run_folder.ts";
import { readYaml } from "../../../lib/sleap/config/yaml_text.ts";
import { configOf } from "../../planning/request_scene.ts";

function specOf(name: string, trainer: object) {
  const read = readYaml(configOf("centroid"));
  return checkedSpec({
    kind: "train",
    runner: "sleap-nn",
    package: "mice.slp",
    run_name: runNameOf(name),
    config_content: JSON.stringify({
      ..."value" in read && Object(read.value),
      trainer_config: trainer,
    }),
    model_types: ["centroid"],
  });
}

Deno.test("a model's configuration never sends SLEAP's next training out of its folder", () => {
  const gui = { ckpt_dir: "C:/Ann's mice/models", run_name: "260131_142501.centroid.n=20" };
  const accented = { ckpt_dir: "runs", run_name: "mäuse.n=3" };
  const cases = [
    [gui.run_name, gui, gui],
    [accented.run_name, accented, accented],
    ["mice.slp", gui, { ckpt_dir: "models", run_name: "job" }],
    ["mice.slp", { ckpt_dir: null, run_name: null }, { ckpt_dir: "models", run_name: "job" }],
  ] as const;
  for (const [name, submitted, expected] of cases) {
    const text = "trainer_config:\n  ckpt_dir: .\n  run_name: job\n";
    const read = readYaml(withOwnersRunFolder(text, specOf(name, submitted)));
    deepEqual("value" in read && read.value, { trainer_config: expected });
  }
  for (const text of ["trainer_config: { ckpt_dir: runs }", "[1, 2]", "{"]) {
    equal(withOwnersRunFolder(text, specOf(gui.run_name, gui)), text);
  }
});
