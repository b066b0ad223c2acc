/** npm's `prepare` step: builds the bundle for `npm pack` and for installs from a git URL. */

// @ts-check
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";

const { env } = process;
/** @type {{ name: string, optionalDependencies: { deno: string } }} */
const manifest = JSON.parse(fs.readFileSync("package.json", "utf8"));

/**
 * Moves the contents of `from` into `to`. Renaming keeps files intact that are still being written.
 *
 * @param {string} from
 * @param {string} to
 */
function moveInto(from, to) {
  if (!fs.existsSync(to) || !fs.statSync(to).isDirectory()) return fs.renameSync(from, to);
  for (const name of fs.readdirSync(from)) moveInto(join(from, name), join(to, name));
}

/**
 * Works around a bug in npm 10 and 11. To install from git, npm runs a second `npm install` in a
 * temporary clone. That one inherits `--global`, so it moves the half-installed package aside and
 * puts a link to the clone in its place. The link would dangle as soon as npm deletes the clone.
 */
function undoGlobalLink() {
  const prefix = env["npm_config_global_prefix"] ?? "";
  const packages = join(prefix, process.platform === "win32" ? "" : "lib", "node_modules");
  const installed = join(packages, manifest.name);
  if (!fs.existsSync(installed) || fs.realpathSync(installed) !== fs.realpathSync(".")) return;
  const movedAside = new RegExp(`^\\.${manifest.name}-[A-Za-z0-9]{8}$`);
  const original = fs.readdirSync(packages).find((name) => movedAside.test(name));
  fs.unlinkSync(installed);
  if (original === undefined) fs.mkdirSync(installed);
  else fs.renameSync(join(packages, original), installed);
  // The outer npm may have unpacked dependencies through the link in the meantime.
  if (fs.existsSync("node_modules")) moveInto("node_modules", join(installed, "node_modules"));
}

/** Builds with the pinned Deno. The package's dependencies may not be installed at this point. */
function buildBundle() {
  const deno = `npx --global=false --yes deno@${manifest.optionalDependencies.deno}`;
  const { status } = spawnSync(`${deno} task bundle dist/bundle`, {
    shell: true,
    // Standard output belongs to `npm pack`, which prints the tarball's name there.
    stdio: ["ignore", 2, 2],
  });
  process.exitCode = status ?? 1;
}

// This variable marks the second `npm install`. npm runs `prepare` again when it packs the clone.
if (env["_PACOTE_NO_PREPARE_"] === undefined) buildBundle();
else undoGlobalLink();
