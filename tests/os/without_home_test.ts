/** Tests the environment in which Deno starts without the home folder. */

import { deepEqual, equal } from "node:assert/strict";
import { PLATFORMS } from "../../lib/os/platform/platform.ts";
import { withoutHome } from "../../lib/os/without_home.ts";

const HOME = "/home/ann";
const CASES: [string, Record<string, string>, string | null, Record<string, string>][] = [
  ["a package whose launcher has placed the cache", { DENO_DIR: "/dev/null" }, null, {
    DENO_DIR: "/dev/null",
  }],
  ["a package with caches elsewhere", { XDG_CACHE_HOME: "/c" }, null, { DENO_DIR: "/c/deno" }],
  ["a package with a local home", {}, null, { DENO_DIR: "/home/ann/.cache/deno" }],
  [
    "the sources, with a mirror",
    {},
    "/opt/npm/deno/npm/mirror.example_8443/api/npm/all/zod/4.0.0/index.js",
    {
      DENO_DIR: "/opt/npm/deno",
      NPM_CONFIG_REGISTRY: "https://mirror.example_8443/api/npm/all/",
    },
  ],
];
for (const [what, variables, packageFile, wanted] of CASES) {
  Deno.test(`without the home, Deno keeps its cache: ${what}`, () => {
    deepEqual(withoutHome({ HOME, ...variables }, "/run", packageFile, PLATFORMS.linux), {
      ...variables,
      ...wanted,
      HOME: "/run",
      DENO_DISABLE_NODE_SHIM: "1",
    });
  });
}

Deno.test("the home stays if the cache's place is unknown", () => {
  const vendored = "/app/node_modules/zod/index.js";
  equal(withoutHome({ HOME }, "/run", vendored, PLATFORMS.linux)["HOME"], HOME);
  equal(withoutHome({ HOME }, "/run", null, PLATFORMS.darwin)["HOME"], HOME);
});
