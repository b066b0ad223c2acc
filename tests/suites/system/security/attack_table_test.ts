/** Checks that the tests named in the table of attacks exist, and at full size runs each by itself. */

import { deepEqual, match, ok } from "node:assert/strict";
import { fullSizeTest, SIZE_VARIABLE } from "../../../support/test_size.ts";
import { ATTACKS } from "./attack_table.ts";

const ROOT = new URL("../../../../", import.meta.url);

Deno.test("every listed attack names tests that exist", () => {
  const missing = ATTACKS.flatMap(({ tests }) => tests)
    .filter(([file, name]) => !Deno.readTextFileSync(new URL(file, ROOT)).includes(name));
  deepEqual(missing, []);
});

for (const { attack, tests } of ATTACKS) {
  fullSizeTest({ name: `attack: ${attack}` }, async (test) => {
    for (const [file, filter] of tests) {
      const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
        args: ["test", "-A", "--no-check", "--filter", filter, file],
        cwd: ROOT,
        env: { NO_COLOR: "1", [SIZE_VARIABLE]: "short" },
      }).output();
      const output = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
      ok(success, output);
      await test.step({
        name: `${file}: ${filter}`,
        ignore: /\b0 passed.* [1-9]\d* ignored/.test(output),
        fn: () => match(output, /\b[1-9]\d* passed/),
      });
    }
  });
}
