/**
 * Tests sharing a GPU between people on separate machines: limits, a hold, fair ordering and the
 * usage records.
 */

import { deepEqual, doesNotMatch, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { RoomOwner } from "../../../lib/remote/room/room_owner.ts";
import type { Program } from "../../../lib/demo/lab/program.ts";
import type { InviteRole } from "../../../lib/protocol/member/invite_role.ts";
import { encodeInvite } from "../../../lib/protocol/signal/invite.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { allowOtherComputers } from "./harness/sandbox_consent.ts";
import { slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";

const MAIN = fileURLToPath(new URL("../../../main.ts", import.meta.url));

/** Creates a machine with its own installation folder and a personal invite for `name`. */
async function machine(stage: Stage, name: string, role: InviteRole = "user") {
  const owner = new RoomOwner(stage.lab.room, new AbortController().signal);
  const invite = await owner.invite({ name, uses: null, expires_at: null, role });
  const env = { SLEAP_RTC_INVITE: encodeInvite(invite), SLEAP_RTC_HOME: join(stage.folder, name) };
  if (role === "worker") await allowOtherComputers(env.SLEAP_RTC_HOME);
  const start = (args: readonly string[], bin?: string) =>
    stage.lab.start(args, env, undefined, bin);
  const run = async (words: string, code = 0) => {
    const { stdout, stderr } = await endsWith(start(words.split(" ")), code, HANG_MS);
    return `${stdout}\n${stderr}`;
  };
  return { start, run, invite, home: env.SLEAP_RTC_HOME };
}

function said(program: Program, wanted: string) {
  return program.line(({ event }) => event === wanted, wanted, HANG_MS);
}

/** Makes a program whose wall clock is an hour behind. */
async function slowClockProgram({ folder }: Stage): Promise<string> {
  const program = join(folder, "slow-clock");
  const preload = join(folder, "slow_clock.js");
  await Deno.writeTextFile(preload, "const { now } = Date; Date.now = () => now() - 3_600_000;");
  const command = `'${Deno.execPath()}' run -qA --preload '${preload}' '${MAIN}'`;
  await Deno.writeTextFile(program, `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  return program;
}

Deno.test("e2e: people share a GPU by the rules, and the record outlives the worker that wrote it", () =>
  onStage("auto", async (stage) => {
    const ann = await machine(stage, "ann");
    const ben = await machine(stage, "ben");
    const cat = await machine(stage, "cat");
    const first = await machine(stage, "first", "worker");
    const second = await machine(stage, "second", "worker");
    const worker = ["worker", "--json", "--drain-timeout", "0", ...await slowTrainer(stage)];
    const gpu = first.start([...worker, "--name", "gpu-1"]);
    const file = await stage.package();
    const train = async (person: typeof ann, name: string, ...more: string[]) =>
      person.start([
        "train",
        file,
        "--json",
        "--output",
        name,
        ...await slowTraining(stage, 1, name),
        ...more,
      ]);
    await said(gpu, "ready");

    await endsWith(stage.lab.start(["limits", "ben", "--high", "0"]), 0, HANG_MS);
    const until = new Date(Date.now() + 2 * 3_600_000).toTimeString().slice(0, 5);
    match(
      await cat.run(`hold gpu-1 --until ${until}`),
      new RegExp(`held for cat until \\S+ ${until}`),
    );
    const queued = [];
    for (
      const [person, name, priority, position, rank] of [
        [ann, "ann-1", "normal", 1, undefined],
        [ann, "ann-2", "normal", 2, undefined],
        [ben, "ben-1", "high", 2, "no high-priority hours left"],
        [second, "urgent", "high", 1, "high priority"],
      ] as const
    ) {
      const client = await train(person, name, "--priority", priority);
      const waiting = await said(client, "waiting");
      deepEqual([waiting["position"], waiting["rank"]], [position, rank], name);
      match(JSON.stringify(waiting), /is held by cat/);
      queued.push(client);
    }
    await endsWith(await train(cat, "cat-1"), 0, HANG_MS);
    await cat.run("hold gpu-1 --end");
    for (const client of queued) await endsWith(client, 0, HANG_MS);

    const heir = second.start([...worker, "--name", "gpu-2"], await slowClockProgram(stage));
    const records = join(second.home, "records", stage.lab.room.roomId);
    const hasRecorded = (text: string) =>
      new Deno.Command("grep", { args: ["-rq", text, records] }).outputSync().success;
    await said(heir, "ready");
    await eventually(
      "a copy of the ledger",
      () => hasRecorded("ann-2") && hasRecorded("compared") || undefined,
      HANG_MS,
    );
    const timeline = await ann.run("timeline --merge");
    match(
      timeline,
      /gpu-1 +cat holds[^]*from ann ended[^]*gpu-2 +The worker started[^]*gpu-2 was (1h|59m)/,
    );
    gpu.signal("SIGKILL");
    await said(heir, "peer_dead");

    const { jobs } = JSON.parse(await ben.run("history --json"));
    deepEqual(
      jobs.reverse().map((job: Record<string, unknown>) =>
        `${job["run_name"]} ${job["person"]} ${job["is_high"]}`
      ),
      [
        "cat-1 cat false",
        "urgent second true",
        "ann-1 ann false",
        "ben-1 ben false",
        "ann-2 ann false",
      ],
    );
    match(
      await ben.run(`results ${jobs[0].job_id} --output theirs`, 6),
      /^Error: job-\w+ belongs to someone else\. Only cat can download it\.$/m,
    );
    await first.run("support-bundle --offline --output first.json");
    await ann.run("support-bundle --output ann.json");
    const bundle = await Deno.readTextFile(join(stage.folder, "ann.json"));
    doesNotMatch(bundle, new RegExp(`${ann.invite.token}|${ann.invite.secret}|sleap1\\.`));
    ok(
      ["version", "settings", "doctor", "room", "ledger"].every((part) =>
        part in JSON.parse(bundle)
      ),
    );
    match(
      await cat.run("timeline --merge first.json ann.json"),
      /from ann ended[^]*gpu-2 +gpu-1 is not responding/,
    );

    await stage.lab.killServer();
    match(await ben.run("usage"), /^ann .* <0\.1 +2 +0$[^]*Connecting to workers directly/m);
    heir.signal("SIGKILL");
    await heir.status;
    match(await ben.run("usage"), /^ann .* <0\.1 +2 +0$[^]*this computer's copy/m);
  }));
