/** Tests the log and the running state of a Windows service, with a shell as its command. */

import { equal, match, ok } from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { hostService, isServiceHosted } from "../../lib/os/hosted_service.ts";
import { until, withFolder } from "../support/condition.ts";

/** On Windows, hosting would detach the tests from their console. */
function test(name: string, body: (log: string) => Promise<void>): void {
  Deno.test(
    `hosted service: ${name}`,
    { ignore: Deno.build.os === "windows" },
    () => withFolder((folder) => body(join(folder, "services", "worker.log"))),
  );
}

test("it counts as running until it exits, and logs its exit code", async (log) => {
  const script = 'echo ready; until [ -e "$0" ]; do sleep 0.02; done; echo broken >&2; exit 3';
  const exit = hostService(["/bin/sh", "-c", script, `${log}.end`], log);
  await until("the first output", () => existsSync(log));
  ok(await isServiceHosted(log));
  await Deno.writeTextFile(`${log}.end`, "");
  equal(await exit, 3);
  ok(!await isServiceHosted(log));
  match(readFileSync(log, "utf8"), /^ready\nbroken\n\S+ The service exited with code 3\n$/);
});

test("a missing program is logged", async (log) => {
  equal(await hostService([`${log}.missing`], log), 1);
  match(readFileSync(log, "utf8"), /^Cannot start .*missing/);
});

test("a full log is set aside", async (log) => {
  const line = "x".repeat(100);
  equal(await hostService(["/bin/sh", "-c", `echo ${line}`], log, 100), 0);
  equal(readFileSync(`${log}.1`, "utf8"), `${line}\n`);
  match(readFileSync(log, "utf8"), /^\S+ The service exited with code 0\n$/);
});

test("a log that cannot be written does not stop it", async (log) => {
  await Deno.mkdir(log, { recursive: true });
  equal(await hostService(["/bin/sh", "-c", "echo one; echo two >&2"], log), 0);
});
