/** Tests which models a `track` command uses. */

import { deepEqual, equal, fail, rejects } from "node:assert/strict";
import { join } from "node:path";
import { separateModels } from "../../lib/planning/named_files.ts";
import { selectModels } from "../../lib/sleap/labels/model_folder.ts";
import { sleapNn } from "../../lib/sleap/runner/sleap_nn.ts";
import { withFolder } from "../support/condition.ts";
import { configOf } from "./request_scene.ts";

const FILES = sleapNn.modelFiles ?? fail();

async function writeModel(folder: string, type: string): Promise<string> {
  await Deno.mkdir(folder, { recursive: true });
  await Deno.writeTextFile(join(folder, "training_config.yaml"), configOf(type));
  await Deno.writeTextFile(join(folder, "best.ckpt"), type);
  return folder;
}

Deno.test("every folder of --model models/* is a model", () =>
  withFolder(async (folder) => {
    const at = (name: string) => join(folder, "models", name);
    for (const name of ["a", "b", "nested/run", "unfinished"]) {
      await writeModel(at(name), "centroid");
    }
    await Deno.remove(at("unfinished/best.ckpt"));
    const models = [at("a")];
    const rest = ["b", "nested", "unfinished"].map(at);
    deepEqual(await separateModels({ files: ["v.mp4", ...rest, folder], models }, FILES), {
      files: ["v.mp4", folder],
      models: [...models, ...rest],
    });
    await rejects(separateModels({ files: rest, models }, FILES), /Also name the video/);
    await rejects(
      separateModels({ files: ["v.mp4", at("job.zip")], models }, FILES),
      /job\.zip is among the models/,
    );
  }));

for (
  const [types, isPipeline] of [
    ["centered_instance centroid", true],
    ["bottomup embedding", true],
    ["centroid centered_instance centroid", false],
    ["single_instance single_instance", false],
    ["bottomup centroid", false],
    ["centroid centered_instance multi_class_topdown", false],
  ] as const
) {
  Deno.test(`models ${isPipeline ? "work together" : "are rivals"}: ${types}`, () =>
    withFolder(async (folder) => {
      for (const [index, type] of types.split(" ").entries()) {
        await writeModel(join(folder, `${index}`), type);
      }
      const selected = selectModels([folder, join(folder, "0")], FILES);
      if (isPipeline) equal((await selected).length, 2);
      else await rejects(selected, /cannot be used together/);
    }));
}

Deno.test("a model may have linked weights and an export, but no huge configuration", () =>
  withFolder(async (folder) => {
    const model = await writeModel(join(folder, "run"), "bottomup");
    await Deno.rename(join(model, "best.ckpt"), join(folder, "blob"));
    await Deno.symlink(join(folder, "blob"), join(model, "best.ckpt"));
    await Deno.symlink(folder, join(folder, "loop"));
    await Deno.mkdir(join(model, "exported"));
    await Deno.writeTextFile(join(model, "exported/model.onnx"), "");
    deepEqual((await selectModels([folder], FILES)).map(({ names }) => names), [[
      "best.ckpt",
      "training_config.yaml",
    ]]);
    await Deno.truncate(join(model, "training_config.yaml"), 3e9);
    await rejects(selectModels([model], FILES), /training_config\.yaml is larger than/);
    await Deno.remove(join(folder, "blob"));
    await rejects(selectModels([model], FILES), /link to a missing file/);
  }));
