/**
 * Installs and controls the stand-in of `stand_in_sleap_nn.sh`. A worker runs it as a plain
 * trainer. Tests that need our Python hooks use `paced_sleap_nn.ts`.
 *
 * A key selects runs: `train` or `track`, a run name or a video's name, that name up to its first
 * dot, a model's type, or a GPU's UUID. Files in `canned/TEXT` beside the program join the results
 * of a video that has TEXT in its path.
 */

import { dirname, join } from "node:path";
import { fixture } from "../../../fixtures/fixture.ts";
import SCRIPT from "./stand_in_sleap_nn.sh" with { type: "text" };

/**
 * A shell command that prints a file's content. It sees the labels or the video in `$input`, the run's
 * or video's name in `$name`, and the model's type in `$type`.
 */
type Content = string;

/** How the stand-in differs from its default, which behaves as plain sleap-nn does. */
export interface StandInSettings {
  /** The duration of an epoch or a frame. Default: 0.1. */
  readonly stepSeconds?: number;
  /** Overrides the epochs of every training. */
  readonly epochs?: number;
  /** The length of every video. Default: 0. */
  readonly frames?: number;
  /** A line that each training prints first. */
  readonly greeting?: string;
  /** Saves a model in `ckpt_dir` itself and without its configuration, as a custom trainer may. */
  readonly isBare?: boolean;
  /** Saves a checkpoint every fifth epoch and resumes from it, as our training hook does. */
  readonly isResumable?: boolean;
  /** Ends a training after SIGINT as if it had finished, as our training hook does after a stop. */
  readonly evaluatesAfterStop?: boolean;
  /** A folder with the files `1.*` that our training hook would put into `SLEAP_RTC_LIVE`. */
  readonly previews?: string;
  /** What a held run does again and again. Default: it sleeps for 0.1 s. */
  readonly whileHeld?: Content;
  /** Records runs for {@linkcode loggedRuns}. It writes beside itself, which a sandbox forbids. */
  readonly logsRuns?: boolean;
  /** The files of a model that exist before its first epoch. */
  readonly files?: Readonly<Record<string, Content>>;
  /** The files of a model that only a finished training writes. */
  readonly results?: Readonly<Record<string, Content>>;
  /** Default: a fixture, which a sandbox hides. */
  readonly predictions?: Content;
  /** The training and validation loss of each epoch, by key. */
  readonly losses?: Readonly<Record<string, readonly (readonly [number, number])[]>>;
  /** The error with which runs fail, by key. */
  readonly faults?: Readonly<Record<string, string>>;
}

/** Undoes a hold or a fault. */
type Release = () => Promise<void>;

/** Writes `folder/sleap-nn`, and returns the worker arguments that select it. */
export async function installStandIn(
  folder: string,
  settings: StandInSettings = {},
): Promise<readonly string[]> {
  const variables = {
    step_seconds: settings.stepSeconds ?? 0.1,
    fixed_epochs: settings.epochs,
    frames: settings.frames ?? 0,
    greeting: settings.greeting,
    is_bare: settings.isBare,
    is_resumable: settings.isResumable,
    evaluates_after_stop: settings.evaluatesAfterStop,
    previews: settings.previews,
    logs_runs: settings.logsRuns,
  };
  const predictions = settings.predictions ?? copyOf(fixture("predictions.slp"));
  const lines = [
    "#!/bin/sh",
    SCRIPT,
    ...Object.entries(variables).map(([name, value = false]) =>
      `${name}=${value === false ? "" : quoted(String(value))}`
    ),
    writerFunction("write_files", settings.files),
    writerFunction("write_results", settings.results),
    `write_predictions() { { ${predictions}; } >"$output"; }`,
    ...settings.whileHeld === undefined ? [] : [`while_held() { ${settings.whileHeld}; }`],
    "run_command\n",
  ];
  const program = join(folder, "sleap-nn");
  await Deno.writeTextFile(program, lines.join("\n"), { mode: 0o755 });
  for (const [key, losses] of Object.entries(settings.losses ?? {})) {
    await Deno.writeTextFile(join(folder, `losses.${key}`), `${losses.join("\n")}\n`);
  }
  for (const [key, error] of Object.entries(settings.faults ?? {})) {
    await failRuns(folder, key, error);
  }
  for (const log of settings.logsRuns ? ["started.log", "finished.log"] : []) {
    await Deno.writeTextFile(join(folder, log), "");
  }
  return ["--runner", "sleap-nn", "--sleap-nn", program];
}

/** Returns the command that prints the file at `path`. */
export function copyOf(path: string): Content {
  return `cat ${quoted(path)}`;
}

/** Returns the file whose existence keeps runs from finishing, or pauses them after `epochs`. */
export function holdFile(folder: string, key: string, epochs?: number): string {
  return join(folder, epochs === undefined ? `held.${key}` : `held.${key}.${epochs}`);
}

/** Creates a {@linkcode holdFile}. A worker's self-test is never held. */
export function holdRuns(folder: string, key: string, epochs?: number): Promise<Release> {
  return writeUntilReleased(holdFile(folder, key, epochs), "");
}

/** Makes runs print `error` and exit with 3. */
export function failRuns(folder: string, key: string, error: string): Promise<Release> {
  return writeUntilReleased(join(folder, `fault.${key}`), `${error}\n`);
}

/** Keeps runs from finishing once that many different ones have. It needs `logsRuns`. */
export async function limitFinishedRuns(folder: string, count: number): Promise<void> {
  await Deno.writeTextFile(join(folder, "quota.new"), `${count}\n`);
  await Deno.rename(join(folder, "quota.new"), join(folder, "quota"));
}

/** Returns the run name or video of each run, in order. Only Linux has the times. */
export function loggedRuns(
  folder: string,
  state: "started" | "finished",
): { readonly name: string; readonly atMs: number }[] {
  const log = Deno.readTextFileSync(join(folder, `${state}.log`));
  return [...log.matchAll(/^(.*) (\S+)\n/gm)]
    .map(([, name = "", nanoseconds]) => ({ name, atMs: Number(nanoseconds) / 1e6 }));
}

async function writeUntilReleased(path: string, text: string): Promise<Release> {
  await Deno.writeTextFile(path, text);
  return () => Deno.remove(path);
}

function writerFunction(name: string, files: Readonly<Record<string, Content>> = {}): string {
  const lines = Object.entries(files).flatMap(([path, content]) => [
    ...path.includes("/") ? [`mkdir -p "$output"/${quoted(dirname(path))}`] : [],
    `{ ${content}; } >"$output"/${quoted(path)} || exit 1`,
  ]);
  return [`${name}() {`, ":", ...lines, "}"].join("\n");
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
