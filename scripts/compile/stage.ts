/**
 * Stages the contents of the binary and the packages in a folder: the bundled program and its
 * assets. Bundling keeps only the reachable code of npm packages, which is a third of their size
 * and a tenth of the files that the runtime would scan at each start.
 */

import { cpSync } from "node:fs";
import { isBuiltin } from "node:module";
import { basename, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { build, type Metafile, type Plugin, stop } from "esbuild";
import { BUNDLED } from "../../lib/base/bundled.ts";
import { isWithin } from "../../lib/os/platform/paths.ts";
import { sourceCommit } from "../../lib/os/source_commit.ts";
import { bundlePage } from "../../lib/web/page_files.ts";
import type { BundledPackage, Component } from "../notices/component.ts";
import { formatNotices, NOTICES } from "../notices/notices.ts";
import { bundledPackages, type Input } from "../notices/packages.ts";
import { addonOf } from "./addon.ts";
import { denoOutput } from "./deno_command.ts";
import { HDF5_SCRIPT, separateHdf5Module } from "./hdf5_module.ts";
import type { Target } from "./target.ts";

/**
 * Packages that are not bundled: the native addon, a canvas, and one that only the sources need.
 */
const EXTERNAL = ["node-datachannel", "skia-canvas", "esbuild"];

/**
 * CommonJS packages need `require`, which ES modules lack. This one resolves only Node's built-ins.
 * A compiled program appears to be in the shared temporary folder, so Deno would look for anything
 * else in `node_modules` there, and run code that other users have planted.
 */
const REQUIRE = [
  `import { createRequire as makeRequire, isBuiltin as isOfNode } from "node:module";`,
  `const requireOfNode = makeRequire(import.meta.url);`,
  `const require = (name) => {`,
  `  if (isOfNode(name)) return requireOfNode(name);`,
  `  throw Object.assign(new Error("Not in this program: " + name), { code: "MODULE_NOT_FOUND" });`,
  `};`,
].join("");

/**
 * Adds the `node:` prefix to built-ins. For a bare `fs`, Deno would search that `node_modules` too.
 * In our own sources, such a name means a package, which the built-in must not replace.
 */
const NODE_NAMES: Plugin = {
  name: "node names",
  setup({ onResolve }) {
    onResolve({ filter: /^[a-z]/ }, ({ path, importer }) => {
      if (!isBuiltin(path) || path.startsWith("node:")) return undefined;
      return /\.tsx?$/.test(importer)
        ? { errors: [{ text: `Import "node:${path}", or a file within the package ${path}.` }] }
        : { path: `node:${path}`, external: true };
    });
  },
};

/** Leaves out zod's translations, which are half its size. Every command would load them. */
const ENGLISH_ONLY: Plugin = {
  name: "English only",
  setup({ onLoad }) {
    onLoad({ filter: /zod[/\\]v4[/\\]locales[/\\]index\.js$/ }, () => ({
      contents: `export { default as en } from "./en.js";`,
    }));
  },
};

/** The parts of the repository that the scripts are built from. */
const SOURCES = ["deno.json", "deno.lock", "package.json", "main.ts", "lib", "signaling"];

/** The names of the files that the program reads from its own folder. */
export const ASSETS: readonly string[] = Object.values(BUNDLED);

interface StageOptions {
  /** Adds a `.js.map` to each script, with paths relative to the repository. */
  readonly hasSourceMaps?: boolean;
  /** Software that the caller will add, and that the notices must cover too. */
  readonly added?: readonly Component[];
}

/**
 * Fills `folder` with the program for `targets` and its notices, and returns the packages that it
 * contains. Its entry point is `main.js`.
 *
 * @param root The folder of `main.ts`.
 * @throws {Error} If a package is unavailable, or its licence is unknown.
 */
export async function stage(
  targets: readonly Target[],
  folder: string,
  root: string,
  { hasSourceMaps = false, added = [] }: StageOptions = {},
): Promise<BundledPackage[]> {
  // esbuild needs a `node_modules` folder, and writes each input's relative path into its output.
  // With a copy of the sources beside that folder, the paths are the same in every build.
  const copy = await Deno.realPath(await Deno.makeTempDir({ prefix: "sleap-rtc-sources-" }));
  try {
    const filter = (path: string) => path !== join(root, "lib", "python");
    for (const name of SOURCES) {
      cpSync(join(root, name), join(copy, name), { recursive: true, filter });
    }
    await denoOutput(["install", "--node-modules-dir=auto"], copy);
    const inputs = [
      ...await stageScripts(folder, copy, hasSourceMaps),
      ...await stageBinaries(folder, root, targets),
      ...await stagePage(folder, root),
    ];
    const packages = bundledPackages(inputs, join(root, "deno.lock"));
    const license = await Deno.readTextFile(join(root, "LICENSE"));
    const notices = formatNotices(license, [...packages, ...added]);
    await Deno.writeTextFile(join(folder, NOTICES), notices);
    // The bundle needs no Deno configuration, and must not pick one up from a parent folder.
    await Deno.writeTextFile(join(folder, "deno.json"), "{}\n");
    return packages;
  } finally {
    await Deno.remove(copy, { recursive: true });
  }
}

/** Returns the files that have bytes in esbuild's output, except for the sources in `root`. */
function thirdPartyFiles({ outputs }: Metafile, workingFolder: string, root: string): string[] {
  // esbuild resolves links.
  const base = Deno.realPathSync(workingFolder);
  const sources = SOURCES.map((name) => Deno.realPathSync(join(root, name)));
  return Object.values(outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .flatMap(([path, { bytesInOutput }]) => bytesInOutput > 0 ? resolve(base, path) : [])
    // The name of a JSON or text input ends with its import attributes.
    .map((path) => path.replace(/ with \{.*\}$/, ""))
    .filter((path) => !sources.some((source) => isWithin(source, path)));
}

async function stageBinaries(
  folder: string,
  root: string,
  targets: readonly Target[],
): Promise<Input[]> {
  const module = (specifier: string, name: string) => ({
    path: fileURLToPath(import.meta.resolve(specifier)),
    binary: join(folder, name),
  });
  const inputs = [
    module("@automerge/automerge/automerge.wasm", BUNDLED.automerge),
    module("mediainfo.js/MediaInfoModule.wasm", BUNDLED.mediaInfo),
  ];
  await Deno.mkdir(join(folder, BUNDLED.webrtc));
  for (const target of targets) {
    const binary = join(folder, BUNDLED.webrtc, `${target.target}.node`);
    inputs.push({ path: await addonOf(target, root), binary });
  }
  for (const { path, binary } of inputs) await Deno.copyFile(path, binary);
  return inputs;
}

async function stagePage(folder: string, root: string): Promise<Input[]> {
  const page = await bundlePage();
  await Deno.mkdir(join(folder, BUNDLED.page));
  for (const [name, bytes] of page.files) {
    await Deno.writeFile(join(folder, BUNDLED.page, name), bytes);
  }
  return thirdPartyFiles(page.metafile, page.folder, root).map((path) => ({ path }));
}

/**
 * Uses esbuild directly: `deno bundle` (2.7) drops the default export of some packages, including
 * werift's.
 */
async function stageScripts(
  folder: string,
  root: string,
  hasSourceMaps: boolean,
): Promise<Input[]> {
  try {
    const { outputFiles, metafile } = await build({
      absWorkingDir: root,
      entryPoints: {
        main: "main.ts",
        supervisor_program: "lib/worker/trainer/supervisor_program.ts",
        digest_thread: "lib/files/transfer/digest_thread.ts",
        label_thread: "lib/sleap/labels/label_thread.ts",
        sqlite_thread: "signaling/store/sqlite_thread.ts",
      },
      outdir: ".",
      write: false,
      metafile: true,
      bundle: true,
      splitting: true,
      format: "esm",
      platform: "node",
      target: "esnext",
      external: EXTERNAL,
      plugins: [NODE_NAMES, ENGLISH_ONLY, separateHdf5Module(folder)],
      define: { BUNDLED_COMMIT: JSON.stringify(await sourceCommit()) },
      banner: { js: REQUIRE },
      sourcemap: hasSourceMaps && "external",
      sourcesContent: false,
      logLevel: "error",
    });
    for (const { path, contents } of outputFiles) {
      await Deno.writeFile(join(folder, basename(path)), contents);
    }
    return thirdPartyFiles(metafile, root, root).map((path) =>
      HDF5_SCRIPT.test(path) ? { path, binary: join(folder, BUNDLED.hdf5) } : { path }
    );
  } finally {
    await stop();
  }
}
