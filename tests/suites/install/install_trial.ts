/**
 * Installs the current commit in every supported way, and uses each installation in an empty home.
 * Needs git, npm, uv and Python 3.14 or later. Run it with `deno task try-installs`.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { DENO_ENV_FILE } from "../../../lib/base/bundled.ts";
import { type Line, Program } from "../../../lib/demo/lab/program.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { sampled } from "../../support/test_size.ts";
import { eventually, HANG_MS, LONG_HANG_MS } from "../system/harness/condition.ts";
import { checkNotices } from "./notices.ts";

const ROOT = join(import.meta.dirname ?? ".", "..", "..", "..");
const GIT_URL = `git+${pathToFileURL(ROOT)}`;
const PYTHON_URL = `${GIT_URL}#subdirectory=lib/python`;

/**
 * Shell commands that leave the program at `bin/sleap-rtc` in the current folder. The short form takes
 * every second, which leaves one for each installer. The tests of a shared home install the tarball.
 */
const INSTALLS = {
  "npm from git": `npm install -g "${GIT_URL}"`,
  "npm from a tarball":
    `git clone -q "${ROOT}" clone && npm install -g "./clone/$(cd clone && npm pack --silent)"`,
  "uv from a wheel": `git clone -q "${ROOT}" clone && uv build clone/lib/python --out-dir wheels &&
    uv tool install wheels/*.whl`,
  "uv from git": `uv tool install "${PYTHON_URL}"`,
  "pip from git": `python3 -m venv . && bin/pip install "${PYTHON_URL}"`,
};

async function shell(script: string, cwd: string, env: Record<string, string>) {
  const { code, stdout, stderr } = await new Deno.Command("sh", {
    args: ["-ec", script],
    cwd,
    env,
    stdin: "null",
    signal: AbortSignal.timeout(LONG_HANG_MS),
  }).output();
  const output = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
  assert.equal(code, 0, `${script}\n${output}`);
  return output;
}

/** The checksums of the first installation's bundle. Each is built in another folder. */
let firstBundle: string | undefined;

