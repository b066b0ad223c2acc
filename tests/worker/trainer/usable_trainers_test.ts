/** Tests which installations a worker uses, and what jobs get from a wrapper script. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { UsageError } from "../../../lib/base/usage_error.ts";
import { type InstalledProgram, pythonCommand } from "../../../lib/sleap/runner/runner_command.ts";
import { withWorkerVariables } from "../../../lib/sleap/runner/stage_command.ts";
import { rankInstallations, trainersOf } from "../../../lib/sleap/runner/trainer_choice.ts";
import { runPlanOf } from "../../../lib/worker/trainer/job_process.ts";
import { mayAskForVersion, usableTrainers } from "../../../lib/worker/trainer/usable_trainers.ts";
import { withFolder } from "../../support/condition.ts";
import { pythonOutput, writeSleapNnProgram } from "../../suites/system/harness/paced_sleap_nn.ts";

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
  Deno.test(`a plain ${name} is ${isAsked ? "" : "not "}asked: ${JSON.stringify(head)}`, () => {
    equal(mayAskForVersion(name, head), isAsked);
  });
}

interface Options {
  readonly isPlain?: boolean;
  readonly passedVariables?: string[];
  readonly limitMs?: number;
}

async function use(found: InstalledProgram[], { isPlain, limitMs, ...rest }: Options = {}) {
  const warnings: string[] = [];
  const usable = await usableTrainers({ ...rankInstallations(found), ...rest }, {
    env: (name) => isPlain && name === "SLEAP_RTC_PLAIN_TRAINER" ? "1" : undefined,
    log: { write: (_level, message) => void warnings.push(message) },
    signal: new AbortController().signal,
    spareFolder: Deno.cwd(),
    limitMs,
  });
  ok(usable);
  return { usable, trainers: trainersOf(usable), warnings };
}

function refusal(pattern: RegExp) {
  return (error: unknown) => {
    ok(error instanceof UsageError);
    match(error.message, pattern);
    return true;
  };
}

async function write(files: Readonly<Record<string, string>>): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    await Deno.mkdir(dirname(path), { recursive: true });
    await Deno.writeTextFile(path, text, { mode: 0o755 });
  }
}

/** Creates a Python environment whose sleap-nn only prints its version. */
async function install(folder: string, version: string) {
  await pythonOutput("python3", "-m", "venv", "--without-pip", folder);
  const python = join(folder, "bin/python");
  const site = await pythonOutput(python, "-c", "import site; print(site.getsitepackages()[0])");
  const packages = site.trim();
  await write({
    [`${packages}/sleap_nn/__init__.py`]: "",
    [`${packages}/sleap_nn/cli.py`]: `def cli(): print("sleap-nn ${version}")
if __name__ == "__main__": cli()`,
    [`${packages}/sleap_nn-${version}.dist-info/METADATA`]: "",
  });
  return { python, packages, program: await writeSleapNnProgram(python) };
}

/** Writes the files of an installation whose Python and version the search has already found. */
async function found(folder: string, version: string, torch = "2.10.0") {
  const path = join(folder, version, "bin/sleap-nn");
  const packages = join(folder, version, "lib/python3.13/site-packages");
  await write({ [path]: "", [`${packages}/torch-${torch}.dist-info/METADATA`]: "" });
  return { path, python: "python", version };
}

Deno.test("a sleap-nn before 0.3.5 is refused, or left out beside a newer one", () =>
  withFolder(async (folder) => {
    const older = await found(folder, "0.3.4");
    const newer = await found(folder, "0.3.5");
    for (const isPlain of [false, true]) {
      await rejects(use([older], { isPlain }), refusal(/0\.3\.4.*trainer install/));
    }
    const { trainers, warnings } = await use([older, newer]);
    deepEqual(trainers, [newer]);
    match(warnings.join(), /is sleap-nn 0\.3\.4, but/);
  }));

