/** Builds the program for the npm and Python packages: `deno task bundle FOLDER`. */

import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import process from "node:process";
import { bundleArguments, DENO_ENV_FILE } from "../lib/base/bundled.ts";
import { LOCAL_FILE_SYSTEMS } from "../lib/base/local_file_systems.ts";
import { stage } from "./compile/stage.ts";
import { TARGETS } from "./compile/target.ts";

const ROOT = join(import.meta.dirname ?? ".", "..");

/** Holds Deno's arguments. The launchers replace `{bundle}` in them with the bundle's folder. */
const LAUNCH_FILE = "launch.json";
/** Tells the launchers where Deno may keep its caches. */
const FILE_SYSTEMS_FILE = "local_file_systems.json";

/**
 * Hides dynamic imports from Deno's analysis. `deno compile` needs to see them, but `deno run` would
 * parse every command at startup: twice the time and three times the memory in a job's empty home.
 */
async function deferImports(folder: string): Promise<void> {
  for await (const { name } of Deno.readDir(folder)) {
    if (!name.endsWith(".js")) continue;
    const code = await Deno.readTextFile(join(folder, name));
    const deferred = code.replaceAll(/\bimport\(("\.\/[^"]+\.js")\)/g, "import(String($1))");
    await Deno.writeTextFile(join(folder, name), deferred);
  }
}

/** Writes the bundle for all supported systems to `folder`, replacing an earlier bundle. */
export async function buildBundle(folder: string, { hasSourceMaps = false } = {}): Promise<void> {
  if (existsSync(join(folder, LAUNCH_FILE))) await Deno.remove(folder, { recursive: true });
  await Deno.mkdir(dirname(folder), { recursive: true });
  // Fails if the folder exists, so that nothing but a bundle is ever overwritten.
  await Deno.mkdir(folder);
  await Deno.writeTextFile(join(folder, LAUNCH_FILE), JSON.stringify(bundleArguments("{bundle}")));
  await Deno.writeTextFile(join(folder, FILE_SYSTEMS_FILE), JSON.stringify(LOCAL_FILE_SYSTEMS));
  await Deno.writeTextFile(join(folder, DENO_ENV_FILE), "DENO_NO_UPDATE_CHECK=1\n");
  // Otherwise a package.json in a parent folder could declare the bundle to be CommonJS.
  await Deno.writeTextFile(join(folder, "package.json"), JSON.stringify({ type: "module" }));
  await Deno.copyFile(join(ROOT, "LICENSE"), join(folder, "LICENSE"));
  await stage(TARGETS, folder, ROOT, { hasSourceMaps });
  await deferImports(folder);
}

if (import.meta.main) {
  const [folder, ...extra] = Deno.args;
  if (folder === undefined || extra.length > 0) {
    process.stderr.write("Usage: deno task bundle FOLDER\n");
    process.exit(2);
  }
  await buildBundle(resolve(folder));
}