for (const [name, install] of sampled(Object.entries(INSTALLS), 2)) {
  Deno.test(name, async (t) => {
    await using cleanup = new AsyncDisposableStack();
    const folder = await Deno.makeTempDir({ prefix: "sleap-rtc install " });
    cleanup.defer(() => Deno.remove(folder, { recursive: true }));
    await shell(`${install} && rm -rf clone wheels && mkdir home`, folder, {
      npm_config_prefix: folder,
      npm_config_allow_git: "all",
      UV_TOOL_DIR: join(folder, "tools"),
      UV_TOOL_BIN_DIR: join(folder, "bin"),
    });

    let registryRequests = 0;
    const registry = cleanup.use(
      Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => {
        registryRequests++;
        return new Response(null, { status: 404 });
      }),
    );
    const home = join(folder, "home");
    const env = {
      HOME: home,
      XDG_CONFIG_HOME: join(home, "config"),
      XDG_DATA_HOME: join(home, "data"),
      XDG_STATE_HOME: join(home, "state"),
      XDG_CACHE_HOME: join(home, "cache"),
      DENO_DIR: join(home, "deno"),
      NPM_CONFIG_REGISTRY: `http://127.0.0.1:${registry.addr.port}`,
    };
    // The project in the current folder must not affect the program.
    for (const file of ["deno.json", "package.json"]) {
      await Deno.writeTextFile(join(home, file), "{");
    }
    const run = (script: string) => shell(script, home, env);
    const start = (...args: string[]) =>
      cleanup.adopt(
        new Program({ bin: join(folder, "bin", "sleap-rtc"), args, env, cwd: home }),
        async (program) => void await program.end(),
      );
    const urlOf = async (program: Program) =>
      String(
        (await program.line((line) => "url" in line && !("level" in line), "its URL", HANG_MS))[
          "url"
        ],
      );

    await t.step("runs the demo with native WebRTC", async () => {
      assert.match(await run("../bin/sleap-rtc demo --rtc native"), /Everything worked/);
    });

    const inBundle = (script: string) =>
      run(`cd "$(dirname "$(find .. -name ${DENO_ENV_FILE} -type f)")"; ${script}`);

    await t.step("has its notices", async () => {
      const notices = await inBundle("cat NOTICES.txt");
      checkNotices(notices, await inBundle("cat *.js"));
      if (name.startsWith("npm")) return;
      const info = "../../sleap_rtc_client-*.dist-info";
      assert.equal(await inBundle(`cat ${info}/licenses/NOTICES.txt`), notices);
      const metadata = await inBundle(`cat ${info}/METADATA`);
      assert.match(metadata, /^License-Expression: .*BSD-3-Clause.*MPL-2.0/m);
      assert.match(metadata, /^License-File: LICENSE\nLicense-File: NOTICES.txt$/m);
      assert.doesNotMatch(metadata, /\]\((?!https:)/, "The README has a relative link");
    });

    await t.step("has the same bundle as the other installations", async () => {
      const checksums = await inBundle("find . -type f -exec cksum {} + | sort -k 3");
      assert.equal(checksums, firstBundle ??= checksums);
    });

    await t.step("knows its commit", async () => {
      const head = await run(`git -C "${ROOT}" rev-parse HEAD`);
      assert.equal(JSON.parse(await run("../bin/sleap-rtc version --json")).commit, head.trim());
    });

    await t.step("stands in for sleap-nn through a link", async () => {
      const link = 'ln -s "$PWD/../bin/sleap-rtc" sleap-nn';
      const output = await run(`${link}; ./sleap-nn predict --data_path 2>&1 || echo "exit $?"`);
      assert.match(output, /--data_path.*exit 2/s);
    });

    const server = start("signal", "--host", "127.0.0.1", "--port", "0", "--json", "--verbose");
    await run(`../bin/sleap-rtc create-room --server ${await urlOf(server)}`);

    await t.step("drops permissions", async () => {
      const line = await server.line((line) => "run_programs" in line, "its permissions", HANG_MS);
      assert.deepEqual([line["run_programs"], line["load_native_code"]], [false, false]);
    });

    await t.step("serves the dashboard, and leaves no process behind when killed", async () => {
      const dashboard = start("dashboard", "--json");
      const url = await urlOf(dashboard);
      assert.match(await (await fetch(url)).text(), /<script/);
      dashboard.signal("SIGKILL");
      await dashboard.exited(HANG_MS);
      await assert.rejects(fetch(url));
    });

    if (Deno.build.os !== "windows") {
      await t.step("survives SIGHUP under nohup", async () => {
        const args = ["signal", "--host", "127.0.0.1", "--port", "0", "--json"];
        const bin = join(folder, "bin", "sleap-rtc");
        const other = cleanup.adopt(
          new Program({
            bin,
            within: ["nohup"],
            args,
            env: { ...env, XDG_DATA_HOME: folder },
            cwd: folder,
          }),
          async (program) => void await program.end(),
        );
        await urlOf(other);
        other.signal("SIGHUP");
        assert.equal((await other.end(HANG_MS)).code, 0);
      });
    }

    if (name.startsWith("pip")) {
      await t.step("the Python library finds its program without PATH", async () => {
        const script = "from sleap_rtc_client import Room; print(list(Room().workers()))";
        assert.equal(await run(`PATH= "${folder}/bin/python" -c '${script}'`), "[]\n");
      });
    }

    if (/tarball|wheel/.test(name)) {
      const worker = start("worker", "--runner", "demo", "--gpu-memory", "0", "--json");
      await worker.line(({ event }) => event === "ready", "that it is ready", HANG_MS);

      if (Deno.build.os === "linux") {
        await t.step("trains on labels in /dev/shm", async () => {
          const memory = await Deno.makeTempDir({ dir: "/dev/shm" });
          cleanup.defer(() => Deno.remove(memory, { recursive: true }));
          await Deno.copyFile(fixture("flies.pkg.slp"), join(memory, "flies.pkg.slp"));
          await run(`../bin/sleap-rtc train ${memory}/flies.pkg.slp --runner demo --epochs 1`);
        });
      }

      await t.step("a worker takes no jobs after an upgrade, and says why", async () => {
        await run(`entry=$(dirname "$(find .. -name ${DENO_ENV_FILE} -type f)")/main.js
          { cat "$entry"; echo "// Next version"; } >next.js && mv next.js "$entry"`);
        const isTold = ({ message }: Line) => /upgraded.*restarted/.test(String(message));
        await worker.line(isTold, "that it must be restarted", HANG_MS);
        await eventually("a worker in maintenance", async () => {
          const workers = await run("../bin/sleap-rtc discover");
          return /maintenance.*restart this worker/s.test(workers) || undefined;
        }, HANG_MS);
        assert.equal((await worker.end(HANG_MS)).code, 0);
      });
    }

    await t.step("shuts down cleanly on SIGTERM", async () => {
      assert.equal((await server.end(HANG_MS)).code, 0);
    });
    assert.equal(registryRequests, 0);
  });
}
