/** Tests starting and ending process groups, and detecting their remaining members. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { OrphanReaper } from "../../../lib/os/platform/orphans.ts";
import {
  groupMembers,
  isGroupGone,
  signalChild,
  signalGroup,
  startGroup,
} from "../../../lib/os/platform/process_group.ts";

Deno.test({
  name: "process group: zombies do not count as members",
  ignore: Deno.build.os !== "linux",
  fn: async () => {
    // A group leader whose parent never reaps it, so it becomes a zombie.
    const script = `setsid sh -c 'echo $$; read _' & exec sleep 300`;
    const parent = new Deno.Command("sh", {
      args: ["-c", script],
      stdin: "null",
      stdout: "piped",
    }).spawn();
    const output = parent.stdout.getReader();
    try {
      const { value } = await output.read();
      const leader = Number(new TextDecoder().decode(value));
      equal(await isGroupGone(leader), true);
      deepEqual(await groupMembers(leader), []);
      equal(Deno.readTextFileSync(`/proc/${leader}/stat`).includes(") Z "), true);
    } finally {
      await output.cancel();
      parent.kill("SIGKILL");
      await parent.status;
    }
  },
});

Deno.test({
  name: "process group: its living members are listed",
  ignore: Deno.build.os !== "linux",
  fn: async () => {
    const child = new Deno.Command("sleep", { args: ["300"], detached: true }).spawn();
    try {
      deepEqual(await groupMembers(child.pid), [child.pid]);
    } finally {
      signalGroup(child.pid, "SIGKILL");
      await child.status;
    }
    deepEqual(await groupMembers(child.pid), []);
  },
});

Deno.test("process group: killing it ends descendants whose parent has already exited", async () => {
  // The descendant holds the output open, so the output ends only when the descendant does.
  const descendant = "console.log('ready'); setInterval(() => {}, 1000)";
  const parent = `new Deno.Command(Deno.execPath(), {
    args: ["eval", ${JSON.stringify(descendant)}],
    detached: Deno.build.os === "windows",
  }).spawn().unref()`;
  const leader = startGroup(Deno.execPath(), {
    args: ["eval", parent],
    stdin: "null",
    stdout: "piped",
  });
  const output = leader.stdout.getReader();
  try {
    equal(new TextDecoder().decode((await output.read()).value).trim(), "ready");
    equal((await leader.status).code, 0);
  } finally {
    signalGroup(leader.pid, "SIGKILL");
  }
  equal((await output.read()).done, true);
  await leader.stderr.cancel();
  equal(await isGroupGone(leader.pid), true);
});

Deno.test("process group: input arrives, and writing to an ended process is a broken pipe", async () => {
  const start = (script: string) =>
    startGroup(Deno.execPath(), { args: ["eval", script], stdin: "piped", stdout: "null" });
  const reader = start("await Deno.stdin.readable.pipeTo(Deno.stderr.writable)");
  await new Blob(["videos"]).stream().pipeTo(reader.stdin);
  equal(await new Response(reader.stderr).text(), "videos");
  await reader.status;

  const quitter = start("Deno.exit(3)");
  // More than any pipe holds.
  const input = new Blob([new Uint8Array(4 * 2 ** 20)]).stream();
  await rejects(input.pipeTo(quitter.stdin), Deno.errors.BrokenPipe);
  await quitter.stderr.cancel();
  equal((await quitter.status).code, 3);
  for (const { pid } of [reader, quitter]) equal(await isGroupGone(pid), true);
});

Deno.test("process group: a child can be signalled, also after it has exited", async () => {
  const child = new Deno.Command(Deno.execPath(), { args: ["eval", "setInterval(() => {}, 1000)"] })
    .spawn();
  signalChild(child, "SIGKILL");
  equal((await child.status).success, false);
  signalChild(child, "SIGKILL");
});

Deno.test({
  name: "process group: once its orphans are reaped, it no longer exists",
  ignore: Deno.build.os !== "linux",
  fn: async () => {
    using orphans = new OrphanReaper();
    const leader = new Deno.Command("sh", {
      args: ["-c", "sleep 300 & echo $!"],
      stdout: "piped",
      detached: true,
    }).spawn();
    await leader.status;
    signalGroup(leader.pid, "SIGKILL");
    const orphan = `/proc/${Number(await new Response(leader.stdout).text())}`;
    equal(await isGroupGone(leader.pid), true);
    equal(existsSync(orphan), true, "the zombie waits for this process");
    await orphans.reap(leader.pid);
    equal(existsSync(orphan), false);
  },
});
