/** Runs the packages' launchers, with bundles that report their signals or their variables. */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { dirname, join } from "node:path";
import process from "node:process";
import { LOCAL_FILE_SYSTEMS } from "../../lib/base/local_file_systems.ts";
import { lacks } from "../requirements.ts";

const LAUNCHER = "scripts/npm/sleap_rtc.mjs";
const FILES = {
  [LAUNCHER]: await Deno.readTextFile(new URL(`../../${LAUNCHER}`, import.meta.url)),
  "node_modules/deno/install_api.cjs": `exports.runInstall = () => ${
    JSON.stringify(Deno.execPath())
  };`,
  "dist/bundle/launch.json": JSON.stringify(["run", "--no-config", "{bundle}/main.js"]),
  "dist/bundle/local_file_systems.json": JSON.stringify(LOCAL_FILE_SYSTEMS),
  "dist/bundle/main.js": `
    let interrupts = 0;
    Deno.addSignalListener("SIGINT", () => console.log(++interrupts));
    Deno.addSignalListener("SIGTERM", () => console.log("total", interrupts));
    console.log(JSON.stringify(Deno.args));
    setTimeout(() => {}, 60_000);`,
};

/** Writes the package to a temporary folder, and returns the launcher's path. */
async function install(
  cleanup: AsyncDisposableStack,
  files: Record<string, string> = FILES,
): Promise<string> {
  const folder = await Deno.makeTempDir({ prefix: "launcher $& " });
  cleanup.defer(() => Deno.remove(folder, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    await Deno.mkdir(dirname(join(folder, path)), { recursive: true });
    await Deno.writeTextFile(join(folder, path), text, { mode: 0o755 });
  }
  return join(folder, LAUNCHER);
}

for (const [receiver, sign] of [["the launcher", 1], ["its process group", -1]] as const) {
  Deno.test(`Ctrl-C sent to ${receiver} reaches the program once`, {
    ignore: Deno.build.os === "windows",
  }, async () => {
    await using cleanup = new AsyncDisposableStack();
    const launcher = await install(cleanup);
    const args = ["two words", "{bundle}", "--help"];
    const child = spawn(launcher, args, {
      detached: true,
      stdio: ["ignore", "pipe", "inherit"],
      env: { ...process.env, DENO_NO_UPDATE_CHECK: "1", NO_COLOR: "1" },
    });
    const closed = once(child, "close");
    assert.deepEqual(JSON.parse(String(await once(child.stdout, "data"))), args);
    const { pid } = child;
    assert.ok(pid);
    process.kill(sign * pid, "SIGINT");
    await once(child.stdout, "data");
    process.kill(pid, "SIGTERM");
    const report = String(await once(child.stdout, "data"));
    process.kill(pid, "SIGKILL");
    await closed;
    assert.match(report, /^total 1\n/);
  });
}

for (
  const [line, isIgnored] of [
    ['nohup "$0"', true],
    ['nohup "$0" >log 2>&1 </dev/null', true],
    // The `nohup` of macOS leaves standard input on the terminal.
    ['env _=/usr/bin/nohup "$0" >log 2>&1', true],
    ['"$0"', false],
    ['"$0" >log 2>&1', false],
    ['"$0" >log </dev/null', false],
  ] as const
) {
  Deno.test(`in a terminal, ${line} ${isIgnored ? "ignores" : "does not ignore"} SIGHUP`, {
    ignore: Deno.build.os === "windows" || lacks("python"),
  }, async () => {
    await using cleanup = new AsyncDisposableStack();
    const launcher = await install(cleanup, {
      ...FILES,
      "dist/bundle/launch.json": JSON.stringify(["run", "-A", "--no-config", "{bundle}/main.js"]),
      "dist/bundle/main.js":
        'Deno.writeTextFileSync("answer", String(Deno.env.has("SLEAP_RTC_NOHUP")));',
    });
    const cwd = dirname(launcher);
    const inTerminal = "import os, subprocess, sys; _, tty = os.openpty(); " +
      "subprocess.run(sys.argv[1:], stdin=tty, stdout=tty, stderr=tty, check=True)";
    await new Deno.Command("python3", {
      args: ["-c", inTerminal, "sh", "-c", line, launcher],
      cwd,
      stderr: "inherit",
    }).output();
    assert.equal(await Deno.readTextFile(join(cwd, "answer")), String(isIgnored));
  });
}

for (const launcher of ["npm", "pip"]) {
  Deno.test(`the launcher of ${launcher} moves Deno's cache only if it is not on a local disk`, {
    ignore: Deno.build.os !== "linux" || lacks("python"),
  }, async () => {
    await using cleanup = new AsyncDisposableStack();
    const source = new URL("../../lib/python/sleap_rtc_launcher.py", import.meta.url);
    const script = await install(cleanup, {
      ...FILES,
      "dist/bundle/launch.json": JSON.stringify(["run", "-E", "--no-config", "{bundle}/main.js"]),
      "dist/bundle/main.js": 'console.log(Deno.env.get("DENO_DIR"))',
      "launcher.py": await Deno.readTextFile(source),
      "deno.py": `def find_deno_bin(): return ${JSON.stringify(Deno.execPath())}`,
    });
    const cwd = join(script, "../../..");
    await Deno.symlink("dist", join(cwd, "sleap_rtc_client"));
    // Any file system that is not listed as local stands in for a share.
    await Deno.symlink("/proc", join(cwd, "share"));
    const program = launcher === "npm" ? script : "python3";
    const args = launcher === "npm" ? [] : ["-c", "import launcher; launcher.main()"];
    const quiet = { NO_COLOR: "1", DENO_NO_UPDATE_CHECK: "1" };
    const cacheWith = (variables: Record<string, string>) => {
      const env = { ...quiet, PATH: Deno.env.get("PATH") ?? "", HOME: cwd, ...variables };
      const { stdout } = new Deno.Command(program, { args, cwd, env, clearEnv: true }).outputSync();
      return new TextDecoder().decode(stdout).trim();
    };
    assert.equal(cacheWith({}), "undefined");
    assert.equal(cacheWith({ HOME: join(cwd, "share"), DENO_DIR: cwd }), cwd);
    for (const name of ["HOME", "XDG_CACHE_HOME", "DENO_DIR"]) {
      assert.match(cacheWith({ [name]: join(cwd, "share") }), /^\/(dev\/null|run\/user\/)/);
    }
  });
}
