/** Decides which layer may import which, from file paths. See docs/dev/architecture.md. */

import { folderFault } from "./folders.ts";
import { type Fault, rule } from "./rule.ts";
import { isRelative, onMention, targetOf } from "./specifier.ts";

/** The folders of `lib`, highest first. Each may import those after it. */
const LIB_LAYERS = [
  "cli",
  "drop_in",
  "downloader",
  "service",
  "load",
  "web",
  "demo",
  "legacy",
  "api",
  "client",
  "planning",
  "worker",
  "pool",
  "keeper",
  "doctor",
  "remote",
  "results",
  "files",
  "net",
  "settings",
  "mesh",
  "sleap",
  "os",
  "protocol",
  "text",
  "base",
].map((name) => `lib/${name}`);

/** The folders that each entry point outside `lib` may import. */
const ENTRY_POINTS: Readonly<Record<string, readonly string[]>> = {
  "main.ts": ["lib/cli"],
  "mod.ts": ["lib/api", "lib/settings", "lib/base"],
  "signaling": [
    "lib/os/deadline.ts",
    "lib/os/disk",
    "lib/os/platform",
    "lib/os/tls",
    "lib/protocol",
    "lib/text",
    "lib/base",
  ],
};

/** The only files of `lib` that may import the server. */
const SERVER_DOORS = ["lib/cli/setup/server_start.ts", "lib/cli/cleanup_cognito.ts"];

/** Returns a file's layer: its folder in `lib`, or else the first part of its path. */
export function layerOf(path: string): string {
  const [first = "", second = ""] = path.split("/");
  return first === "lib" ? `lib/${second}` : first;
}

function importableFrom(layer: string): readonly string[] | undefined {
  const index = LIB_LAYERS.indexOf(layer);
  return index < 0 ? ENTRY_POINTS[layer] : LIB_LAYERS.slice(index + 1);
}

/** Keeps tests and scripts apart. Only benchmarks, which run on the tests' harness, cross over. */
function toolingFault(importer: string, specifier: string): Fault | undefined {
  if (!isRelative(specifier)) return undefined;
  const target = targetOf(importer, specifier);
  const isAllowed = target.startsWith("scripts/")
    ? importer.startsWith("scripts/") || importer.startsWith("tests/scripts/")
    : !target.startsWith("tests/") || importer.startsWith("tests/") ||
      importer.startsWith("scripts/bench/");
  if (isAllowed) return undefined;
  return {
    message: `${importer} may not import ${target}`,
    hint: "Only tests/scripts may import scripts, and only scripts/bench may import tests",
  };
}

/** Returns the reason why the file at `importer` may not import `specifier`, if there is one. */
export function layerFault(importer: string, specifier: string): Fault | undefined {
  const from = layerOf(importer);
  if (from === "tests" || from === "scripts") return toolingFault(importer, specifier);
  const below = importableFrom(from);
  if (below === undefined) {
    return {
      message: `${from} is not a layer`,
      hint: `Move ${importer} to one of ${LIB_LAYERS.join(", ")}`,
    };
  }
  if (!isRelative(specifier)) {
    if (from !== "lib/base") return undefined;
    return {
      message: `lib/base may not import ${specifier}`,
      hint: "Take what is needed as an argument, or move the file up to lib/protocol",
    };
  }
  const target = targetOf(importer, specifier);
  if (target === "deno.json") return undefined;
  const to = layerOf(target);
  if (to === from) return folderFault(from, importer, target);
  if (below.some((place) => target === place || target.startsWith(`${place}/`))) return undefined;
  if (SERVER_DOORS.includes(importer) && to === "signaling") return undefined;
  return {
    message: `${from} may not import ${target}`,
    hint: "Imports point down: move what is needed down, or pass it in from above",
  };
}

/** Enforces the layers. Forbids a computed `import()`, which cannot be checked. */
export const layers: Deno.lint.Rule = rule((path, report) =>
  onMention(({ specifier, node }) => {
    if (specifier === undefined) {
      if (["tests", "scripts"].includes(layerOf(path))) return;
      report({
        message: "import() needs a literal specifier",
        hint: "Write one import() for each module: layers and `deno compile` read literals only",
      }, node);
      return;
    }
    const fault = layerFault(path, specifier);
    if (fault !== undefined) report(fault, node);
  })
);
