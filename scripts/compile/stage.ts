/**
 * Stages the contents of the binary and the packages in a folder: the bundled program and its
 * assets. Bundling keeps only the reachable code of npm packages, which is a third of their size
 * and a tenth of the files that the runtime would scan at each start.
 */

import { isBuiltin } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build, type Plugin, stop } from "esbuild";
import { BUNDLED } from "../../lib/base/bundled.ts";
import { isWithin } from "../../lib/os/platform/paths.ts";
import { sourceCommit } from "../../lib/os/source_commit.ts";
import { loadPageFiles } from "../../lib/web/page_files.ts";
import { addonOf } from "./addon.ts";
import { denoOutput } from "./deno_command.ts";
import { separateHdf5Module } from "./hdf5_module.ts";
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
 */
const NODE_NAMES: Plugin = {
  name: "node names",
  setup({ onResolve }) {
    onResolve({ filter: /^[a-z]/ }, ({ path }) => {
      const isShort = isBuiltin(path) && !path.startsWith("node:");
      return isShort ? { path: `node:${path}`, external: true } : undefined;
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

/**
 * Resolves the sources' imports from `packages`, ignoring any `node_modules` in a parent folder.
 */
function lockedPackages(packages: string): Plugin {
  return {
    name: "locked packages",
    setup({ onResolve, resolve }) {
      onResolve({ filter: /^[@a-z]/ }, ({ path, kind, resolveDir }) => {
        const isSource = kind !== "entry-point" && !isWithin(packages, resolveDir);
        return isSource ? resolve(path, { kind, resolveDir: packages }) : undefined;
      });
    },
  };
}

/** The names of the files that the program reads from its own folder. */
export const ASSETS: readonly string[] = Object.values(BUNDLED);

/**
 * Fills `folder` with the program for `targets`. Its entry point is `main.js`.
 *
 * @param root The folder of `main.ts`.
 * @param hasSourceMaps Whether to add a `.js.map` to each script. The scripts stay the same.
 */
export async function stage(
  targets: readonly Target[],
  folder: string,
  root: string,
  { hasSourceMaps = false } = {},
): Promise<void> {
  await bundle(folder, root, hasSourceMaps);
  const automerge = fileURLToPath(import.meta.resolve("@automerge/automerge/automerge.wasm"));
  await Deno.copyFile(automerge, join(folder, BUNDLED.automerge));
  const mediaInfo = fileURLToPath(import.meta.resolve("mediainfo.js/MediaInfoModule.wasm"));
  await Deno.copyFile(mediaInfo, join(folder, BUNDLED.mediaInfo));
  await Deno.mkdir(join(folder, BUNDLED.webrtc));
  for (const target of targets) {
    const addon = join(folder, BUNDLED.webrtc, `${target.target}.node`);
    await Deno.copyFile(await addonOf(target, root), addon);
  }
  await Deno.mkdir(join(folder, BUNDLED.page));
  for (const [name, bytes] of await loadPageFiles()) {
    await Deno.writeFile(join(folder, BUNDLED.page, name), bytes);
  }
  // The bundle needs no Deno configuration, and must not pick one up from a parent folder.
  await Deno.writeTextFile(join(folder, "deno.json"), "{}\n");
}

/**
 * Uses esbuild directly: `deno bundle` (2.7) drops the default export of some packages, including
 * werift's.
 */
async function bundle(folder: string, root: string, hasSourceMaps: boolean): Promise<void> {
  // esbuild needs a `node_modules` folder, which this repository does not have.
  const packages = await Deno.realPath(await Deno.makeTempDir({ prefix: "sleap-rtc-packages-" }));
  try {
    for (const name of ["deno.json", "deno.lock", "package.json", "lib/web/page/deno.json"]) {
      await Deno.mkdir(dirname(join(packages, name)), { recursive: true });
      await Deno.copyFile(join(root, name), join(packages, name));
    }
    await denoOutput(["install", "--node-modules-dir=auto"], packages);
    await build({
      absWorkingDir: root,
      entryPoints: {
        main: "main.ts",
        supervisor_program: "lib/worker/trainer/supervisor_program.ts",
        digest_thread: "lib/files/transfer/digest_thread.ts",
        label_thread: "lib/sleap/labels/label_thread.ts",
      },
      outdir: folder,
      bundle: true,
      splitting: true,
      format: "esm",
      platform: "node",
      target: "esnext",
      external: EXTERNAL,
      plugins: [NODE_NAMES, ENGLISH_ONLY, lockedPackages(packages), separateHdf5Module(folder)],
      define: { BUNDLED_COMMIT: JSON.stringify(await sourceCommit()) },
      banner: { js: REQUIRE },
      sourcemap: hasSourceMaps && "external",
      sourcesContent: false,
      logLevel: "error",
    });
  } finally {
    await stop();
    await Deno.remove(packages, { recursive: true });
  }
}
