/** Runs the working tree on Deno's Windows build under Wine: `deno task wine`. */

import { homedir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { buildBundle, installBundle, runDeno, windowsCommand } from "./windows_bundle.ts";
import { WINDOWS_DENO, WinePrefix } from "./wine_prefix.ts";

const ROOT = join(import.meta.dirname ?? ".", "..", "..", "..");
const CACHE = Deno.env.get("XDG_CACHE_HOME") ?? join(homedir(), ".cache");
/** One for each clone, but outside it, because a prefix contains a link to `/`. */
const FOLDER = join(CACHE, "sleap-rtc-wine", ROOT.replaceAll("/", "_"));
const DENO_DIR = "C:\\deno\\cache";
const prefix = new WinePrefix(FOLDER);

const HELP = `Usage: deno task wine COMMAND

  build         Build the bundle. Repeat this after each change.
  run ARG...    Run sleap-rtc from that bundle
  deno ARG...   Run deno.exe, for example: deno test -A --no-check tests/os/disk
  stop          End all Windows processes

Drive C: is ${prefix.linuxPath("C:")}, and Z: is /.
Only SLEAP_RTC_ variables are passed on.`;

async function runOnWindows(command: readonly string[]): Promise<number> {
  const settings = Object.entries(Deno.env.toObject()).filter(([name]) => /^SLEAP_RTC_/.test(name));
  const [program = "", ...args] = prefix.launcher({ ...Object.fromEntries(settings), DENO_DIR });
  const cwd = Deno.env.get("INIT_CWD") ?? ".";
  const child = new Deno.Command(program, { args: [...args, ...command], cwd }).spawn();
  return (await child.status).code;
}

async function main([command, ...args]: readonly string[]): Promise<number> {
  switch (command) {
    case "build":
      await Promise.all([prefix.install(), buildBundle(join(FOLDER, "bundle"))]);
      await installBundle(prefix, join(FOLDER, "bundle"));
      return 0;
    case "run":
      return await runOnWindows([...await windowsCommand(prefix), ...args]);
    case "deno":
      await prefix.install();
      // Linux downloads the packages, because it has the user's registry and certificate settings.
      await runDeno(["install", "--os", "win32", "--arch", "x64"], {
        DENO_DIR: prefix.linuxPath(DENO_DIR),
      });
      return await runOnWindows([WINDOWS_DENO, ...args]);
    case "stop":
      await prefix.stop();
      return 0;
    default:
      process.stderr.write(`${HELP}\n`);
      return 2;
  }
}

process.exitCode = await main(Deno.args);
