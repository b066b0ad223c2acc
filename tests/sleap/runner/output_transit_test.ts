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
print(*sorted(os.listdir("output")), saved.read_text(), "kept" if saved.stat().st_ino == inode else "replaced")`;

/** A disk of 9 MiB, on which a copy must leave 1 MiB free. */
const SMALL_DISK = `def free_mib():
    return 9 - sum(path.stat().st_size for path in Path().glob("*/*")) // 2**20
os.statvfs = lambda _: mock.Mock(f_blocks=9, f_bavail=free_mib(), f_frsize=2**20)
def add(path, mib):
    Path(path).write_bytes(bytes(mib * 2**20))
`;
const SURVEY_DROPPED =
  "The quality check has to decode the video again: [Errno 28] No space left on device\n";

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
  [
    "a survey that fits is copied",
    `${SMALL_DISK}add("transit/.picture-survey", 4)`,
    ".picture-survey a.slp first kept",
  ],
  [
    "a survey that does not fit twice costs no result",
    `${SMALL_DISK}add("transit/.picture-survey", 5); written.write_text("other")`,
    `${SURVEY_DROPPED}a.slp other replaced`,
  ],
  [
    "a survey gives its space to the copy of a result",
    `${SMALL_DISK}add("transit/.picture-survey", 2); collect(); add("transit/a.mp4", 3)`,
    `${SURVEY_DROPPED}a.mp4 a.slp first kept`,
  ],
  [
    "a survey gives its space to the input of a later stage",
    `${SMALL_DISK}add("output/.picture-survey", 3); add("output/b.slp", 3)
show_results("transit", "output"); print(*sorted(os.listdir("transit")), end=", ")`,
    `${SURVEY_DROPPED}a.slp b.slp, a.slp b.slp first kept`,
  ],
  [
    "a result that does not fit without the survey either is an error",
    `${SMALL_DISK}add("transit/.picture-survey", 2); add("transit/a.mp4", 5)`,
    `${SURVEY_DROPPED}ENOSPC a.slp first kept`,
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
