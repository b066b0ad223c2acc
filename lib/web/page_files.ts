/** Loads the page's files from the bundle, or builds them when run from source. */

import { createRequire } from "node:module";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Metafile, Plugin } from "esbuild";
import { BUNDLED, IS_BUNDLE } from "../base/bundled.ts";

/** Contents by file name. */
export type PageFiles = ReadonlyMap<string, Uint8Array<ArrayBuffer>>;

/** The npm packages that the page is made of. */
const PAGE_PACKAGES: readonly string[] = [
  "preact",
  "punycode",
  "string-width",
  "uplot",
  "@fontsource-variable/inter",
];

const ENTRIES = ["main.tsx", "asset/style.css", "asset/index.html", "asset/icon.svg"];

/** Finds packages as Deno does: there is no `node_modules`. */
const BY_IMPORT_MAP: Plugin = {
  name: "import map",
  setup({ onResolve }) {
    const filter = new RegExp(`^(${PAGE_PACKAGES.join("|")})`);
    onResolve({ filter }, ({ path }) => ({ path: fileURLToPath(import.meta.resolve(path)) }));
    // The import map does not list the dependencies of those packages.
    onResolve(
      { filter: /^[@a-z]/ },
      ({ path, importer, kind }) =>
        kind === "import-statement" ? { path: createRequire(importer).resolve(path) } : undefined,
    );
  },
};

/**
 * Every file that the page loads.
 *
 * @throws {Error} If the sources cannot be bundled.
 */
export async function loadPageFiles(): Promise<PageFiles> {
  if (!IS_BUNDLE) return (await bundlePage()).files;
  const folder = fileURLToPath(new URL(BUNDLED.page, import.meta.url));
  const entries = [...Deno.readDirSync(folder)];
  return new Map(entries.map(({ name }) => [name, Deno.readFileSync(join(folder, name))]));
}

/** Builds the page from its sources. The paths in `metafile` are relative to `folder`. */
export async function bundlePage(): Promise<
  { files: PageFiles; metafile: Metafile; folder: string }
> {
  const folder = fileURLToPath(new URL("./page", import.meta.url));
  const { build, stop } = await import("esbuild");
  try {
    const { outputFiles, metafile } = await build({
      absWorkingDir: folder,
      entryPoints: ENTRIES,
      entryNames: "[name]",
      outdir: "out",
      write: false,
      metafile: true,
      bundle: true,
      minify: true,
      format: "esm",
      jsx: "automatic",
      jsxImportSource: "preact",
      loader: { ".html": "copy", ".svg": "copy", ".woff2": "file" },
      plugins: [BY_IMPORT_MAP],
      logLevel: "silent",
    });
    const files = new Map(
      outputFiles.map((file) => [basename(file.path), new Uint8Array(file.contents)]),
    );
    return { files, metafile, folder };
  } finally {
    await stop();
  }
}
