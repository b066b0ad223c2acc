/** Tests the public API from separate programs, against a room of real processes. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { fullSizeTest } from "../../support/test_size.ts";
import { sectionOutput } from "../docs/markdown.ts";
import { assertShown } from "../docs/shown_output.ts";
import { HANG_MS } from "./harness/condition.ts";
import { endsWith, onStage } from "./harness/stage.ts";

const ROOT = new URL("../../../", import.meta.url);

Deno.test("e2e: the documented example runs, and a second program controls jobs", () =>
  onStage("auto", async (stage) => {
    await stage.worker("gpu");
    const at = (name: string) => join(stage.folder, name);
    const run = (script: string, ...args: string[]) => {
      const deno = ["run", "--quiet", "-A", "--config", fileURLToPath(new URL("deno.json", ROOT))];
      const program = stage.lab.start([...deno, script, ...args], {}, undefined, Deno.execPath());
      return endsWith(program, 0, HANG_MS);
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

// `deno test --doc` would run them all in one process, in which Deno 2.9.6 panics.
fullSizeTest(
  { name: "e2e: the examples in the API's doc comments type-check and run" },
  () =>
    onStage("auto", async (stage) => {
      await stage.worker("gpu");
      await stage.package(6);
      const scripts = ["mod.ts", "lib/api/contract.ts"]
        .map((path) => Deno.readTextFileSync(new URL(path, ROOT)).replace(/^ *\* ?/gm, ""))
        .flatMap((text) => text.match(/(?<=```ts\n).*?(?=```)/gs) ?? [])
        .map((example, index) => {
          const path = join(stage.folder, `example_${index}.ts`);
          Deno.writeTextFileSync(path, example.replace(/[./]+(?=mod\.ts)/, ROOT.href));
          return path;
        });
      assert.ok(scripts.length >= 8, `Found only ${scripts.length} examples`);
      const deno = (command: string, ...args: string[]) => {
        const words = [command, "--config", fileURLToPath(new URL("deno.json", ROOT)), ...args];
        return endsWith(stage.lab.start(words, {}, undefined, Deno.execPath()), 0, HANG_MS);
      };
      await deno("check", ...scripts);
      // Later examples use the model that the first one trains.
      for (const script of scripts) await deno("run", "-A", script);
    }),
);
