/** Finds or downloads uv, and runs it with the machine's index and proxy settings. */

import { join } from "node:path";
import { hideSecrets } from "../../base/text.ts";
import { HOUR_MS, MINUTE_MS } from "../../base/time.ts";
import { onAbort, onTimeout } from "../../os/deadline.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { executablesOnPath } from "../../os/executable.ts";
import { variableKey, type Variables, withVariables } from "../../os/platform/environment.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { TORCH_BUILDS, type WheelSystem } from "../core/torch_build.ts";
import { PlannedProcess } from "../trainer/planned_process.ts";
import { TrainerOutput } from "../trainer/trainer_output.ts";
import { readPackageIndex, systemCertificates } from "./package_index.ts";
import { downloadUv, UV_WHEELS } from "./uv_download.ts";

/** uv detects stalled downloads itself. This allows for 4 GB at 2 Mbit/s. */
const RUN_MS = 6 * HOUR_MS;
/** Lines of output that are kept. `uv pip install --help` has about 300. */
const LINES_MAX = 1_000;
const ERROR_LENGTH_MAX = 600;
const PROGRESS = /^(Using CPython|Download(ing|ed)|Prepared|Installed) /;
/** Variables that would override the chosen build or Python. */
const OVERRIDING = ["UV_TORCH_BACKEND", "UV_PYTHON", "UV_SYSTEM_PYTHON"];

export interface UvOptions {
  /** Holds a downloaded uv, with its cache and Pythons. */
  readonly ownFolder: string;
  /** The working directory. It must not be a project, whose settings uv would read. */
  readonly folder: string;
  readonly system: WheelSystem;
  /** The user's environment. */
  readonly variables: Variables;
  /** Receives lines of progress. */
  readonly report: (line: string) => void;
  readonly signal: AbortSignal;
}

export interface UvRun {
  readonly isOk: boolean;
  readonly output: string;
  /** Its error message, on one line. */
  readonly lastError: string;
}

export class Uv {
  readonly #path: string;
  readonly #options: UvOptions;

  private constructor(path: string, options: UvOptions) {
    this.#path = path;
    this.#options = options;
  }

  /**
   * Uses the machine's uv if it is recent enough, and otherwise downloads one.
   *
   * @throws {UsageError} If the download fails.
   */
  static async open(options: UvOptions): Promise<Uv> {
    const { ownFolder, system, report, signal } = options;
    const given = new Map(
      Object.entries(options.variables).map(([name, value]) => [variableKey(name), value]),
    );
    for (const name of OVERRIDING) given.delete(name);
    const env = (name: string) => given.get(variableKey(name));
    const index = await readPackageIndex(env);
    const variables = withVariables(Object.fromEntries(given), {
      ...index.variables,
      ...systemCertificates((name) => index.variables[name] ?? env(name)),
      NO_COLOR: "1",
    });
    const home = env("HOME") || env("USERPROFILE");
    const userPrograms = home ? [join(home, ".local", "bin")] : [];
    for await (const path of executablesOnPath("uv", env, userPrograms)) {
      const uv = new Uv(path, { ...options, variables });
      if (await uv.#isRecent()) return uv;
    }
    // Nobody else could clean the cache of this uv, so it stays beside it.
    const places = {
      UV_CACHE_DIR: env("UV_CACHE_DIR") || join(ownFolder, "cache"),
      UV_PYTHON_INSTALL_DIR: env("UV_PYTHON_INSTALL_DIR") || join(ownFolder, "python"),
    };
    const path = join(ownFolder, `uv${PLATFORM.executableSuffix}`);
    const uv = new Uv(path, { ...options, variables: withVariables(variables, places) });
    if (isVisibleSync(path) && await uv.#isRecent()) return uv;
    report("Downloading uv");
    await downloadUv(path, { system, sha256: UV_WHEELS[system], index, signal });
    return uv;
  }

  /**
   * Runs uv to its end, and reports its progress.
   *
   * @throws The reason of the options' signal, once uv has been killed.
   */
  async run(args: readonly string[], limitMs = RUN_MS): Promise<UvRun> {
    const { folder, variables: environment, report, signal } = this.#options;
    signal.throwIfAborted();
    const process = new PlannedProcess({
      executable: this.#path,
      args: [...args],
      environment,
      folder,
      started_at_ms: 0,
    });
    const lines: string[] = [];
    const reading = Promise.all(
      [process.stdout, process.stderr].map((stream) =>
        new TrainerOutput(stream, ({ text }) => {
          const line = hideSecrets(text.trim());
          if (PROGRESS.test(line)) report(`  ${line}`);
          else if (lines.push(line) > LINES_MAX) lines.shift();
        }).read()
      ),
    );
    const kill = () => process.kill();
    using _timer = onTimeout(limitMs, () => {
      lines.push("error: uv timed out");
      kill();
    });
    using _abort = onAbort(signal, kill);
    const { code } = await process.status;
    kill();
    await reading;
    signal.throwIfAborted();
    return { isOk: code === 0, output: lines.join("\n"), lastError: lastErrorOf(lines, code) };
  }

  /** An older uv rejects the newest build as a value of `--torch-backend`. */
  async #isRecent(): Promise<boolean> {
    const { isOk, output } = await this.run(["pip", "install", "--help"], MINUTE_MS);
    return isOk && output.includes(TORCH_BUILDS[0]);
  }
}

/** Joins uv's error and its causes, without the warnings before them. */
function lastErrorOf(lines: readonly string[], code: number): string {
  const start = lines.findIndex((line) => /^(error:|×)/.test(line));
  const text = lines.slice(start).join(" ").replaceAll(/^error:|[×│├╰─▶]/g, "")
    .replaceAll(/\s+/g, " ").trim().replace(/\.$/, "");
  return text.slice(0, ERROR_LENGTH_MAX) || `uv exited with code ${code}`;
}
