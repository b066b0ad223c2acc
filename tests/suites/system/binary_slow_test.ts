/**
 * Runs the installed program as server, workers and clients in an empty folder and environment.
 * `SLEAP_RTC_E2E_BIN` names the program; otherwise the test builds the bundle.
 */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { bundleArguments } from "../../../lib/base/bundled.ts";
import type { Line, Program } from "../../../lib/demo/lab/program.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { THREADED_BYTES_MIN } from "../../../lib/files/transfer/threaded_digest.ts";
import { writeSamplePackage } from "../../../lib/sleap/labels/sample/label_writer.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { SAMPLE_CONFIG } from "../../sleap/config/sample_config.ts";
import { breakRelayedFlows } from "./harness/broken_flow.ts";
import { eventually, HANG_MS, LONG_HANG_MS, waitFor } from "./harness/condition.ts";
import { InstalledProgram } from "./harness/installed_program.ts";
import { endsWith } from "./harness/stage.ts";
import { BIN, startScript } from "./harness/tested_program.ts";
import { trained } from "./harness/training_outcome.ts";

const WORKERS = [["large", "24000"], ["middle", "16000"], ["small", "8000"]] as const;
/** About three seconds of training, which is longer than detaching and reattaching take. */
const EPOCHS = 200;
const DETACH_EPOCH = 20;
/** Optional dependencies that the bundled packages load if they are installed. */
const OPTIONAL_PACKAGES = ["bufferutil", "utf-8-validate", "supports-color"];

const discoveredSchema = z.object({
  admin_peer_id: z.string().nullable(),
  workers: z.array(z.object({ peer_id: z.string(), alive: z.boolean() })),
});

/** Returns the program that `SLEAP_RTC_E2E_BIN` names, or else builds one in `folder`. */
async function programIn(folder: string): Promise<string> {
  if (BIN !== undefined) return BIN;
  const path = join(folder, "sleap-rtc");
  const bundle = join(folder, "bundle");
  const build = startScript("scripts/bundle.ts", [bundle]);
  await endsWith(build, 0, LONG_HANG_MS).finally(() => build.end());
  const words = [Deno.execPath(), ...bundleArguments(bundle)].map((word) => `'${word}'`);
  await Deno.writeTextFile(path, `#!/bin/sh\nexec ${words.join(" ")} "$@"\n`, { mode: 0o755 });
  return path;
}

/**
 * Plants `package.json` files in the shared temporary folder, as another user could. Deno treats
 * the program as located there and searches its parent folders for packages. The files are FIFOs,
 * so a process that opens one hangs.
 */
async function plantPackages(temporary: string): Promise<void> {
  const folders = ["", ...OPTIONAL_PACKAGES.map((name) => join("node_modules", name))];
  for (const folder of folders) {
    await Deno.mkdir(join(temporary, folder), { recursive: true });
    const args = [join(temporary, folder, "package.json")];
    const { success } = await new Deno.Command("mkfifo", { args }).output();
    assert.ok(success, "mkfifo");
  }
}

