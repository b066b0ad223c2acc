/** Checks the notices of an installed program. */

import { match, ok } from "node:assert/strict";

/** One of each kind: scripts, the dashboard, its font, the addon and each WebAssembly module. */
const NAMES =
  "werift mediabunny preact @fontsource-variable/inter openssl hdf5 MediaInfoLib zlib-rs";

/** @param scripts The bundled code or the binary, in which esbuild has named each input file. */
export function checkNotices(notices: string, scripts: string): void {
  for (const name of NAMES.split(" ")) match(notices, new RegExp(`^${name}@.*\n\nLicence: `, "m"));
  match(notices, /^libdatachannel@.*\n\nLicence: MPL-2.0\nSource: https:/m);
  match(notices, /Mozilla Public License Version 2\.0/);
  match(notices, /SIL OPEN FONT LICENSE/);
  // Deno's runtime has bundled scripts too. Ours start with the banner of scripts/compile/stage.ts.
  const ours = scripts.match(/createRequire as makeRequire[^\0]*/g)?.join("\n") ?? "";
  const packages = new Set(ours.match(/(?<=\/\/ node_modules\/\.deno\/)[^/]+@[\d.]+/g));
  ok(packages.size > 50, `Found only ${packages.size} packages in the scripts`);
  for (const id of packages) {
    ok(notices.includes(`\n${id.replace("+", "/")}\n`), `No notice: ${id}`);
  }
}
