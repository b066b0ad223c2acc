/**
 * Tests a lab's first setup from empty home folders: `up` on one computer, `join` and `train` on
 * another.
 */

import { deepEqual, equal, match, notEqual, ok } from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { Program } from "../../../lib/demo/lab/program.ts";
import { MODEL_NAME } from "../../../lib/demo/model/output_folder.ts";
import { withFolder } from "../../support/condition.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { endsWith } from "./harness/stage.ts";
import { BIN } from "./harness/tested_program.ts";

const UP = "up --runner demo --gpu-memory 8000 --json";

Deno.test("e2e: up hosts one room across restarts, until it is deleted", () =>
  withFolder(async (cwd) => {
    await using started = new AsyncDisposableStack();
    const start = (home: string, line: string) => {
      const env = { SLEAP_RTC_HOME: join(cwd, home) };
      const program = new Program({ bin: BIN, args: line.split(" "), env, cwd });
      return started.adopt(program, async () => void await program.end());
    };
    const run = (home: string, line: string, code = 0) => endsWith(start(home, line), code);
    const up = async (options = "") => {
      const program = start("gpu", UP + options);
      const ready = await program.line(({ event }) => event === "ready", "ready", HANG_MS);
      for (const name of ["invite", "user_invite"]) {
        await Deno.writeTextFile(join(cwd, name), String(ready[name]), { mode: 0o600 });
      }
      return { program, ready };
    };

    const first = await up(" --host 127.0.0.1 --port 0 --room-name Mäuse");
    match((await run("laptop", "join user_invite")).stdout, /^Joined Mäuse .*role: user/);
    match((await run("laptop", "worker", 5)).stderr, /has the user role/);
    match((await run("laptop", "service install worker --print")).stderr, /has the user role/);
    match((await run("gpu", UP, 2)).stderr, /already running/);
    match((await run("gpu", "room leave --yes", 2)).stderr, /hosts Mäuse/);
    match((await run("gpu", "extend-room")).stdout, /never/);
    first.program.signal("SIGKILL");
    await first.program.status;

    // The server's database is lost, and `up` restores the room with its invite.
    const data = join(cwd, "gpu", "up");
    for (const name of readdirSync(data).filter((name) => name.startsWith("signaling.sqlite"))) {
      await Deno.remove(join(data, name));
    }
    const second = await up();
    match(second.program.text.stderr, /Restored it from the owner key/);
    deepEqual(second.ready, first.ready);
    match((await run("laptop", "status")).stdout, /\(role: user\)\nGPUs +1 of 1 free/);
    await run("laptop", "demo --sample labels.pkg.slp");
    await run("laptop", "train labels.pkg.slp --runner demo --epochs 2 --output model");
    ok(existsSync(join(cwd, "model", MODEL_NAME)));
    equal(JSON.parse((await run("laptop", "status --json")).stdout).jobs.length, 1);

    // The lab's shared invite is enough to back up a job from a personal invite.
    await run("gpu-2", "join invite");
    const other = start("gpu-2", "worker --runner demo --gpu-memory 1000 --json");
    const { peer_id } = await other.line(({ event }) => event === "ready", "ready", HANG_MS);
    await run("gpu", "invite --for ann --role user --output ann.invite");
    await run("laptop", "join ann.invite");
    const training = start(
      "laptop",
      "train labels.pkg.slp --runner demo --epochs 10000 --min-gpu-memory 8000",
    );
    const copies = join(cwd, "gpu-2", "workers", String(peer_id), "copies");
    const job = await eventually(
      "a backup",
      () => existsSync(copies) ? readdirSync(copies)[0] : undefined,
      HANG_MS,
    );
    await training.end();
    await run("laptop", `cancel ${job}`);
    await other.end();

    await run("gpu", "room rotate");
    equal((await second.program.end(HANG_MS)).code, 0);

    const third = await up(" --port 0");
    notEqual(third.ready["invite"], first.ready["invite"]);
    notEqual(third.ready["user_invite"], first.ready["user_invite"]);
    await run("newcomer", "join invite");
    await run("gpu", "room delete --yes");
    await endsWith(third.program, 5);

    const { ready } = await up(" --no-invite");
    notEqual(ready["room_id"], first.ready["room_id"]);
    deepEqual([ready["url"], ready["invite"]], [first.ready["url"], null]);
  }));
