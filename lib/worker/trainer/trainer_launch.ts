/** Runs a sleap-nn once with `--version`, and observes which Python it starts, and how. */

import { join } from "node:path";
import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import { formatDuration, MINUTE_MS } from "../../base/time.ts";
import { onDeadline } from "../../os/deadline.ts";
import { pathExists } from "../../os/disk/existence.ts";
import { removeTree } from "../../os/folder_content.ts";
import { variableKey, type Variables } from "../../os/platform/environment.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import PROBE from "../../sleap/python/launch_probe.py" with { type: "text" };
import {
  NO_CUDA_DEVICES,
  pythonCommand,
  type WrapperVariables,
} from "../../sleap/runner/runner_command.ts";
import { jobVariables } from "./job_variables.ts";
import { PlannedProcess } from "./planned_process.ts";
import { TrainerOutput } from "./trainer_output.ts";

/** sleap-nn imports PyTorch first. Higher: a hung wrapper delays the worker's start for longer. */
const ANSWER_MS = 3 * MINUTE_MS;
const ANSWER = /^sleap[-_]nn,? (?:version )?v?(\d+\.\d[0-9A-Za-z.+!-]{0,58})$/i;

/** The entry of `PYTHONWARNINGS` that makes Python import the probe. */
const PROBE_CATEGORY = "ignore::sleap_rtc_probe.Probe";

/**
 * What `module load` and `conda run` need. The record of the loaded modules is left out, so that a
 * script loads its modules in full, even if the worker's own shell already has them.
 */
const FOR_WRAPPERS = [
  ...["MODULE*", "LMOD_*", "BASH_ENV"],
  ...["module", "ml", "_module_raw"].map((name) => `BASH_FUNC_${name}%%`),
  ...["CONDA_EXE", "CONDA_ENVS_*", "CONDARC", "MAMBA_*"],
];

/** What `launch_probe.py` writes. */
const reportSchema = z.object({
  python: z.string(),
  args: z.array(z.string()),
  variables: z.record(z.string(), z.string()),
  /** Differs in a container, on another computer, and for another user. */
  system: z.string(),
  /** The folder of the package `sleap_nn`. */
  package: z.string().nullable(),
  import_path: z.array(z.string()),
  has_transformers: z.boolean(),
  limits: z.record(z.string(), z.string()),
});

export type LaunchReport = z.infer<typeof reportSchema>;

export interface LaunchOptions {
  /** The setting `worker.pass_variables`. */
  readonly passed: readonly string[];
  readonly signal: AbortSignal;
  /** A writable folder, for a computer without a temporary one, such as a read-only container. */
  readonly spareFolder: string;
  readonly limitMs?: number | undefined;
}

/** What one run has shown. */
export interface Launch {
  /** The environment that the program got, without the probe. */
  readonly given: Variables;
  /** The folder in which it ran, which is removed. */
  readonly folder: string;
  /** The version that it printed. */
  readonly version: string | undefined;
  /** Absent if the probe was not reached. */
  readonly report: LaunchReport | undefined;
  /** Why it did not end well, if it did not. */
  readonly failure: string | undefined;
}

/** Runs the sleap-nn at `path` with a job's environment, and without GPUs. */
export function launchTrainer(path: string, options: LaunchOptions): Promise<Launch> {
  return launch(path, [], options);
}

/** Lets `python` look for sleap-nn as a job would, without importing it. */
export function launchPython(
  python: string,
  wrapper: WrapperVariables,
  options: LaunchOptions,
): Promise<Launch> {
  const search = "from importlib.util import find_spec; find_spec('sleap_nn')";
  return launch(python, ["-c", search], options, wrapper);
}

