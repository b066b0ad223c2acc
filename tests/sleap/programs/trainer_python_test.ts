/** Tests finding sleap-nn's Python from the launchers that uv 0.9 and pip 26 write. */

import { equal } from "node:assert/strict";
import { join } from "node:path";
import { PLATFORMS } from "../../../lib/os/platform/platform.ts";
import { pythonOf } from "../../../lib/sleap/programs/trainer_python.ts";
import { originalLauncher } from "../../../lib/sleap/programs/trainer_search.ts";
import { withFolder } from "../../support/condition.ts";

const IMPORT = "import sys\nfrom sleap_nn.cli import cli\nif __name__ == '__main__':\n";
const scripts: [what: string, script: (python: string) => string, isFound: boolean][] = [
  ["uv", (python) => `#!${python}\n# -*- coding: utf-8 -*-\n${IMPORT}`, true],
  [
    "uv, with a space",
    (python) => `#!/bin/sh\n'''exec' '${python}' "$0" "$@"\n' '''\n${IMPORT}`,
    true,
  ],
  [
    "pip, with a space",
    (python) => `#!/bin/sh\n'''exec' "${python}" "$0" "$@"\n' '''\n${IMPORT}`,
    true,
  ],
  ["pipx", (python) => `#!${python} -E\n${IMPORT}`, true],
  ["an environment that was moved", (python) => `#!${python}.old\n${IMPORT}`, false],
  ["a site's own script", () => '#!/bin/bash\nmodule load sleap\nexec sleap-nn "$@"\n', false],
  ["one that sets variables", (python) => `#!${python}\nos.environ["A"] = "1"\n${IMPORT}`, false],
  ["a site's own Python", (python) => `#!${python}\nimport site_rules, sleap_nn\n`, false],
];
for (const [what, script, isFound] of scripts) {
  Deno.test({
    name: `the Python of a sleap-nn: ${what}`,
    ignore: Deno.build.os === "windows",
    fn: () =>
      withFolder(async (folder) => {
        const python = join(folder, what.includes("space") ? "my tools" : "tools", "python3.11");
        await Deno.mkdir(join(python, ".."));
        await Deno.writeTextFile(python, "", { mode: 0o755 });
        const program = join(folder, "sleap-nn");
        await Deno.writeTextFile(program, script(python), { mode: 0o755 });
        equal(await pythonOf(program), isFound ? python : undefined);
      }),
  });
}

for (const [what, below] of [["venv", "Scripts"], ["conda", "."]] as const) {
  Deno.test(`the Python of a sleap-nn on Windows: ${what}`, () =>
    withFolder(async (folder) => {
      await Deno.mkdir(join(folder, "Scripts"));
      const program = join(folder, "Scripts", "sleap-nn.exe");
      const python = join(folder, below, "python.exe");
      if (what === "venv") await Deno.writeTextFile(join(folder, "pyvenv.cfg"), "");
      equal(await pythonOf(program, PLATFORMS.windows), undefined);
      await Deno.writeTextFile(python, "", { mode: 0o755 });
      equal(await pythonOf(program, PLATFORMS.windows), python);
    }));
}

Deno.test("a launcher that uv has copied on Windows is traced to its environment", () =>
  withFolder(async (folder) => {
    const files = {
      "bin/sleap-nn.exe": "launcher 1",
      "bin/python.exe": "",
      "other/pyvenv.cfg": "",
      "other/Scripts/python.exe": "",
      "other/Scripts/sleap-nn.exe": "launcher 2",
      "tool/pyvenv.cfg": "",
      "tool/Scripts/python.exe": "",
      "tool/Scripts/sleap-nn.exe": "launcher 1",
    };
    for (const [name, text] of Object.entries(files)) {
      await Deno.mkdir(join(folder, name, ".."), { recursive: true });
      await Deno.writeTextFile(join(folder, name), text, { mode: 0o755 });
    }
    const launcher = (below: string) => join(folder, below, "sleap-nn.exe");
    const copy = launcher("bin");
    const other = launcher("other/Scripts");
    const tool = launcher("tool/Scripts");
    equal(await pythonOf(copy, PLATFORMS.windows), undefined);
    equal(await originalLauncher(copy, [copy, other, tool], PLATFORMS.windows), tool);
    equal(await originalLauncher(copy, [copy, other], PLATFORMS.windows), copy);
  }));
