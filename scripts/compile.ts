/**
 * Builds the single binary with `deno task compile [--target TRIPLE] [--output FILE]`, or a whole
 * release with `deno task compile --all [--target TRIPLE] [--output FOLDER] [--repository URL]`.
 *
 * `DENORT_BIN` names a runtime to use instead of the one that `deno compile` downloads.
 * `--runtimes` names a folder with one runtime per target, each named by its triple.
 */

import { join, resolve } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";
import { SOFTWARE_VERSION } from "../lib/protocol/name/version.ts";
import { addonOf } from "./compile/addon.ts";
import { denoOutput } from "./compile/deno_command.ts";
import { explainFailure } from "./compile/failure.ts";
import { ASSETS, stage } from "./compile/stage.ts";
import { type Target, targetOf, TARGETS } from "./compile/target.ts";
import { V8_FLAGS } from "../lib/base/v8_flags.ts";
import type { BundledPackage } from "./notices/component.ts";
import { denoRuntime } from "./notices/embedded.ts";
import { NOTICES } from "./notices/notices.ts";
import { makeRelease } from "./release/release.ts";

const ROOT = join(import.meta.dirname ?? ".", "..");

/** Returns the default path of the binary for `target`, relative to the repository. */
export function outputOf({ target }: Target): string {
  const extension = target.includes("windows") ? ".exe" : "";
  return join("dist", `sleap-rtc-${SOFTWARE_VERSION}-${target}${extension}`);
}

/**
 * Compiles the program for `target` into the file `output`, writes its notices beside it, and
 * returns the packages that it contains.
 *
 * @param env Extra environment variables for `deno compile`.
 * @throws {Error} If a package or the runtime is unavailable.
 */
export async function compile(
  target: Target,
  output: string,
  env: Readonly<Record<string, string>> = {},
): Promise<BundledPackage[]> {
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-compile-" });
  try {
    const packages = await stage([target], folder, ROOT, { added: [denoRuntime(Deno.version)] });
    await denoOutput(
      [
        "compile",
        // Reading /proc requires all permissions. Each command drops those it does not need at
        // startup.
        "--allow-all",
        "--no-prompt",
        "--no-check",
        // The cache would be in the shared temporary folder, under a name that another user could
        // claim first.
        "--no-code-cache",
        "--no-lock",
        `--v8-flags=${V8_FLAGS}`,
        ...ASSETS.map((name) => `--include=${name}`),
        `--target=${target.target}`,
        `--output=${output}`,
        "main.js",
      ],
      folder,
      env,
    );
    await Deno.copyFile(join(folder, NOTICES), `${output}.${NOTICES}`);
    return packages;
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    args: Deno.args,
    options: {
      target: { type: "string" },
      output: { type: "string" },
      all: { type: "boolean", default: false },
      repository: { type: "string" },
      runtimes: { type: "string" },
    },
  });
  const { runtimes } = values;
  const compileHere = (target: Target, output: string): Promise<BundledPackage[]> =>
    compile(
      target,
      output,
      runtimes === undefined ? {} : { DENORT_BIN: resolve(runtimes, target.target) },
    );
  const report = (path: string): void => {
    const { size } = Deno.statSync(path);
    process.stdout.write(`${path}: ${(size / 1e6).toFixed(size < 1e6 ? 3 : 0)} MB\n`);
  };
  if (values.all) {
    const folder = resolve(values.output ?? join(ROOT, "dist", "release"));
    const addons = new Map<Target, string>();
    const targets = values.target === undefined ? TARGETS : [targetOf(values.target)];
    for (const target of targets) addons.set(target, await addonOf(target, ROOT));
    await makeRelease(folder, {
      root: ROOT,
      repository: values.repository,
      compile: compileHere,
      addons,
      report: (name) => report(join(folder, name)),
    });
  } else {
    const target = targetOf(values.target ?? Deno.build.target);
    const output = resolve(values.output ?? join(ROOT, outputOf(target)));
    await compileHere(target, output);
    report(output);
  }
}

if (import.meta.main) {
  await main().catch((error: unknown) => {
    process.stderr.write(explainFailure(error));
    process.exitCode = 1;
  });
}
