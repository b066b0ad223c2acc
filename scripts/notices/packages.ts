/** Finds the npm packages that a build's input files belong to, and reads their licences. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import { type BundledPackage, type Component, distinct, idOf } from "./component.ts";
import { embeddedParts } from "./embedded.ts";

/** A third-party file that went into the build. */
export interface Input {
  readonly path: string;
  /** The native addon or WebAssembly module that the build has made of it. */
  readonly binary?: string;
}

const lockSchema = z.object({
  npm: z.record(
    z.string(),
    z.object({ integrity: z.string(), dependencies: z.array(z.string()).default([]) }),
  ),
});

const manifestSchema = z.object({
  name: z.string().default(""),
  version: z.string().default(""),
  license: z.string().catch(""),
  repository: z.union([z.string(), z.object({ url: z.string() }).transform(({ url }) => url)])
    .optional(),
});

/** Facts that a package omits, from its repository and the headers of its files. */
const CORRECTIONS: Readonly<Record<string, Partial<Pick<Component, "license" | "copyright">>>> = {
  "@redis/client@6.4.0": { copyright: "2022-2023 Redis, inc." },
  "@talmolab/sleap-io.js@0.5.9": { license: "BSD-3-Clause" },
  "h5wasm@0.10.3": { license: "NIST-Software AND HDF5" },
  "jpeg-js@0.4.4": { license: "BSD-3-Clause AND Apache-2.0" },
  "werift@0.29.4": { license: "MIT AND BSD-3-Clause", copyright: "2020 shinyoshiaki" },
};

const LEGAL_FILE = /licen[cs]e|copying|notice/i;
/** A block comment, or consecutive line comments, at the start of a line. */
const COMMENT = /^[ \t]*\/\*[^]*?\*\/|(?:^[ \t]*\/\/.*\r?\n)+/gm;
const COPYRIGHT = /copyright:? +(\(c\)|©|\d{4})|\(c\) \d{4}/i;
const LOADS_WEBASSEMBLY = /\bWebAssembly\.(instantiate|compile|Module)/;

/** Returns the copyright comments in source files. They can name others than the licence file. */
function copyrightComments(scripts: readonly string[]): string {
  const comments = scripts.flatMap((script) => script.match(COMMENT) ?? [])
    .filter((comment) => COPYRIGHT.test(comment));
  return [...new Set(comments.map((comment) => comment.trim()))].sort().join("\n\n");
}

/** Converts npm's forms of a repository, such as `OWNER/NAME` and `git+ssh://…`, to a URL. */
function repositoryUrl(repository: string): string {
  return repository
    .replace(/^(github:|git@github\.com:)?(?=[\w.-]+\/[\w.-]+$)/, "https://github.com/")
    .replace(/^[\w+]+:\/\/(git@)?/, "https://")
    .replace(/\.git$/, "");
}

function readManifest(folder: string): z.infer<typeof manifestSchema> {
  const path = join(folder, "package.json");
  return manifestSchema.parse(existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : {});
}

/**
 * Returns the packages of `inputs`.
 *
 * @throws {Error} If a file is in no locked package, or a binary's contents are unknown.
 */
export function bundledPackages(inputs: readonly Input[], lockFile: string): BundledPackage[] {
  const lock = lockSchema.parse(JSON.parse(readFileSync(lockFile, "utf8")));
  // A key ends with its resolved peer dependencies.
  const locked = new Map(
    Object.entries(lock.npm).map(([key, entry]) => [key.replace(/(?<=.@[^_]+)_.*/, ""), entry]),
  );
  const found = new Map<string, { folder: string; own: Input[] }>();
  for (const input of inputs) {
    // A package's subfolders can have manifests too.
    let folder = dirname(input.path);
    for (; !locked.has(idOf(readManifest(folder))); folder = dirname(folder)) {
      if (folder !== dirname(folder)) continue;
      throw new Error(`${input.path} would be bundled, but is in no package of deno.lock.`);
    }
    const id = idOf(readManifest(folder));
    found.set(id, { folder, own: [...found.get(id)?.own ?? [], input] });
  }
  return distinct([...locked].flatMap(([id, entry]) => {
    const used = found.get(id);
    return used === undefined ? [] : { ...readPackage(used.folder, used.own), ...entry };
  }));
}

function readPackage(folder: string, inputs: readonly Input[]): Component & { version: string } {
  const { name, version, license, repository } = readManifest(folder);
  const id = idOf({ name, version });
  const files = new Map(
    readdirSync(folder).filter((file) => LEGAL_FILE.test(file)).sort()
      .map((file) => [file, readFileSync(join(folder, file), "utf8")]),
  );
  const scripts = inputs
    .filter(({ path, binary }) => binary === undefined && /\.([cm]?js|css)$/.test(path))
    .map(({ path }) => readFileSync(path, "utf8"));
  const binaries = inputs.flatMap(({ binary }) =>
    binary === undefined ? [] : readFileSync(binary, "latin1")
  );
  // If a package loads a module without a file, the module is inside a script.
  const compiled = binaries.length > 0
    ? binaries
    : scripts.filter((script) => LOADS_WEBASSEMBLY.test(script));
  const comments = copyrightComments(scripts);
  if (comments !== "") files.set("From its source files", comments);
  return {
    name,
    version,
    license: license === "MPL 2.0" ? "MPL-2.0" : license,
    source: repository === undefined ? `npm:${id}` : repositoryUrl(repository),
    purl: `pkg:npm/${name.replace("@", "%40")}@${version}`,
    files,
    parts: distinct(compiled.flatMap((binary) => embeddedParts(id, binary))),
    ...CORRECTIONS[id],
  };
}
