#!/usr/bin/env node
/** The `sleap-rtc` command of the npm package: runs the bundle with the Deno from npm. */

// @ts-check
import { spawn } from "node:child_process";
import { existsSync, readFileSync, statfsSync, statSync } from "node:fs";
import { createRequire } from "node:module";
import { homedir } from "node:os";
import { basename, dirname, join } from "node:path";
import process from "node:process";
import { isatty } from "node:tty";
import { fileURLToPath } from "node:url";

const BUNDLE = fileURLToPath(new URL("../../dist/bundle", import.meta.url));
const IS_WINDOWS = process.platform === "win32";

/**
 * Windows cannot replace a process, so Deno runs as a child there.
 *
 * @param {string} deno
 * @param {string} argv0
 * @param {string[]} args
 */
function runAsChild(deno, argv0, args) {
  // The console sends Ctrl-C to the child as well.
  process.on("SIGINT", () => {});
  spawn(deno, args, { argv0, stdio: "inherit" }).on("error", fail)
    .on("exit", (code) => process.exit(code ?? 1));
}

/**
 * Whether `nohup` may have started this process. Node resets an ignored SIGHUP before any script
 * runs, and a shell script in front of Node would not run on Windows. So this looks for the other
 * effect of `nohup`: it takes the standard streams off the terminal. On macOS it leaves standard
 * input there, but shells put the command that they started in `_`.
 */
function mayBeUnderNohup() {
  if (IS_WINDOWS || isatty(1) || isatty(2)) return false;
  return !isatty(0) || basename(process.env["_"] ?? "") === "nohup";
}

/** Whether the folder of Deno's caches is certainly on a local disk, or will be. */
function isCacheLocal() {
  const types = JSON.parse(readFileSync(join(BUNDLE, "local_file_systems.json"), "utf8"));
  const { DENO_DIR, XDG_CACHE_HOME } = process.env;
  try {
    let path = DENO_DIR || join(XDG_CACHE_HOME || join(homedir(), ".cache"), "deno");
    while (!statSync(path, { throwIfNoEntry: false })) path = dirname(path);
    return Object.values(types).includes(statfsSync(path).type);
  } catch {
    return false;
  }
}

/**
 * Keeps Deno's memory-mapped caches off a share. Other nodes may inherit the variable, so it never
 * names a place that another user could create, such as one in /tmp. Deno keeps its caches in memory
 * if it cannot create their folder.
 */
function placeCache() {
  if (process.platform !== "linux" || isCacheLocal()) return;
  const own = `/run/user/${process.getuid?.()}`;
  process.env["DENO_DIR"] = existsSync(own) ? `${own}/sleap-rtc` : "/dev/null";
}

/** @param {unknown} error */
function fail(error) {
  const [reason] = (error instanceof Error ? error.message : String(error)).split("\n");
  process.stderr.write(
    `Error: sleap-rtc cannot start: ${reason}\n` +
      "Install it again, without --ignore-scripts or --omit=optional.\n",
  );
  process.exit(1);
}

try {
  /** @type {string} */
  const deno = createRequire(import.meta.url)("deno/install_api.cjs").runInstall();
  /** @type {string[]} */
  const leading = JSON.parse(readFileSync(join(BUNDLE, "launch.json"), "utf8"));
  // The program reads its own name to recognize a link called sleap-nn or sleap.
  const [, argv0 = "sleap-rtc", ...given] = process.argv;
  const args = [...leading.map((word) => word.replace("{bundle}", () => BUNDLE)), ...given];
  if (mayBeUnderNohup()) process.env["SLEAP_RTC_NOHUP"] = "1";
  placeCache();
  if (process.execve === undefined && !IS_WINDOWS) {
    throw new Error(`it needs Node 26 or newer, but this is ${process.version}`);
  }
  if (IS_WINDOWS) runAsChild(deno, argv0, args);
  else process.execve?.(deno, [argv0, ...args], process.env);
} catch (error) {
  fail(error);
}
