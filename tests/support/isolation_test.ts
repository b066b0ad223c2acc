/** Tests that no test inherits the folders, variables and programs of whoever runs it. */

import { deepEqual, ok } from "node:assert/strict";
import { globSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { withFolder } from "./condition.ts";
import { runDenoTest } from "./runner/test_process.ts";

const TESTS = fileURLToPath(new URL("..", import.meta.url));

/** One program of each kind that a workstation has. */
const MACHINE_PROGRAMS = [
  "caffeinate",
  "notify-send",
  "nvidia-smi",
  "sbatch",
  "sleap",
  "sleap-nn",
  "systemctl",
  "systemd-inhibit",
  "xdg-open",
];

/** A test that fails if it sees any of the surroundings that are set up below. */
const PROBE = `
  import { deepEqual, equal, rejects, throws } from "${
  import.meta.resolve("./isolated_assert.ts")
}";
  import { readdirSync } from "node:fs";
  import { homedir, tmpdir } from "node:os";
  Deno.test("probe", async () => {
    for (const folder of [".", homedir(), tmpdir()]) deepEqual(readdirSync(folder), []);
    for (const folder of [".", homedir()]) Deno.writeTextFileSync(folder + "/written", "");
    equal(tmpdir().includes(" "), false);
    equal(Deno.env.get("SLEAP_RTC_SERVER"), undefined);
    equal(Deno.env.get("TEST_SIZE"), "full");
    equal(new Date(0).getHours(), 0);
    equal(Deno.umask(), 0o022);
    for (const name of ${JSON.stringify(MACHINE_PROGRAMS)}) {
      throws(() => new Deno.Command(name).outputSync(), Deno.errors.NotFound, name);
    }
    const machine = Deno.env.get("TEST_MACHINE");
    await rejects(Deno.stat(machine + "/nvidia-smi"), Deno.errors.NotFound);
    throws(() => Deno.dlopen("libnvidia-ml.so.1", {}), /hidden from tests/);
    await using server = Deno.serve({ hostname: "127.0.0.1", port: 0 }, () => new Response("direct"));
    equal(await (await fetch("http://127.0.0.1:" + server.addr.port)).text(), "direct");
    equal(new Deno.Command("tool").outputSync().code, 7);
    equal(new Deno.Command(Deno.env.get("SLEAP_NN")).outputSync().code, 7);
  });
`;

/** Whether a module imports `node:assert/strict`, directly or through other test support. */
function importsAssert(path: string, seen = new Set<string>()): boolean {
  if (seen.has(path) || !path.startsWith(TESTS)) return false;
  seen.add(path);
  const imports = Deno.readTextFileSync(path).matchAll(/^import (?!type )[^"]*"([^"]+)"/gm);
  return [...imports].some(([, name = ""]) =>
    name === "node:assert/strict" ||
    (name.startsWith(".") && importsAssert(resolve(dirname(path), name), seen))
  );
}

Deno.test("isolation: importing node:assert/strict isolates a test", () => {
  const root = dirname(Deno.cwd());
  deepEqual([homedir(), tmpdir()], [join(root, "home"), join(root, "tmp")]);
});

Deno.test("isolation: every test file imports node:assert/strict", () => {
  const files = globSync("**/*_test.ts", { cwd: TESTS });
  ok(files.length > 0);
  deepEqual(files.filter((file) => !importsAssert(join(TESTS, file))), []);
});

Deno.test("isolation: each file of a run starts clean, and leaves the user's folders unchanged", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (parent) => {
    const folder = join(parent, "my files");
    await Deno.mkdir(folder);
    const files = {
      ...Object.fromEntries(
        [...MACHINE_PROGRAMS, "tool"].map((name) => [name, "#!/bin/sh\nexit 7\n"]),
      ),
      "one_test.ts": PROBE,
      "two_test.ts": PROBE,
    };
    for (const [name, text] of Object.entries(files)) {
      await Deno.writeTextFile(join(folder, name), text, { mode: 0o755 });
    }
    await using proxy = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => new Response("proxy"),
    );
    const { success, stdout, stderr } = await new Deno.Command("/bin/sh", {
      args: ["-c", 'umask 077; exec "$0" test -A --no-check --no-config', Deno.execPath()],
      cwd: folder,
      env: {
        HOME: folder,
        PATH: folder,
        TMPDIR: folder,
        TZ: "Asia/Kathmandu",
        http_proxy: `http://127.0.0.1:${proxy.addr.port}`,
        TEST_MACHINE: folder,
        SLEAP_RTC_SERVER: "http://127.0.0.1:1",
        SLEAP_NN: "./sleap-nn",
        TEST_SIZE: "full",
      },
    }).output();
    ok(success, new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr));
    deepEqual(globSync("{*,.*}", { cwd: folder }).toSorted(), Object.keys(files).toSorted());
  }));

Deno.test("isolation: the runner's tests sort and format in English", () =>
  withFolder(async (folder) => {
    const file = join(folder, "language_test.ts");
    await Deno.writeTextFile(
      file,
      `import { deepEqual } from "${import.meta.resolve("./isolated_assert.ts")}";
      Deno.test("probe", () => deepEqual(["aa".localeCompare("b"), 0.5.toLocaleString()], [-1, "0.5"]));`,
    );
    using variables = new DisposableStack();
    Deno.env.set("LC_ALL", "da_DK.UTF-8");
    variables.defer(() => Deno.env.delete("LC_ALL"));
    const { signal } = new AbortController();
    const { counts, output } = await runDenoTest(
      { name: "probe", kind: "timed", imports: [file] },
      { flags: [], testArgs: [], isShown: false, isFull: true, signal },
    );
    deepEqual([counts.passed, counts.failed], [1, 0], output);
  }));