/** Runs `body` with the program in an empty folder, then cleans up. */
async function withProgram(body: (program: InstalledProgram) => Promise<void>): Promise<void> {
  const root = await Deno.makeTempDir({ prefix: "sleap-rtc-e2e-" });
  try {
    const places = {
      folder: join(root, "place"),
      home: join(root, "home"),
      temporary: join(root, "tmp"),
    };
    for (const place of Object.values(places)) await Deno.mkdir(place);
    await plantPackages(places.temporary);
    const program = new InstalledProgram(await programIn(root), places);
    try {
      await body(program);
    } finally {
      await program.close();
    }
    // The program must leave no files here: another user could pre-create any predictable name.
    const left = [...Deno.readDirSync(places.temporary)].map(({ name }) => name).sort();
    assert.deepEqual(left, ["node_modules", "package.json"]);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
}

function isReady({ event }: Line): boolean {
  return event === "ready";
}

/** Starts a server on `port` (default: any free port), and returns it with its URL. */
async function startServer(
  program: InstalledProgram,
  port = "0",
): Promise<{ readonly server: Program; readonly url: string }> {
  const at = ["--host", "127.0.0.1", "--port", port];
  const server = program.start("signal", ...at, "--json", "--verbose");
  const { url } = await server.line(isReady, "that the server is ready", HANG_MS);
  return { server, url: String(url) };
}

/** Creates a room and saves its invite in the file `invite`. */
async function openRoom(program: InstalledProgram, url: string): Promise<void> {
  const created = await program.run("create-room", "--server", url, "--json");
  const { invite } = z.object({ invite: z.string() }).parse(JSON.parse(created));
  await Deno.writeTextFile(program.path("invite"), invite, { mode: 0o600 });
}

/** Starts three workers and waits for their mesh. Returns them by peer ID. */
async function startWorkers(
  program: InstalledProgram,
): Promise<ReadonlyMap<string, Program>> {
  const workers = WORKERS.map(([name, memory]) =>
    program.start(
      ...["worker", "--invite-file", "invite", "--name", name, "--gpu-memory", memory],
      ...["--runner", "demo", "--json", "--verbose"],
    )
  );
  const isMeshed = ({ event, workers }: Line) =>
    event === "mesh_complete" && workers === WORKERS.length;
  return new Map(
    await Promise.all(workers.map(async (worker): Promise<[string, Program]> => {
      const { peer_id } = await worker.line(isReady, "that the worker is ready", HANG_MS);
      await worker.line(isMeshed, "that it is linked to the 2 others", HANG_MS);
      return [String(peer_id), worker];
    })),
  );
}

/**
 * Returns whether the process may still run programs and load native code, according to its log.
 */
async function rightsOf(program: Program): Promise<readonly unknown[]> {
  const isSaid = ({ message }: Line) => message === "Permissions of this process";
  const { run_programs, load_native_code } = await program.line(isSaid, "its rights", HANG_MS);
  return [run_programs, load_native_code];
}

/** Waits until exactly `count` workers are alive and one of them is the admin. Returns its ID. */
async function adminOf(program: InstalledProgram, count: number): Promise<string> {
  return await eventually(`an admin among ${count} living workers`, async () => {
    const found = await program.run("discover", "--invite-file", "invite", "--json");
    const { admin_peer_id, workers } = discoveredSchema.parse(JSON.parse(found));
    const living = workers.filter(({ alive }) => alive).map(({ peer_id }) => peer_id);
    const isSettled = living.length === count && living.some((id) => id === admin_peer_id);
    return isSettled && admin_peer_id !== null ? admin_peer_id : undefined;
  }, HANG_MS);
}

/** Has `doctor` open a link that can only use werift. A busy machine may miss its short deadline. */
async function connectOverWerift(program: InstalledProgram): Promise<void> {
  await waitFor("a link on werift", async () => {
    const doctor = program.start("doctor", "--rtc", "werift", "--invite-file", "invite", "--json");
    await doctor.exited(HANG_MS);
    return doctor.lines.some(({ part, result }) => part === "webrtc" && result === "ok");
  });
}

/** Starts a training, detaches midway, and follows it to download the results into `model`. */
async function trainAndFollow(program: InstalledProgram, labels: string): Promise<void> {
  const room = ["--invite-file", "invite", "--json"];
  const training = ["--runner", "demo", "--epochs", String(EPOCHS), "--output", "model"];
  const client = program.start("train", labels, ...training, ...room);
  const { job_id } = await client.line(({ event }) => event === "started", "its start", HANG_MS);
  const isHalfway = ({ event, epoch }: Line) => event === "epoch" && epoch === DETACH_EPOCH;
  await client.line(isHalfway, `epoch ${DETACH_EPOCH}`, HANG_MS);
  client.signal("SIGINT");
  const { stderr } = await endsWith(client, 130);
  assert.match(stderr, new RegExp(`sleap-rtc follow ${job_id}`));

  const job = trained({ stdout: await program.run("follow", String(job_id), ...room) });
  assert.deepEqual([job.id, job.epochs], [job_id, EPOCHS]);
  assert.ok(job.last_loss < job.first_loss, `Loss ${job.first_loss} became ${job.last_loss}`);
  for (const { path, bytes, sha256 } of job.files) {
    assert.deepEqual(await digestFile(join(program.path("model"), path)), { bytes, sha256 });
  }
}

/**
 * Checks that a client drops its permission to run programs only after Python has had the chance to
 * extract frames from a large video.
 */
async function bringVideo(program: InstalledProgram): Promise<void> {
  const programs = program.path("../home/.local/bin");
  await Deno.mkdir(programs, { recursive: true });
  for (
    const [name, line] of [["sleap-nn", "echo sleap-nn 0.3.5"], [
      "python",
      '[ "$4" ] && : >"$0.ran"; exit 3',
    ]]
  ) {
    await Deno.writeTextFile(`${programs}/${name}`, `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  }
  await Deno.copyFile(fixture("flies.slp"), program.path("flies.slp"));
  await Deno.writeTextFile(program.path("flies.yaml"), SAMPLE_CONFIG);
  // Large enough to be hashed by the worker thread that is embedded in the binary.
  await Deno.writeFile(
    program.path("flies.mp4"),
    new Uint8Array(THREADED_BYTES_MIN),
  );
  const room = ["--invite-file", "invite", "--json"];
  const worker = program.start("worker", "--name", "real", "--gpu-memory", "0", ...room);
  await worker.line(isReady, "that the worker is ready", HANG_MS);
  await adminOf(program, WORKERS.length);
  await program.run("train", "flies.slp", "--config", "flies.yaml", "--dry-run", ...room);
  assert.ok(existsSync(join(programs, "python.ran")), "Python was not started");
  worker.signal("SIGTERM");
  await endsWith(worker, 0);
}

Deno.test("binary: server, room, workers, train, follow, a dead admin, track, top, demo, a dead server", () =>
  withProgram(async (program) => {
    const { server, url } = await startServer(program);
    // Without its guard, a server on Deno 2.7 crashes here with `BrokenPipe`.
    await breakRelayedFlows(url, 8);
    await openRoom(program, url);
    const workers = await startWorkers(program);
    assert.deepEqual(await rightsOf(server), [false, false]);
    for (const worker of workers.values()) assert.deepEqual(await rightsOf(worker), [true, true]);
    const client = program.start("discover", "--invite-file", "invite", "--verbose");
    assert.deepEqual(await rightsOf(client), [false, false]);
    const labels = program.path("labels.pkg.slp");
    await writeSamplePackage(labels, { frames: 20, seed: 1, width: 96, height: 96 });
    await trainAndFollow(program, labels);

    const admin = await adminOf(program, WORKERS.length);
    workers.get(admin)?.signal("SIGKILL");
    const next = await adminOf(program, WORKERS.length - 1);
    assert.notEqual(next, admin);

    const prediction = ["--runner", "demo", "--model", "model", "--output", "predictions"];
    await program.run("track", labels, ...prediction, "--invite-file", "invite");
    assert.ok((await Deno.stat(program.path("predictions/predictions.slp"))).size > 0);
    const page = await program.run("top", "--once", "--invite-file", "invite");
    assert.match(page, /^3 workers, 2 of 2 GPUs free/);
    await connectOverWerift(program);

    // The demo below takes long enough for every timeout of the refused connections to expire.
    server.signal("SIGKILL");
    const shown = await program.run("demo", "--rtc", "werift", "--json");
    assert.equal(JSON.parse(shown).ok, true);

    const { server: restarted } = await startServer(program, new URL(url).port);
    assert.equal(await adminOf(program, WORKERS.length - 1), next);
    await bringVideo(program);

    for (const [id, worker] of workers) {
      worker.signal("SIGTERM");
      if (id === admin) continue;
      // A worker that gives up on a hung step also exits with code 0.
      assert.doesNotMatch((await endsWith(worker, 0)).stderr, /shutdown_wait_expired/);
    }
    restarted.signal("SIGTERM");
    await endsWith(restarted, 0);
  }));
