/** Tests the public API from separate programs, against a room of real processes. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { sectionOutput } from "../docs/markdown.ts";
import { assertShown } from "../docs/shown_output.ts";
import { endsWith, onStage } from "./harness/stage.ts";

const ROOT = new URL("../../", import.meta.url);
const SCRIPT_MS = 120_000;

Deno.test("e2e: the documented example runs, and a second program controls jobs", () =>
  onStage("auto", async (stage) => {
    await stage.worker("gpu");
    const at = (name: string) => join(stage.folder, name);
    const run = (script: string, ...args: string[]) => {
      const deno = ["run", "--quiet", "-A", "--config", fileURLToPath(new URL("deno.json", ROOT))];
      const program = stage.lab.start([...deno, script, ...args], {}, undefined, Deno.execPath());
      return endsWith(program, 0, SCRIPT_MS);
    };
    await Deno.rename(await stage.package(400), at("large.pkg.slp"));
    const file = await stage.package(6);
    for (const name of ["a.pkg.slp", "b.pkg.slp"]) await Deno.copyFile(file, at(name));
    const page = await Deno.readTextFile(new URL("docs/scripting.md", ROOT));
    const [, example = ""] = /```ts\n(.*?)```/s.exec(page) ?? [];
    await Deno.writeTextFile(at("example.ts"), example.replace("./", ROOT.href));

    const { stdout, stderr } = await run("example.ts", file, "a.pkg.slp", "b.pkg.slp");
    assert.equal(stderr, "");
    assertShown(sectionOutput("docs/scripting.md", "TypeScript API"), stdout);
    assert.equal(stdout.match(/^Epoch \d: loss \d/gm)?.length, 3);
    for (const path of stdout.trimEnd().split("\n").slice(-2)) {
      assert.ok((await Deno.stat(path)).size > 0);
    }

    const program = fileURLToPath(new URL("harness/api_program.ts", import.meta.url));
    assert.deepEqual(await run(program), { stdout: "", stderr: "" });
  }));

Deno.test("e2e: the examples in the API's doc comments run", () =>
  onStage("auto", async (stage) => {
    await stage.worker("gpu");
    // Some examples need a model, whatever the order in which they run.
    const training = ["train", await stage.package(6), "--runner", "demo", "--epochs", "1"];
    await endsWith(stage.lab.start(training), 0);
    const at = (path: string) => fileURLToPath(new URL(path, ROOT));
    const files = ["mod.ts", "lib/api/public/contract.ts"].map(at);
    // Deno adds imports to each example, which the type check would refuse as unused.
    const args = ["test", "--doc", "--no-check", "-A", "--config", at("deno.json"), ...files];
    const program = stage.lab.start(args, {}, undefined, Deno.execPath());
    const { stdout } = await endsWith(program, 0, 3 * SCRIPT_MS);
    const examples = files.flatMap((file) => Deno.readTextFileSync(file).match(/```ts/g) ?? []);
    assert.match(stdout, new RegExp(`\\b${examples.length} passed`));
  }));
