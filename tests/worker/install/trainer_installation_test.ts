/** Tests installing, repairing and removing trainers, with a stand-in for uv. */

import { deepEqual, equal, match, notEqual, ok, rejects } from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type TorchBuild, torchSources } from "../../../lib/worker/core/torch_build.ts";
import { installTrainer } from "../../../lib/worker/install/trainer_installation.ts";
import { holdManagedTrainers, TrainerStore } from "../../../lib/worker/install/trainer_store.ts";
import { managedTrainers } from "../../../lib/worker/trainer/managed_trainers.ts";
import { PlannedProcess } from "../../../lib/worker/trainer/planned_process.ts";
import { Sandbox } from "../../../lib/worker/trainer/sandbox.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { writeStandInUv } from "../../support/stand_in_uv.ts";

interface Attempt {
  readonly version?: string;
  readonly build?: TorchBuild;
  readonly system?: "linux-x86_64" | "windows-x86_64";
  readonly bytes?: number;
  readonly testGpu?: string;
  /** For the stand-in. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Interrupts the installation at this line of progress. */
  readonly interruptAt?: RegExp;
}

function fail(message: string): string {
  return `echo "error: ${message}" >&2; exit 2`;
}

async function machine(root: string) {
  await writeStandInUv(root);
  const data = join(root, "data");
  const env = (name: string) => name === "SLEAP_RTC_HOME" ? data : undefined;
  const lines: string[] = [];
  const install = (attempt: Attempt = {}) => {
    const { version = "0.3.5", build = "cpu", system = "linux-x86_64", bytes = 1 } = attempt;
    const interruption = new AbortController();
    const sources = torchSources(system, build).map((source) => ({ ...source, bytes }));
    const { testGpu } = attempt;
    return installTrainer({ version, system, build, hardware: "a test", sources, testGpu }, {
      env,
      variables: { PATH: root, PROGRAMDATA: root, ...attempt.variables },
      passedVariables: [],
      report: (line) => {
        lines.push(line);
        if (attempt.interruptAt?.test(line)) interruption.abort("SIGINT");
      },
      signal: interruption.signal,
    });
  };
  const folders = () =>
    readdirSync(join(data, "trainers")).filter((name) => !name.endsWith(".lock")).toSorted();
  const calls = () => readFileSync(join(root, "calls"), "utf8");
  const store = () =>
    TrainerStore.open({ env, report: () => {}, signal: new AbortController().signal });
  const hold = (path: string) => holdManagedTrainers({ programs: { "sleap-nn": { path } } }, env);
  return { data, env, lines, install, folders, calls, store, hold };
}

function test(
  name: string,
  body: (on: Awaited<ReturnType<typeof machine>>) => Promise<void>,
  ignore = Deno.build.os === "windows",
) {
  Deno.test(
    `trainer installation: ${name}`,
    { ignore },
    () => withFolder(async (root) => body(await machine(root))),
  );
}

test("versions are listed newest first, and a working one is kept", async (on) => {
  const { trainer, outcome } = await on.install({ version: "0.3.6" });
  equal(outcome, "installed");
  match(on.lines.join("\n"), /Installing sleap-nn 0.3.6 .*\n +Downloading torch.*\n.*self-test/);
  match(on.calls(), /compile .* cpu .*\npip install .*--torch-backend cpu --requirements .*txt\n/);
  const asked = readFileSync(join(trainer.folder, "requirements.in"), "utf8");
  match(asked, /^sleap-nn\[torch\]==0.3.6\ntorch==2.16.0\n/);
  await on.install({ version: "0.3.10" });
  deepEqual((await managedTrainers(on.env)).map(({ version }) => version), ["0.3.10", "0.3.6"]);
  const calls = on.calls();
  deepEqual(await on.install({ version: "0.3.6" }), { trainer, outcome: "kept" });
  equal(on.calls(), calls);
});

test("a GPU without free memory does not cost the installation", async (on) => {
  const TRAINER =
    `case $CUDA_VISIBLE_DEVICES in GPU-*) echo "torch.OutOfMemoryError: CUDA out of memory" >&2; exit 1;; esac`;
  const { trainer, outcome } = await on.install({ testGpu: "GPU-zero", variables: { TRAINER } });
  deepEqual([outcome, await managedTrainers(on.env)], ["installed", [trainer]]);
  match(on.lines.join("\n"), /too little free memory.*\n.*self-test/);
});

