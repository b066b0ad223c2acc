/** Tests which trainers are run with `--version`, and how the answer is used. */

import { deepEqual, equal, match } from "node:assert/strict";
import { existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { InstalledProgram } from "../../../lib/sleap/runner/runner_command.ts";
import {
  mayAskForVersion,
  withReportedVersion,
} from "../../../lib/worker/trainer/version_query.ts";
import { withFolder } from "../../support/condition.ts";

const programs: [name: string, head: string, isAsked: boolean][] = [
  ["run.sh", '#!/bin/bash\nmodule load sleap\nexec sleap-nn "$@"', true],
  ["run.sh", '#!/bin/sh\napptainer exec --nv sleap.sif sleap-nn \\\n  "${@}"', true],
  ["run.bat", "conda run -n lab sleap-nn %*", true],
  ["run.py", "#!/usr/bin/env python\nfrom sleap_nn.cli import cli\ncli()", true],
  ["sleap-nn", '#!/bin/sh\nexec /opt/site/launch "$@"', true],
  ["sleap-nn.exe", "MZ\0\0", true],
  ["trainer.exe", "MZ\0\0", false],
  ["run.sh", '#!/bin/sh\nexec python /opt/sleap-rtc/my_trainer.py "$@"', false],
  ["sleap-nn", '#!/bin/sh\necho "$@" >>runs\nfor word in "$@"; do :; done\n./train', false],
  ["sleap-nn", "#!/bin/sh\nsleap-nn train lab.yaml", false],
];
for (const [name, head, isAsked] of programs) {
  Deno.test(`${name} is ${isAsked ? "" : "not "}asked: ${JSON.stringify(head)}`, () => {
    equal(mayAskForVersion(name, head), isAsked);
  });
}

async function query(
  folder: string,
  script: string,
  { limitMs, ...known }: Partial<InstalledProgram> & { limitMs?: number } = {},
) {
  const path = join(folder, "sleap-nn");
  await Deno.writeTextFile(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const warnings: string[] = [];
  const { programs } = await withReportedVersion({ programs: { "sleap-nn": { path, ...known } } }, {
    log: { write: (_level, message) => void warnings.push(message) },
    signal: new AbortController().signal,
    spareFolder: folder,
    ...(limitMs && { limitMs }),
  });
  return { version: programs["sleap-nn"]?.version, warnings };
}

const ANSWERS = '[ "$*" = --version ] && echo "Loading CUDA 12.4" && echo "sleap-nn 0.3.4"';

Deno.test({
  name: "a wrapper is asked for its version",
  ignore: Deno.build.os === "windows",
  fn: (test) =>
    withFolder(async (folder) => {
      await test.step("its answer is found among other output", async () => {
        const { version, warnings } = await query(folder, ANSWERS);
        deepEqual([version, warnings.length], ["0.3.4", 1]);
        match(warnings.join(), /^Cannot tell which Python runs .* no shards/);
      });
      await test.step("it needs no temporary folder", async () => {
        const temporary = tmpdir();
        Deno.env.set("TMPDIR", join(folder, "absent"));
        try {
          equal((await query(folder, ANSWERS)).version, "0.3.4");
        } finally {
          Deno.env.set("TMPDIR", temporary);
        }
      });
      await test.step("its answer beats metadata beside it", async () => {
        equal((await query(folder, ANSWERS, { version: "0.2.0" })).version, "0.3.4");
      });
      await test.step("an ordinary installation is not run", async () => {
        const known = { version: "0.2.0", python: "/usr/bin/python" };
        equal((await query(folder, ANSWERS, known)).version, "0.2.0");
      });
      await test.step("a custom trainer is not run", async () => {
        const { version, warnings } = await query(folder, `touch '${folder}/ran'`);
        deepEqual([version, existsSync(join(folder, "ran"))], [undefined, false]);
        match(warnings.join(), /is unknown, because it does not seem to pass its arguments/);
      });
      await test.step("another program's version is not taken", async () => {
        const { version, warnings } = await query(folder, ': "$@"; echo Python 3.12.1; exit 2');
        equal(version, undefined);
        match(warnings.join(), /`--version` printed no version/);
      });
      await test.step("a hung wrapper is ended", async () => {
        const { warnings } = await query(folder, ': "$@"; sleep 600', { limitMs: 50 });
        match(warnings.join(), /`--version` took more than/);
      });
    }),
});
