/** Tests supervisors that serve several runs in turn. */

import { deepEqual, equal, notEqual } from "node:assert/strict";
import { join } from "node:path";
import { RunFolder } from "../../../lib/files/jobs/run_folder.ts";
import { isGroupGone } from "../../../lib/os/platform/process_group.ts";
import { SupervisorPool } from "../../../lib/worker/trainer/supervisor_process.ts";

const ignore = Deno.build.os === "windows";

/** Returns a pool, and a function that starts a shell script under one of its supervisors. */
async function scene(stack: AsyncDisposableStack) {
  const root = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(root, { recursive: true }));
  const pool = new SupervisorPool();
  stack.defer(() => pool.close());
  const start = async (name: string, script: string) => {
    const run = new RunFolder(join(root, name));
    const command = { executable: "/bin/sh", args: ["-c", script], environment: {} };
    await run.create({ ...command, folder: root, started_at_ms: 0 });
    return { run, ...await pool.supervise(run, Deno.env.toObject()) };
  };
  return { root, pool, start };
}

Deno.test("a supervisor takes the next run, unless it has died", { ignore }, async () => {
  await using stack = new AsyncDisposableStack();
  const { pool, start } = await scene(stack);
  const first = await start("a", "exit 0");
  await first.over;
  await Deno.remove(first.run.path, { recursive: true });
  const second = await start("b\nc", "exit 3");
  await second.over;
  equal(second.pid, first.pid);
  equal(await second.run.isSupervised(), false);
  const end = await second.run.end();
  equal(end?.type === "exited" && end.exit_code, 3);

  Deno.kill(first.pid, "SIGTERM");
  equal(await isGroupGone(first.pid), true);
  const third = await start("d", "exit 0");
  await third.over;
  notEqual(third.pid, first.pid);
  equal((await third.run.end())?.type, "exited");
  await pool.close();
  equal(await isGroupGone(third.pid), true);
});

Deno.test("a supervisor that is left records its run's end, and exits", { ignore }, async () => {
  await using stack = new AsyncDisposableStack();
  const { root, start } = await scene(stack);
  const left = await start("a", "until [ -e go ]; do /bin/sleep 0.05; done");
  left.leave();
  await Deno.writeTextFile(join(root, "go"), "");
  // An unreferenced child alone would let the event loop end.
  const alive = setInterval(() => {}, 1_000);
  await left.over.finally(() => clearInterval(alive));
  deepEqual([(await left.run.end())?.type, await isGroupGone(left.pid)], ["exited", true]);
});
