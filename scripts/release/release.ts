/**
 * Assembles a release: an archive with each target's binary, the install scripts, a bill of
 * materials and checksums.
 */

import { join } from "node:path";
import { SOFTWARE_VERSION } from "../../lib/protocol/name/version.ts";
import type { Target } from "../compile/target.ts";
import type { BundledPackage } from "../notices/component.ts";
import { denoRuntime } from "../notices/embedded.ts";
import { NOTICES } from "../notices/notices.ts";
import { type AddonFiles, checkAddon } from "./addons_inside.ts";
import { billOf } from "./bill.ts";
import { checksumsOf } from "./checksums.ts";
import { archiveName, BILL, binaryName, CHECKSUMS, INSTALLERS } from "./download.ts";

/** The default of `--from` in both install scripts. */
const DEFAULT_SOURCE = /''(?= # Set by the release workflow)/;

/** The inputs of a release. */
export interface ReleaseOptions {
  /** The folder of `deno.json`. */
  readonly root: string;
  /** The URL of the repository that publishes the release. Its install scripts download from there. */
  readonly repository?: string | undefined;
  /** Writes a target's binary to `output` and its notices beside it, and returns its packages. */
  readonly compile: (target: Target, output: string) => Promise<BundledPackage[]>;
  /** The targets to build, each with the only addon that its binary may contain. */
  readonly addons: AddonFiles;
  /** Called with the name of each finished file. */
  readonly report: (name: string) => void;
}

/** Puts `names`, which are files in `folder`, into the archive `output`. */
async function pack(folder: string, names: readonly string[], output: string): Promise<void> {
  const { success, stderr } = await new Deno.Command("tar", {
    args: ["-czf", output, "-C", folder, ...names],
    stdin: "null",
  }).output();
  if (success) return;
  throw new Error(`Expected tar to write ${output}, got: ${new TextDecoder().decode(stderr)}`);
}

/** Writes the archive for `target` to `folder`, and returns the packages in its binary. */
async function makeArchive(
  folder: string,
  target: Target,
  { root, compile, addons }: ReleaseOptions,
): Promise<BundledPackage[]> {
  const work = await Deno.makeTempDir({ prefix: "sleap-rtc-release-" });
  try {
    const binary = binaryName(target);
    const packages = await compile(target, join(work, binary));
    await checkAddon(join(work, binary), target, addons);
    await Deno.copyFile(join(root, "LICENSE"), join(work, "LICENSE"));
    await Deno.rename(join(work, `${binary}.${NOTICES}`), join(work, NOTICES));
    await pack(work, [binary, "LICENSE", NOTICES], join(folder, archiveName(target)));
    return packages;
  } finally {
    await Deno.remove(work, { recursive: true });
  }
}

/**
 * Fills `folder` with the release.
 *
 * @throws {Error} If a binary cannot be built, or does not contain exactly its own addon.
 */
export async function makeRelease(folder: string, options: ReleaseOptions): Promise<void> {
  const { root, report, repository } = options;
  if (repository !== undefined && !/^https?:\/\/[\w.:/-]+\w$/.test(repository)) {
    throw new Error(`Invalid --repository ${repository}. Use the form https://HOST/OWNER/NAME.`);
  }
  const releases = repository === undefined ? "" : `${repository}/releases`;
  await Deno.mkdir(folder, { recursive: true });
  const names: string[] = [];
  const add = (name: string): void => {
    names.push(name);
    report(name);
  };
  const packages: BundledPackage[] = [];
  for (const target of options.addons.keys()) {
    packages.push(...await makeArchive(folder, target, options));
    add(archiveName(target));
  }
  for (const name of INSTALLERS) {
    const script = await Deno.readTextFile(join(root, name));
    await Deno.writeTextFile(join(folder, name), script.replace(DEFAULT_SOURCE, `'${releases}'`));
    add(name);
  }
  const product = {
    version: SOFTWARE_VERSION,
    runtime: denoRuntime(Deno.version),
    repository,
    madeAt: new Date(),
  };
  await Deno.writeTextFile(
    join(folder, BILL),
    `${JSON.stringify(billOf(product, packages), null, 2)}\n`,
  );
  add(BILL);
  await Deno.writeTextFile(join(folder, CHECKSUMS), await checksumsOf(folder, names));
  report(CHECKSUMS);
}