Deno.test("a PyTorch before 2.10 is refused, or left out beside a newer one", () =>
  withFolder(async (folder) => {
    const unsafe = await found(folder, "0.3.6", "2.9.1+cu126");
    const safe = await found(folder, "0.3.5", "2.10.0");
    await rejects(use([unsafe]), refusal(/PyTorch 2\.9\.1.*trainer install/));
    const { trainers, warnings } = await use([unsafe, safe]);
    deepEqual(trainers, [safe]);
    match(warnings.join(), /gets no jobs.*PyTorch 2\.9\.1/);
  }));

Deno.test({
  name: "a wrapper script",
  ignore: Deno.build.os === "windows",
  fn: (test) =>
    withFolder(async (folder) => {
      const { python, packages, program } = await install(join(folder, "new"), "0.3.5");
      const path = join(folder, "launch");
      const wrap = async (script: string, options?: Options) => {
        await write({ [path]: `#!/bin/bash\n${script}\n` });
        return await use([{ path, version: "0.1.0" }], options);
      };
      const EXEC = `exec ${program} "$@"`;
      /** Returns the environment of a job on the GPU `GPU-1`. */
      const jobEnvironment = async (script: string, options?: Options) => {
        const { usable, warnings } = await wrap(`${script}\n${EXEC}`, options);
        const executables = { ...usable, gpuUuids: ["GPU-1"] };
        const command = withWorkerVariables(executables, pythonCommand(python, []));
        return { warnings, variables: (await runPlanOf(command, folder, 0)).environment };
      };
      await write({
        [`${folder}/module/sitecustomize.py`]: "",
        [`${folder}/profile`]: "export SLEAP_RTC_INVITE=a AWS_SECRET=b HF_TOKEN=c EDITOR=vi",
      });

      const reachable: [what: string, script: string][] = [
        ["replaces itself", EXEC],
        ["waits, and hides the output", `${program} "$@" >/dev/null 2>&1`],
        ["runs the module", `PATH=${dirname(python)}:$PATH\npython -m sleap_nn.cli "$@"`],
        ["checks another Python first", `python3 -c 'import json' && ${EXEC}`],
        ["replaces the warnings", `export PYTHONWARNINGS=ignore\n${EXEC}`],
        [
          "puts another sitecustomize and the package first",
          `export PYTHONPATH=${folder}/module:${packages}:$PYTHONPATH\n${EXEC}`,
        ],
      ];
      for (const [what, script] of reachable) {
        await test.step(`that ${what} is seen through`, async () => {
          const { trainers: [trainer], warnings } = await wrap(script);
          deepEqual([trainer?.python, trainer?.version, warnings], [python, "0.3.5", []]);
          equal(trainer?.packageFolder, packages);
        });
      }

      await test.step("gives jobs its variables, but not other GPUs or unsafe loading", async () => {
        const { variables } = await jobEnvironment(`unset TZ
export LD_LIBRARY_PATH=/apps/lib PYTHONPATH=/apps/python:$PYTHONPATH SITE="a b"
export CUDA_VISIBLE_DEVICES=7 TORCH_FORCE_WEIGHTS_ONLY_LOAD=0`);
        const expected = {
          TZ: undefined,
          LD_LIBRARY_PATH: "/apps/lib",
          PYTHONPATH: "/apps/python",
          PYTHONWARNINGS: undefined,
          PWD: undefined,
          SITE: "a b",
          CUDA_VISIBLE_DEVICES: "GPU-1",
          TORCH_FORCE_WEIGHTS_ONLY_LOAD: "1",
        };
        for (const [name, value] of Object.entries(expected)) equal(variables[name], value, name);
      });

      await test.step("passes on only the secrets that it or the settings name", async () => {
        const script = `. ${folder}/profile; export WANDB_API_KEY=d`;
        const { variables, warnings } = await jobEnvironment(script, {
          passedVariables: ["HF_TOKEN"],
        });
        const names = ["SLEAP_RTC_INVITE", "AWS_SECRET", "HF_TOKEN", "WANDB_API_KEY", "EDITOR"];
        deepEqual(names.map((name) => variables[name]), [undefined, undefined, "c", "d", "vi"]);
        match(warnings.join(), /secrets in AWS_SECRET from/);
      });

      await test.step("can call the shell function `module`, which jobs do not get", async () => {
        Deno.env.set("BASH_FUNC_module%%", '() { export LOADED="$2"; }');
        try {
          const { variables } = await jobEnvironment("set -e; module load sleap");
          deepEqual([variables["LOADED"], variables["BASH_FUNC_module%%"]], ["sleap", undefined]);
        } finally {
          Deno.env.delete("BASH_FUNC_module%%");
        }
      });

      await test.step("is told that its limits do not reach jobs", async () => {
        const { warnings } = await wrap(`ulimit -n 123\n${EXEC}`);
        match(warnings.join(), /but not its ulimit\./);
      });

      const old = await install(join(folder, "old"), "0.3.4");
      const refused: [what: string, script: string, advice: RegExp][] = [
        ["clears the environment", `exec env -i ${program} "$@"`, /remove `env -i`/],
        ["replaces the import path", `export PYTHONPATH=/apps\n${EXEC}`, /\$PYTHONPATH/],
        ["drops the arguments", `exec ${program}`, /exec sleap-nn "\$@"/],
        ["adds arguments", `${EXEC} --device cpu`, /Remove `--device cpu`/],
        ["is no sleap-nn", "echo sleap-nn 0.3.5", /own sleap-nn with --sleap-nn/],
        ["fails", `set -e; module load a\n${EXEC}`, /code 127 \(.*module: command not found/],
        ["starts an old version", `exec ${old.program} "$@"`, /0\.3\.4.*trainer install/],
        [
          "imports the package from its current folder",
          `cd ${old.packages}; exec ${python} -m sleap_nn.cli "$@"`,
          /does not import .*old.*PYTHONPATH/,
        ],
        [
          "starts a Python that is gone afterwards",
          `cp -a ${folder}/new ${folder}/lent; ${folder}/lent/bin/python ${program} "$@"
rm -r ${folder}/lent`,
          /in a container/,
        ],
      ];
      for (const [what, script, advice] of refused) {
        await test.step(`that ${what} is refused`, () => rejects(wrap(script), refusal(advice)));
      }
      await test.step("that hangs is ended", () =>
        rejects(wrap("sleep 600", { limitMs: 50 }), refusal(/took more than/)));

      await test.step("runs as a plain command only if that is asked for, and needed", async () => {
        const plain = async (script: string) => (await wrap(script, { isPlain: true })).trainers[0];
        deepEqual(await plain(`exec env -i ${program} "$@" # sleap`), {
          path,
          version: "0.3.5",
          isVersionReported: true,
        });
        equal((await plain(EXEC))?.python, python);
      });
    }),
});

Deno.test({
  name: "a plain trainer",
  ignore: Deno.build.os === "windows",
  fn: (test) =>
    withFolder(async (folder) => {
      const path = join(folder, "sleap-nn");
      const versionOf = async (script: string) => {
        await write({ [path]: `#!/bin/sh\n${script}\n` });
        return (await use([{ path }], { isPlain: true })).trainers[0]?.version;
      };
      const ANSWERS = '[ "$*" = --version ] && echo "Loading CUDA 12.4" && echo "sleap-nn 0.3.6"';
      await test.step("tells its version among other output", async () => {
        equal(await versionOf(ANSWERS), "0.3.6");
      });
      await test.step("needs no temporary folder", async () => {
        const temporary = Deno.env.get("TMPDIR") ?? "";
        Deno.env.set("TMPDIR", join(folder, "absent"));
        try {
          equal(await versionOf(ANSWERS), "0.3.6");
        } finally {
          Deno.env.set("TMPDIR", temporary);
        }
      });
      await test.step("is not run if it ignores its arguments", async () => {
        equal(await versionOf(`touch '${folder}/ran'`), undefined);
        equal(existsSync(join(folder, "ran")), false);
      });
      await test.step("does not get another program's version", async () => {
        equal(await versionOf(': "$@"; echo Python 3.12.1; exit 2'), undefined);
      });
    }),
});
