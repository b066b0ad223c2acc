/** Tests how a saved configuration records validation frames that were held out from its labels. */

import { deepEqual, doesNotMatch, equal } from "node:assert/strict";
import {
  readSavedTraining,
  withHeldOutComment,
  withoutHeldOutFiles,
} from "../../../lib/sleap/config/saved_training.ts";
import { readYaml } from "../../../lib/sleap/config/yaml_text.ts";

function configWith(validation: readonly string[]): string {
  return "data_config:\n  train_labels_path:\n  - /a.slp\n  - /b.slp\n  val_labels_path:\n" +
    validation.map((path) => `  - ${path}\n`).join("");
}

Deno.test("held-out files are known to the model's readers, but not to another training", () => {
  for (const files of [["/a.slp", "/b.slp"], ["/b.slp", "/b.slp"], ["/a.slp", "/whole.slp"]]) {
    const saved = withHeldOutComment(configWith(files));
    const read = readYaml(saved);
    const data_config = { train_labels_path: ["/a.slp", "/b.slp"], val_labels_path: null };
    deepEqual("value" in read && read.value, { data_config });
    deepEqual(readSavedTraining(saved).validationFiles, files);
    equal(withHeldOutComment(saved), saved);
    doesNotMatch(withoutHeldOutFiles(saved), /held_out/);
  }
});

Deno.test("a file that was held out as a whole stays the validation file", () => {
  equal(withHeldOutComment(configWith(["/whole.slp"])), configWith(["/whole.slp"]));
});
