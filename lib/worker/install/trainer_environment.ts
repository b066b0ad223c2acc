/** Creates a Python environment with sleap-nn and the planned PyTorch build. */

import { join } from "node:path";
import { diskState, shortageIn } from "../../base/disk_shortage.ts";
import { Failure } from "../../base/failure.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { formatBytes } from "../../text/amount.ts";
import { UsageError } from "../../base/usage_error.ts";
import { freeBytes } from "../../os/disk_space.ts";
import { namesIn } from "../../os/folder_content.ts";
import { installedBuild, type TorchSource } from "../core/torch_build.ts";
import { environmentProgram } from "../trainer/managed_trainers.ts";
import {
  type PackageResolution,
  prepareResolution,
  resolveArguments,
  TESTED_PYTHON,
  untestedVersions,
} from "./tested_environment.ts";
import type { TrainerPlan } from "./trainer_plan.ts";
import type { Uv, UvRun } from "./uv_program.ts";

/** The Pythons that sleap-nn supports. */
const OTHER_PYTHONS = ">=3.11,<3.14";
const MAKE_ROOM = "Free some space and run the command again, or move the data folder with " +
  "SLEAP_RTC_HOME and uv's cache with UV_CACHE_DIR.";
const CHECK_NETWORK = "Check the network and HTTPS_PROXY, or name a mirror with UV_DEFAULT_INDEX.";
const UNTRUSTED = /invalid peer certificate|certificate verify failed/i;
const ADD_CERTIFICATE = "Add your site's certificate to the system's store, or name a bundle " +
  "that has it with SSL_CERT_FILE.";

export interface EnvironmentOptions {
  readonly uv: Uv;
  readonly plan: TrainerPlan;
  readonly report: (line: string) => void;
}

/**
 * Fills `folder`, and returns the build that it now has. On failure, the caller removes the folder.
 *
 * @throws {UsageError} If Python or a package is unavailable, or the index has another build.
 * @throws {Failure} If the disk is full.
 */
export async function createTrainerEnvironment(
  folder: string,
  options: EnvironmentOptions,
): Promise<string> {
  const { uv, plan, report } = options;
  await createPython(folder, options);
  const { source, resolution } = await chooseSource(folder, options);
  await requireTrainerSpace(folder, source);
  const untested = await untestedVersions(resolution);
  if (untested.length > 0) {
    report(`These packages cannot have their tested versions here: ${untested.join(", ")}`);
  }
  const target = targetArguments(folder, plan, source);
  const run = await uv.run(["pip", "install", ...target, "--requirements", resolution.output]);
  if (!isDone(run)) {
    const advice = UNTRUSTED.test(run.lastError) ? ADD_CERTIFICATE : CHECK_NETWORK;
    throw new UsageError(`Cannot install sleap-nn: ${run.lastError}. ${advice}`);
  }
  const build = installedBuild(plan.system, await torchVersionFile(folder));
  if (build === plan.build || plan.build === "cpu") return build;
  throw new UsageError(
    `The package index supplied PyTorch's ${build} build instead of ${plan.build}. ` +
      "Check the indexes and `torch-backend` in the settings of uv and pip.",
  );
}

/** @throws {Failure} If the disk of `folder` is too small for an installation from `source`. */
async function requireTrainerSpace(folder: string, { bytes }: TorchSource): Promise<void> {
  const free = await freeBytes(folder);
  if (free >= bytes) return;
  throw new Failure(
    "no_place",
    `sleap-nn needs about ${formatBytes(bytes)} in ${folder}, but only ${
      formatBytes(free)
    } is free. ${MAKE_ROOM}`,
  );
}

/** uv downloads Pythons from GitHub, which a site that mirrors only packages may block. */
async function createPython(folder: string, { uv, report }: EnvironmentOptions): Promise<void> {
  const venv = ["venv", "--no-project", "--allow-existing", folder, "--python"];
  const preferred = await uv.run([...venv, TESTED_PYTHON]);
  if (isDone(preferred)) return;
  report(
    `Python ${TESTED_PYTHON} is not installed and cannot be downloaded. Looking for 3.11 or 3.12.`,
  );
  if (isDone(await uv.run([...venv, OTHER_PYTHONS, "--no-python-downloads"]))) return;
  throw new UsageError(
    `Cannot get Python ${TESTED_PYTHON}: ${preferred.lastError}. Put Python 3.11, 3.12 or 3.13 on PATH, ` +
      "or name a mirror with UV_PYTHON_INSTALL_MIRROR.",
  );
}

/** Returns the first source that has all packages, with their versions. It downloads nothing large. */
async function chooseSource(
  folder: string,
  { uv, plan, report }: EnvironmentOptions,
): Promise<{ readonly source: TorchSource; readonly resolution: PackageResolution }> {
  const lastErrors: string[] = [];
  for (const source of plan.sources) {
    const requirements = [`sleap-nn[torch]==${plan.version}`, source.requirement];
    const resolution = await prepareResolution(folder, requirements);
    const run = await uv.run(resolveArguments(resolution, targetArguments(folder, plan, source)));
    if (!isDone(run)) {
      lastErrors.push(run.lastError);
      continue;
    }
    if (lastErrors.length > 0) {
      report(`Cannot use PyTorch's own index: ${lastErrors[0]}`);
      report(
        plan.build === "cpu"
          ? "Using this machine's index instead. Its build also runs on the CPU, but may need " +
            `${formatBytes(source.bytes)}.`
          : `Using this machine's index instead, which also has the ${plan.build} build.`,
      );
    }
    return { source, resolution };
  }
  const mirror = plan.sources.length > 1
    ? ` Allow this machine to reach download.pytorch.org, or run \`sleap-rtc trainer install\` with ` +
      `UV_INDEX set to a mirror of https://download.pytorch.org/whl/${plan.build}.`
    : "";
  const advice = UNTRUSTED.test(lastErrors.join())
    ? ADD_CERTIFICATE
    : `Check the version. ${CHECK_NETWORK}${mirror}`;
  throw new UsageError(
    `Cannot find sleap-nn ${plan.version} with PyTorch's ${plan.build} build: ${
      [...new Set(lastErrors)].join("; ")
    }. ${advice}`,
  );
}

function targetArguments(folder: string, plan: TrainerPlan, source: TorchSource): string[] {
  return [
    ...["--python", environmentProgram(folder, "python")],
    ...source.index === "pytorch" ? ["--torch-backend", plan.build] : [],
  ];
}

/** @throws {Failure} If uv failed because a disk is full, which no other attempt would cure. */
function isDone({ isOk, output, lastError }: UvRun): boolean {
  const shortage = shortageIn(output.replaceAll(/[\s│]+/g, " "));
  if (isOk || shortage === undefined) return isOk;
  throw new Failure("no_place", `The disk ${diskState(shortage)}: ${lastError}. ${MAKE_ROOM}`);
}

async function torchVersionFile(folder: string): Promise<string> {
  const libraries = ["Lib", ...(await namesIn(join(folder, "lib"))).map((name) => `lib/${name}`)];
  const path = libraries.map((name) => join(folder, name, "site-packages", "torch", "version.py"))
    .find((path) => isVisibleSync(path));
  if (path !== undefined) return await Deno.readTextFile(path);
  throw new UsageError("uv did not install PyTorch. Check uv's settings for excluded packages.");
}
