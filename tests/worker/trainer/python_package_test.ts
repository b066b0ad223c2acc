/** Tests how a worker unpacks, compiles, repairs and removes its Python package. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { existsSync, globSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { RunPlan } from "../../../lib/files/jobs/run_folder.ts";
import { namesIn, removeTree } from "../../../lib/os/folder_content.ts";
import { lockFile } from "../../../lib/os/platform/file_lock.ts";
import {
  PACKAGE_NAME,
  PACKAGE_VARIABLE,
  programArgs,
} from "../../../lib/sleap/runner/python_entry.ts";
import { pythonCommand } from "../../../lib/sleap/runner/runner_command.ts";
import { runPlanOf } from "../../../lib/worker/trainer/job_process.ts";
import { PlannedProcess } from "../../../lib/worker/trainer/planned_process.ts";
import { PythonPackage } from "../../../lib/worker/trainer/python_package.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";
import { pythonWith } from "./python_stand_in.ts";

const TRAINER = { "sleap_nn/cli.py": "def cli(): raise ValueError('trained')" };
const TRACEBACK =
  /sleap_nn_entry\.py", line \d+, in train\n +sys\.exit\(cli[^]*ValueError: trained\n$/;

/** A worker that has just started in `folder`, where its trainings run too. */
function startWorker(folder: string, python: string) {
  const warnings: string[] = [];
  const log = { write: (_level: string, text: string) => void warnings.push(text) };
  const unpacked = new PythonPackage({ folder, log });
  const command = pythonCommand(python, [...programArgs("sleap_nn_entry"), "train"]);
  return {
    warnings,
    unpacked,
    plan: async () => await unpacked.addTo(await runPlanOf(command, folder, 0), python),
  };
}

function modulesOf({ environment }: RunPlan): string {
  return join(environment[PACKAGE_VARIABLE] ?? "", PACKAGE_NAME);
}

async function errorsOf(plan: RunPlan): Promise<string> {
  const { stdout, stderr, status } = new PlannedProcess(plan);
  const texts = [stderr, stdout].map((stream) => new Response(stream).text());
  const [errors = ""] = await Promise.all(texts);
  await status;
  return errors;
}

function test(what: string, body: (folder: string, python: string) => Promise<void>): void {
  const ignore = Deno.build.os === "windows" || lacks("python");
  Deno.test(
    `Python package: ${what}`,
    { ignore },
    () => withFolder(async (folder) => body(folder, (await pythonWith(folder, TRAINER)).python)),
  );
}

test(
  "every module is unpacked and compiled, and a restart writes nothing",
  async (folder, python) => {
    const one = startWorker(folder, python);
    const other = startWorker(folder, python);
    const [plan] = await Promise.all([one.plan(), other.plan()]);
    const modules = modulesOf(plan);
    const sourcesIn = (cwd: string) => globSync("**/*.py", { cwd }).toSorted();
    const sources = sourcesIn(join(PYTHON_SOURCES[PACKAGE_VARIABLE], PACKAGE_NAME));
    deepEqual(sourcesIn(modules), sources);
    const bytecode = globSync("**/*.pyc", { cwd: modules });
    deepEqual([bytecode.length, one.warnings, other.warnings], [sources.length, [], []]);
    const times = () =>
      [...sources, ...bytecode].map((name) => Deno.statSync(join(modules, name)).mtime);
    const before = times();
    await startWorker(folder, python).plan();
    deepEqual(times(), before);
  },
);

test("a job's files shadow no module, and a traceback shows the source", async (folder, python) => {
  for (const name of [PACKAGE_NAME, "sleap_nn", "json", "os", "typing"]) {
    await Deno.writeTextFile(join(folder, `${name}.py`), "raise SystemExit('shadowed')");
  }
  match(await errorsOf(await startWorker(folder, python).plan()), TRACEBACK);
});

test(
  "damaged sources are repaired by the next run, and bytecode by the next start",
  async (folder, python) => {
    const worker = startWorker(folder, python);
    const modules = modulesOf(await worker.plan());
    await Deno.truncate(join(modules, "stage", "quick_exit.py"));
    await Deno.remove(join(modules, "shortcuts", "frame_cache.py"));
    match(await errorsOf(await worker.plan()), TRACEBACK);
    await removeTree(join(folder, "python-package"));
    await worker.plan();
    for (const name of globSync("**/*.pyc", { cwd: modules })) {
      await Deno.truncate(join(modules, name), 40);
    }
    match(await errorsOf(await startWorker(folder, python).plan()), TRACEBACK);
  },
);

test(
  "a failed write is repeated, and missing bytecode is only a warning",
  async (folder, python) => {
    const worker = startWorker(folder, python);
    await Deno.writeTextFile(join(folder, "python-package"), "");
    await rejects(worker.plan(), Deno.errors.NotADirectory);
    await Deno.remove(join(folder, "python-package"));
    const bytecode = join(modulesOf(await worker.plan()), "__pycache__");
    await removeTree(bytecode);
    await Deno.writeTextFile(bytecode, "");
    const restarted = startWorker(folder, python);
    match(await errorsOf(await restarted.plan()), TRACEBACK);
    match(restarted.warnings.join(), /^Cannot compile .*: NotADirectoryError/);
  },
);

test("another version stays until no run has locked it", async (folder, python) => {
  const worker = startWorker(folder, python);
  const plan = await worker.plan();
  const own = dirname(modulesOf(plan));
  const old = join(dirname(own), "0123456789abcdef");
  await Deno.mkdir(old);
  {
    using _run = await lockFile(plan.locks?.[0]?.replace(own, old) ?? "", { isShared: true });
    await worker.unpacked.removeUnused();
    ok(existsSync(old));
  }
  await worker.unpacked.removeUnused();
  equal((await namesIn(dirname(own))).join(), basename(own));
});