const NO_KERNEL = "echo 'CUDA error: no kernel image is available' >&2; exit 1";
const failures: [what: string, Attempt, error: RegExp][] = [
  [
    "the disk fills up",
    { variables: { ON_INSTALL: fail("Failed to extract: No space left on device (os error 28)") } },
    /^Failure: The disk is full: Failed to extract.*Free some space/,
  ],
  ["the disk is too small", { bytes: 1e18 }, /^Failure: sleap-nn needs about .* Free some space/],
  [
    "a download breaks",
    { variables: { ON_INSTALL: fail("Failed to fetch https://ann:hunter2@mirror.test/x") } },
    /Cannot install sleap-nn: Failed to fetch https:..\[hidden\]@mirror.*HTTPS_PROXY/,
  ],
  [
    "there is no Python",
    { variables: { ON_VENV: fail("Failed to download") } },
    /Cannot get Python 3.13: Failed to download\. Put Python 3.11/,
  ],
  [
    "no index has the CUDA build",
    { variables: { ON_RESOLVE: fail("No solution") } },
    /Cannot find sleap-nn 0.3.5 with PyTorch's cu126 build: No solution\. .*UV_INDEX/,
  ],
  [
    "the index has another build",
    { variables: { CUDA: "None" } },
    /supplied PyTorch's cpu build instead of cu126/,
  ],
  [
    "the self-test fails",
    { variables: { TRAINER: NO_KERNEL } },
    /failed its self-test and was not installed: no kernel image.*another --build$/,
  ],
  [
    "the self-test has an unknown error",
    { variables: { TRAINER: "echo 'Input config:'; echo 'ValueError: odd' >&2; exit 1" } },
    /was not installed: ValueError: odd/,
  ],
  [
    "PyTorch misses the GPU",
    { testGpu: "GPU-zero", variables: { TRAINER: "echo Training on cpu accelerator" } },
    /was not installed: PyTorch cannot find the GPU/,
  ],
  [
    "the download is interrupted",
    { variables: { ON_INSTALL: "sleep 600" }, interruptAt: /Downloading/ },
    /^SIGINT$/,
  ],
  [
    "the self-test is interrupted",
    { variables: { TRAINER: "sleep 600" }, interruptAt: /self-test/ },
    /^SIGINT$/,
  ],
];
for (const [what, attempt, error] of failures) {
  test(`the previous one stays if ${what}`, async ({ install, env, folders, lines }) => {
    const { trainer } = await install();
    const variables = { CUDA: "'12.6'", ...attempt.variables };
    await rejects(install({ ...attempt, build: "cu126", variables }), (thrown) => {
      match(String(thrown), error);
      return true;
    });
    deepEqual(await managedTrainers(env), [trainer]);
    deepEqual(folders(), [basename(trainer.folder)]);
    if (attempt.interruptAt) match(lines.at(-1) ?? "", /Nothing was installed. Run the command/);
  });
}

test("fallbacks for Python and the CPU build are announced", async ({ install, lines }) => {
  const { trainer } = await install({
    variables: {
      ON_VENV: `case "$*" in *3.13) ${fail("Failed to download")} ;; esac`,
      ON_RESOLVE: `case "$*" in *--torch-backend*) ${fail("Cannot connect")} ;; esac`,
      CUDA: "'13.2'",
    },
  });
  equal(trainer.build, "cu132");
  match(
    lines.join("\n"),
    /Python 3.13 is not installed.*\n.*own index: Cannot connect\nUsing this/,
  );
  equal((await install()).outcome, "kept");
});

test("versions other than the tested ones are announced", async ({ install, lines }) => {
  await install({
    variables: { ON_RESOLVE: 'echo numpy==1.26.4 > "${4%/bin/*}/requirements.txt"' },
  });
  match(lines.join("\n"), /cannot have their tested versions here: numpy 1.26.4\n/);
});

