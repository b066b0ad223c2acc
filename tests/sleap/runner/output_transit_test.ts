/** Tests the copies between a task's output and its folder in transit. */

import { equal } from "node:assert/strict";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";

const PREDICTED = `import errno, os, resource
from pathlib import Path
from unittest import mock
from sleap_rtc_worker.warm.output_transit import collect_results, show_results
os.mkdir("output")
show_results("transit", "output")
written, saved = Path("transit/a.slp"), Path("output/a.slp")
written.write_text("first")
def collect():
    try:
        collect_results("transit", "output", may_replace=True)
    except OSError as error:
        print(errno.errorcode[error.errno], end=" ")
collect()
inode = saved.stat().st_ino
`;
const REPORT = `
collect()
print(*os.listdir("output"), saved.read_text(), "kept" if saved.stat().st_ino == inode else "replaced")`;

const CASES = [
  ["an unchanged result is not copied again", "", "a.slp first kept"],
  ["a change of the same size is copied", "written.write_text('other')", "a.slp other replaced"],
  ["a stage cannot remove a result", "written.unlink()", "a.slp first kept"],
  [
    "a copy that fails halfway replaces nothing",
    "written.write_text('x' * 99); resource.setrlimit(resource.RLIMIT_FSIZE, (9, 9))",
    "EFBIG a.slp first kept",
  ],
  [
    "a copy that would fill the disk is not begun",
    "os.truncate(written, 2**21); os.statvfs = lambda _: mock.Mock(f_blocks=9, f_bavail=2, f_frsize=2**20)",
    "ENOSPC a.slp first kept",
  ],
] as const;

for (const [what, change, wanted] of CASES) {
  Deno.test(`output in transit: ${what}`, {
    ignore: Deno.build.os !== "linux" || lacks("python"),
  }, () =>
    withFolder(async (cwd) => {
      const args = ["-B", "-c", PREDICTED + change + REPORT];
      const options = { args, cwd, env: PYTHON_SOURCES, stderr: "inherit" } as const;
      const { stdout } = await new Deno.Command("python3", options).output();
      equal(new TextDecoder().decode(stdout).trim(), wanted);
    }));
}
