/** Tests `--install-trainer` and the `trainer` command in real processes, with a stand-in for uv. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { Program } from "../../../lib/demo/lab/program.ts";
import { withFolder } from "../../support/condition.ts";
import { writeStandInUv } from "../../support/stand_in_uv.ts";
import { HANG_MS } from "./harness/condition.ts";
import { endsWith } from "./harness/stage.ts";
import { BIN } from "./harness/tested_program.ts";

const SEARCHED = [
  "HOME",
  "XDG_DATA_HOME",
  "VIRTUAL_ENV",
  "CONDA_PREFIX",
  "UV_TOOL_DIR",
  "PIPX_HOME",
];
const UP = "up --host 127.0.0.1 --port 0 --no-direct --gpu-memory 0 --json";

Deno.test("e2e: up installs its trainer, which cannot be removed while it runs", {
  ignore: Deno.build.os !== "linux",
}, () =>
  withFolder(async (cwd) => {
    await using started = new AsyncDisposableStack();
    await writeStandInUv(cwd);
    const env = {
      // No sleap-nn of this machine may be found.
      ...Object.fromEntries(SEARCHED.map((name) => [name, cwd])),
      PATH: cwd,
      SLEAP_RTC_HOME: join(cwd, "data"),
    };
    const start = (line: string) => {
      const program = new Program({ bin: BIN, args: line.split(" "), env, cwd });
      return started.adopt(program, async () => void await program.end());
    };
    const run = (line: string, code = 0) => endsWith(start(line), code, HANG_MS);

    match((await run(UP, 2)).stderr, /Cannot find sleap-nn .*--install-trainer/);
    const up = start(`${UP} --install-trainer`);
    await up.line(({ event }) => event === "ready", "ready", HANG_MS);
    match(up.text.stderr, /sleap-nn 0.3.5 \(cpu\) is installed and passed its self-test/);
    const { trainers: [trainer], other } = JSON.parse((await run("trainer list --json")).stdout);
    deepEqual([trainer.version, trainer.build, trainer.in_use, other], [
      "0.3.5",
      "cpu",
      true,
      null,
    ]);
    match((await run("trainer remove", 2)).stderr, /A running worker uses sleap-nn 0.3.5/);
    await up.end();
    equal(JSON.parse((await run("trainer remove 0.3.5 --json")).stdout).outcome, "removed");
  }));