test("one that pip has changed to another version is replaced", async ({ install }) => {
  const { trainer } = await install();
  await Deno.mkdir(join(trainer.folder, "lib/python3.13/site-packages/sleap_nn-0.3.6.dist-info"));
  equal((await install()).outcome, "replaced");
});

test("one with a PyTorch that workers refuse is replaced", async ({ install }) => {
  const { trainer } = await install();
  await Deno.mkdir(join(trainer.folder, "lib/python3.13/site-packages/torch-2.7.1.dist-info"));
  equal((await install()).outcome, "replaced");
});

test("uv gets pip's index, but not the user's choice of build", async ({ install }) => {
  const check = '[ "$UV_DEFAULT_INDEX,$UV_TORCH_BACKEND" = "https://mirror.test/s," ] || exit 1';
  const variables = { PIP_INDEX_URL: "https://mirror.test/s", UV_TORCH_BACKEND: "auto" };
  const { outcome } = await install({ variables: { ...variables, ON_INSTALL: check } });
  equal(outcome, "installed");
});

test("a broken one is replaced, and deleted once no worker uses it", async (on) => {
  const { trainer: broken } = await on.install();
  await Deno.writeTextFile(broken.program, "#!/bin/sh\necho 'ImportError: torch' >&2; exit 1");
  {
    using _worker = await on.hold(broken.program);
    const { trainer, outcome } = await on.install();
    equal(outcome, "replaced");
    notEqual(trainer.folder, broken.folder);
    deepEqual(await managedTrainers(on.env), [trainer]);
    ok(existsSync(broken.program));
  }
  await on.install();
  ok(!existsSync(broken.folder));
});

test("a folder left by a crash is not listed, and is removed", async (on) => {
  const left = join(on.data, "trainers", "sleap-nn-0.3.5-abcdef", "bin");
  await Deno.mkdir(left, { recursive: true });
  await Deno.writeTextFile(join(left, "sleap-nn"), "", { mode: 0o755 });
  deepEqual(await managedTrainers(on.env), []);
  const { trainer } = await on.install();
  deepEqual(on.folders(), [basename(trainer.folder)]);
});

test("two workers that start together install once", async ({ install }) => {
  const results = await Promise.all([install(), install()]);
  deepEqual(results.map(({ outcome }) => outcome).toSorted(), ["installed", "kept"]);
});

test("removing one that is in use needs force", async (on) => {
  const { trainer } = await on.install();
  const { trainer: unused } = await on.install({ version: "0.3.6" });
  using _worker = await on.hold(trainer.program);
  using store = await on.store();
  await store.remove(unused, false);
  await rejects(store.remove(trainer, false), /A running worker uses sleap-nn 0.3.5/);
  deepEqual(await managedTrainers(on.env), [trainer]);
  await store.remove(trainer, true);
  deepEqual(on.folders(), []);
});

test("a sandboxed job can read it, but nothing else in the data folder", async (on) => {
  const TRAINER = 'cd "${0%/bin/*}"; ls . .. ../..; touch written 2> /dev/null; true';
  const { trainer } = await on.install({ variables: { TRAINER } });
  await Deno.remove(join(trainer.folder, "written"));
  await Deno.writeTextFile(join(on.data, "key"), "secret");
  const sandbox = await Sandbox.open((name) => Deno.env.get(name), {
    self: [],
    commands: undefined,
    secrets: { folders: [on.data], files: [] },
  });
  const environment = { PATH: "/usr/bin:/bin" };
  const plan = { executable: trainer.program, args: [], environment, folder: "/tmp" };
  const files = { programs: [], inputs: [], outputs: [] };
  const job = new PlannedProcess(await sandbox.confine({ ...plan, started_at_ms: 0 }, files));
  const [seen] = await Promise.all([
    new Response(job.stdout).text(),
    new Response(job.stderr).text(),
    job.status,
  ]);
  match(seen, /pyvenv.cfg/);
  ok(seen.endsWith(`..:\n${basename(trainer.folder)}\n\n../..:\ntrainers\n`), seen);
  ok(!existsSync(join(trainer.folder, "written")));
}, lacks("bwrap", "user namespaces"));
