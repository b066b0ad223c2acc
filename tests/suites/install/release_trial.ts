/**
 * Tests a release as a new user would. `deno task try-release FOLDER` serves it locally, installs it
 * with this system's install script, and runs the demo and the five main commands.
 */

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { z } from "zod";
import { HOUR_MS } from "../../../lib/base/time.ts";
import { type Line, Program } from "../../../lib/demo/lab/program.ts";
import { startFakeCognito } from "../../cli/fake_cognito.ts";
import { LONG_HANG_MS } from "../system/harness/condition.ts";
import { endsWith } from "../system/harness/stage.ts";
import { checkNotices } from "./notices.ts";

const roomSchema = z.object({ room_id: z.string(), expires_at: z.number() });

/** The command that installs from `address` into the folder `to`. */
function installer(release: string, address: string, to: string): [string, ...string[]] {
  if (Deno.build.os !== "windows") {
    return ["sh", join(release, "install.sh"), "--from", address, "--to", to];
  }
  const script = join(release, "install.ps1");
  const policy = ["-NoProfile", "-ExecutionPolicy", "Bypass"];
  return ["powershell", ...policy, "-File", script, "-From", address, "-To", to];
}

function isReady({ event }: Line): boolean {
  return event === "ready";
}

Deno.test("the compiled release", async (t) => {
  const release = resolve(Deno.args[0] ?? assert.fail("Usage: deno task try-release FOLDER"));
  await using cleanup = new AsyncDisposableStack();
  const cwd = await Deno.makeTempDir({ prefix: "sleap-rtc-trial-" });
  cleanup.defer(() => Deno.remove(cwd, { recursive: true }));
  const env = { SLEAP_RTC_HOME: join(cwd, "home"), COGNITO_USER_POOL_ID: "eu-west-1_Fake" };
  const start = (bin: string, ...args: string[]) =>
    cleanup.adopt(
      new Program({ bin, args, env, cwd }),
      async (program) => void await program.end(),
    );
  const run = async (bin: string, ...args: string[]) =>
    (await endsWith(start(bin, ...args), 0, LONG_HANG_MS)).stdout;

  const downloads = cleanup.use(
    Deno.serve({ port: 0, hostname: "127.0.0.1", onListen() {} }, async (request) => {
      const name = new URL(request.url).pathname.split("/").at(-1) ?? "";
      return new Response((await Deno.open(join(release, name))).readable);
    }),
  );
  await run(...installer(release, `http://127.0.0.1:${downloads.addr.port}`, join(cwd, "bin")));
  const bin = join(cwd, "bin", "sleap-rtc");

  await t.step("has its notices", async () => {
    const binary = Deno.build.os === "windows" ? `${bin}.exe` : bin;
    const notices = await readFile(`${binary}.NOTICES.txt`, "utf8");
    checkNotices(notices, await readFile(binary, "latin1"));
    assert.match(notices, /^deno@/m);
  });

  await t.step("runs the demo", async () => {
    assert.match(await run(bin, "demo"), /Everything worked/);
  });

  await t.step("runs signal, create-room, extend-room and worker", async () => {
    const server = start(bin, "signal", "--host", "127.0.0.1", "--port", "0", "--json");
    const { url } = await server.line(isReady, "that the server is ready", LONG_HANG_MS);
    const room = async (...args: string[]) =>
      roomSchema.parse(JSON.parse(await run(bin, ...args, "--json")));
    const { room_id, expires_at } = await room("create-room", "--server", String(url));
    // This comes first, because a worker in the room also postpones the expiry.
    assert.deepEqual(await room("extend-room", "--by", "1h"), {
      room_id,
      expires_at: expires_at + 3_600,
    });
    const worker = start(bin, "worker", "--runner", "demo", "--gpu-memory", "0", "--json");
    const { peer_id } = await worker.line(isReady, "that the worker is ready", LONG_HANG_MS);
    assert.ok((await run(bin, "discover", "--json")).includes(String(peer_id)));

    // Only a process that uses the addon loads its native code.
    if (Deno.build.os !== "linux") return;
    const other = start(
      bin,
      "worker",
      "--runner",
      "demo",
      "--gpu-memory",
      "0",
      "--json",
      "--name",
      "other",
      "--rtc",
      "werift",
    );
    await other.line(isReady, "that the worker is ready", LONG_HANG_MS);
    const hasAddon = ({ pid }: Program) =>
      Deno.readTextFileSync(`/proc/${pid}/maps`).includes(`${Deno.build.target}.node`);
    assert.deepEqual([server, worker, other].map(hasAddon), [false, true, false]);
  });

  if (Deno.build.os === "linux") {
    await t.step("raises a low limit on open files", async () => {
      const limited = 'ulimit -Sn 256 && ulimit -Hn 1000 && exec "$0" "$@"';
      const watch = start("sh", "-c", limited, bin, "discover", "--watch", "--json");
      await watch.line(() => true, "the workers", LONG_HANG_MS);
      const limits = await Deno.readTextFile(`/proc/${watch.pid}/limits`);
      assert.match(limits, /^Max open files +1000 +1000 /m);
    });
  }

  await t.step("runs cleanup-cognito against a stand-in", async () => {
    const old = { username: `anonymous-${"a".repeat(16)}`, ageMs: 25 * HOUR_MS };
    const recent = { username: `anonymous-${"b".repeat(16)}`, ageMs: HOUR_MS };
    const cognito = startFakeCognito({ pages: [[old, recent]] });
    cleanup.defer(() => cognito.stop());
    await run(bin, "cleanup-cognito", "--older-than", "24h", "--endpoint", cognito.endpoint);
    assert.deepEqual(cognito.deleted, [old.username]);
  });
});
