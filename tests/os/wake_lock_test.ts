/** Tests counting the reasons to stay awake, and the inhibitors, with stand-ins for the system's. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import {
  hasSleepingDesktop,
  inhibitorCommands,
  startInhibitorShell,
} from "../../lib/os/sleep_inhibitor.ts";
import { refusalNotice, WakeLock } from "../../lib/os/wake_lock.ts";
import { withFolder } from "../support/condition.ts";

function scene() {
  const calls: boolean[] = [];
  const timers = new Set<() => void>();
  const lock = new WakeLock({ set: (isInhibited) => calls.push(isInhibited) }, (action) => {
    timers.add(action);
    return () => timers.delete(action);
  });
  const wait = () => timers.forEach((action) => timers.delete(action) && action());
  return { calls, lock, wait };
}

Deno.test("wake lock: sleep is allowed only a while after the last hold has ended", () => {
  const { calls, lock, wait } = scene();
  const job = lock.hold();
  const transfer = lock.hold();
  transfer[Symbol.dispose]();
  transfer[Symbol.dispose]();
  wait();
  job[Symbol.dispose]();
  deepEqual(calls, [true]);
  wait();
  deepEqual(calls, [true, false]);
  lock.hold();
  deepEqual(calls, [true, false, true]);
});

Deno.test("wake lock: a batch of a thousand tasks makes one request", () => {
  const { calls, lock, wait } = scene();
  for (let task = 0; task < 1_000; task++) lock.hold()[Symbol.dispose]();
  const last = lock.hold();
  wait();
  deepEqual(calls, [true]);
  last[Symbol.dispose]();
  wait();
  deepEqual(calls, [true, false]);
});

function test(name: string, body: (folder: string) => Promise<void>): void {
  Deno.test(`wake lock: ${name}`, { ignore: Deno.build.os === "windows" }, () => withFolder(body));
}

async function script(folder: string, name: string, body: string): Promise<string> {
  await Deno.writeTextFile(join(folder, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  return join(folder, name);
}

test("each system uses the inhibitors that it has", async (folder) => {
  const names = async (os: string, hasSystemd: boolean, desktop?: string) => {
    const env = (name: string) => name === "PATH" ? folder : desktop;
    const commands = await inhibitorCommands({ os, env, hasSystemd });
    return commands.map(([program]) => program?.split("/").at(-1));
  };
  deepEqual(await names("linux", true, "GNOME"), []);
  deepEqual(await names("darwin", false), []);
  const gnome = "gnome-session-inhibit";
  const systemd = "systemd-inhibit";
  for (const name of [gnome, systemd, "caffeinate"]) await script(folder, name, "");
  deepEqual(await names("linux", true, "ubuntu:GNOME"), [gnome, systemd]);
  deepEqual(await names("linux", true, "KDE"), [systemd]);
  deepEqual(await names("linux", false), []);
  deepEqual(await names("darwin", false), ["caffeinate"]);
});

test("the first working inhibitor runs on request, and ends with its process", async (folder) => {
  const broken = await script(folder, "broken", "echo No session >&2; exit 1");
  const working = await script(
    folder,
    "it's working",
    'echo "on $1" >>"$0.log"; shift; "$@"; echo off >>"$0.log"',
  );
  const refusals: string[] = [];
  const shell = startInhibitorShell([[broken], [working, "a $job"]], (why) => refusals.push(why));
  for (const isInhibited of [true, false, true]) shell.set(isInhibited);
  await shell.close();
  equal(await Deno.readTextFile(`${working}.log`), "on a $job\noff\n".repeat(2));
  deepEqual(refusals, []);
});

test("a refusal is reported in the system's words, and the next request is tried", async (folder) => {
  const denied = await script(folder, "denied", "echo Access denied >&2; exit 1");
  const refusals: string[] = [];
  const shell = startInhibitorShell([[denied]], (why) => refusals.push(why));
  for (const isInhibited of [true, false, true, false]) shell.set(isInhibited);
  await shell.close();
  equal(refusals.join("\n"), "Access denied\nAccess denied");
});

Deno.test("a refusal is a warning only if a desktop may suspend the computer", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (units) => {
    const notice = () => refusalNotice("Access denied", hasSleepingDesktop(units)).join(" ");
    match(notice(), /^info .*Access denied$/);
    await Deno.writeTextFile(join(units, "display-manager.service"), "");
    match(notice(), /^warning .*Access denied\. .*systemctl mask sleep\.target/);
    await Deno.symlink("/dev/null", join(units, "sleep.target"));
    match(notice(), /^info /);
  }));