async function launch(
  executable: string,
  leading: readonly string[],
  { passed, signal, spareFolder, limitMs = ANSWER_MS }: LaunchOptions,
  wrapper?: WrapperVariables,
): Promise<Launch> {
  const { args, environment: { inherit, set } } = pythonCommand(executable, [
    ...leading,
    "--version",
  ]);
  const given = withKeys(jobVariables({
    inherit,
    passed: [...passed, ...FOR_WRAPPERS],
    set: { ...set, CUDA_VISIBLE_DEVICES: NO_CUDA_DEVICES, NO_COLOR: "1" },
    ...wrapper && { wrapper },
  }, Deno.env.toObject()));
  await using stack = new AsyncDisposableStack();
  const prefix = "sleap-rtc-";
  const made = Deno.makeTempDir({ prefix })
    .catch(() => Deno.makeTempDir({ prefix, dir: spareFolder }));
  const folder = await Deno.realPath(stack.adopt(await made, removeTree));
  for (const name of ["sleap_rtc_probe.py", "sitecustomize.py"]) {
    await Deno.writeTextFile(join(folder, name), PROBE);
  }
  const environment = withProbe(given, folder);
  let process: PlannedProcess;
  try {
    const plan = { executable, args: [...args], environment, folder, started_at_ms: 0 };
    process = await PlannedProcess.start(plan);
  } catch (error) {
    const failure = `cannot be started (${errorMessage(error)})`;
    return { given, folder, version: undefined, report: undefined, failure };
  }
  const answer = await readAnswer(process, limitMs, signal);
  return { given, folder, ...answer, report: await readReport(folder) };
}

async function readAnswer(
  process: PlannedProcess,
  limitMs: number,
  signal: AbortSignal,
): Promise<Pick<Launch, "version" | "failure">> {
  let version: string | undefined;
  let lastLine = "no message";
  const reading = [process.stdout, process.stderr].map((stream) =>
    new TrainerOutput(stream, ({ text }) => {
      version = ANSWER.exec(text.trim())?.[1] ?? version;
      lastLine = text.trim() || lastLine;
    })
  );
  const read = Promise.all(reading.map((output) => output.read()));
  // A daemon that the wrapper has started may hold the streams open.
  using deadline = onDeadline(limitMs, signal, () => {
    process.kill();
    for (const output of reading) output.stop();
  });
  const { code } = await process.status;
  const isLate = deadline.isLate;
  process.kill();
  await read;
  if (isLate) return { version, failure: `took more than ${formatDuration(limitMs)}` };
  return { version, failure: code === 0 ? undefined : `exited with code ${code} (${lastLine})` };
}

async function readReport(folder: string): Promise<LaunchReport | undefined> {
  const path = join(folder, "report.json");
  if (!await pathExists(path)) return undefined;
  const report = decodeJson(await Deno.readTextFile(path), reportSchema);
  if (!report.ok) throw new Error(`Cannot read the report of sleap-nn's Python: ${report.reason}`);
  return { ...report.value, variables: withoutProbe(withKeys(report.value.variables), folder) };
}

/** The lists that load the probe in `folder`, each with its entry. */
function probeEntries(folder: string) {
  return [
    { name: "PYTHONPATH", entry: folder, separator: PLATFORM.path.delimiter },
    { name: "PYTHONWARNINGS", entry: PROBE_CATEGORY, separator: "," },
  ];
}

function withProbe(variables: Variables, folder: string): Record<string, string> {
  const result = { ...variables };
  for (const { name, entry, separator } of probeEntries(folder)) {
    result[name] = [entry, variables[name]].filter(Boolean).join(separator);
  }
  return result;
}

function withoutProbe(variables: Variables, folder: string): Record<string, string> {
  const result = { ...variables };
  for (const { name, entry, separator } of probeEntries(folder)) {
    const others = (variables[name] ?? "").split(separator).filter((one) => one && one !== entry);
    if (others.length > 0) result[name] = others.join(separator);
    else delete result[name];
  }
  return result;
}

/** Windows ignores the case of names, and Python reports them in upper case. */
function withKeys(variables: Variables): Variables {
  return Object.fromEntries(
    Object.entries(variables).map(([name, value]) => [variableKey(name), value]),
  );
}
