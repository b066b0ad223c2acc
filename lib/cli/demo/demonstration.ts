/** Runs the demo's seven steps with real processes, checks each result, and cleans up. */

import { basename, join } from "node:path";
import { SILENT_LOG } from "../../base/log.ts";
import { UsageError } from "../../base/usage_error.ts";
import { onAbort } from "../../os/deadline.ts";
import { count, formatBytes, formatLoss } from "../../text/amount.ts";
import { addMs, msBetween } from "../../base/time.ts";
import type { FinishedRun } from "../../remote/run/following.ts";
import { discoverWorkers } from "../../remote/room/discovery.ts";
import type { Discovery } from "../../remote/room/session.ts";
import { Lab, type LabWorker, STEP_MS_MAX } from "../../demo/lab/lab.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import type { BackendName } from "../../net/link/lifecycle/link.ts";
import { systemClock } from "../../os/clock.ts";
import { delay } from "../../os/pause.ts";
import type { FileEntry } from "../../protocol/job/manifest.ts";
import { inspectPackage } from "../../sleap/labels/training_package.ts";
import { LabelsRefused } from "../../sleap/labels/slp/refusal.ts";
import type { Io } from "../terminal/io.ts";
import { workerLines } from "../view/worker_table.ts";
import { DemoTraining } from "./demo_training.ts";
import { Narrator } from "./narrator.ts";
import type { DemoRequest } from "./request.ts";

/** The report of a successful demo. Times are in milliseconds. */
interface DemoReport {
  readonly ok: true;
  /** From the last worker joining the room until the mesh is complete. */
  readonly mesh_ms: number;
  /** From the discovery request to the admin's response. */
  readonly discovery_ms: number;
  readonly job: {
    readonly id: string;
    readonly worker: string;
    readonly epochs: number;
    readonly first_loss: number;
    readonly last_loss: number;
    readonly files: readonly FileEntry[];
  };
  /** From killing the admin until both other workers follow the same new one. */
  readonly reelection_ms: number;
  readonly rtc: BackendName;
}

const WORKERS = [
  { name: "gpu-24gb", gpuMemoryMb: 24_000 },
  { name: "gpu-16gb", gpuMemoryMb: 16_000 },
  { name: "gpu-8gb", gpuMemoryMb: 8_000 },
] as const;
/** The pause before the admin is asked again. */
const ASK_AGAIN_MS = 100;
const STEPS = 7;

/**
 * Runs the demo. Only the results folder is left behind.
 *
 * @throws {Error} If a check fails.
 * @throws The interruption's reason, if interrupted.
 */
export async function showDemo(request: DemoRequest, io: Io): Promise<DemoReport> {
  if (request.file !== undefined) await requirePackage(request.file);
  const interruption = io.interruption();
  // Trap a second Ctrl-C too, so that this process lives to stop its children.
  io.secondInterrupt();
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-demo-" });
  try {
    return await new Demonstration(request, folder, io).run();
  } finally {
    await Deno.remove(folder, { recursive: true });
    if (interruption.aborted) {
      io.err("\nStopped all demo processes and removed their temporary files");
    }
  }
}

/**
 * Validates the training package before any process starts.
 *
 * @throws {UsageError} If it cannot be trained on.
 */
async function requirePackage(path: string): Promise<void> {
  try {
    await inspectPackage(path);
  } catch (cause) {
    if (!(cause instanceof LabelsRefused)) throw cause;
    throw new UsageError(cause.message, { cause, kind: "bad_input" });
  }
}

/** One run of the demo. */
class Demonstration {
  readonly #request: DemoRequest;
  readonly #folder: string;
  readonly #io: Io;
  readonly #narrator: Narrator;
  readonly #signal: AbortSignal;

  /** @param folder An empty folder for everything but the results. */
  constructor(request: DemoRequest, folder: string, io: Io) {
    this.#request = request;
    this.#folder = folder;
    // With --json, standard output carries only the report.
    this.#io = request.json
      ? { ...io, out: io.err, draw: () => {}, isTerminal: false, isColored: false }
      : io;
    this.#narrator = new Narrator(this.#io, systemClock, STEPS);
    this.#signal = io.interruption();
  }

  async run(): Promise<DemoReport> {
    this.#narrator.say(
      "This demo runs a lab on your computer for about ten seconds. " +
        "Lines with $ are commands you can type.",
    );
    this.#narrator.step("Start a signaling server and create a room");
    const lab = await Lab.open(this.#folder, this.#request.rtc);
    try {
      const { server, roomId } = lab.room;
      const { hostname, port } = new URL(server);
      this.#narrator.command(`sleap-rtc signal --host ${hostname} --port ${port}`);
      this.#narrator.command(`sleap-rtc create-room --server ${server}`);
      this.#narrator.passed(`Room ${roomId}; its secret never reaches the server`);
      const { report, folder } = await this.#play(lab);
      this.#narrator.say("");
      this.#narrator.passed(
        `Everything worked, in ${this.#narrator.elapsed}: ${summaryOf(report)}`,
      );
      this.#narrator.say(
        `The model is saved in ${basename(folder)}. You can delete it at any time.`,
      );
      this.#narrator.say("To set up your own lab: sleap-rtc up");
      return report;
    } finally {
      await lab.close();
    }
  }

  async #play(lab: Lab): Promise<{ readonly report: DemoReport; readonly folder: string }> {
    const { workers, mesh_ms } = await this.#formMesh(lab);
    this.#narrator.step("List the workers");
    const discovery_ms = await this.#discoverAll(lab, workers);
    const { result, rtc } = await new DemoTraining(lab, {
      request: this.#request,
      folder: this.#folder,
      io: this.#io,
      narrator: this.#narrator,
      signal: this.#signal,
    }).show();
    const { jobId: id, worker, epochs, files, folder } = result;
    const losses = lossesOf(result);
    await this.#checkResults(result);
    const reelection_ms = await this.#killAdmin(lab, workers);
    const job = { id, worker, epochs, ...losses, files };
    const report = { ok: true, mesh_ms, discovery_ms, job, reelection_ms, rtc } as const;
    return { report, folder };
  }

  async #formMesh(lab: Lab): Promise<{ workers: readonly LabWorker[]; mesh_ms: number }> {
    this.#narrator.step("Start three workers");
    for (const { name, gpuMemoryMb } of WORKERS) {
      this.#narrator.command(
        `sleap-rtc worker --runner demo --name ${name} --gpu-memory ${gpuMemoryMb}`,
      );
    }
    const workers = await this.#unlessAborted(lab.addWorkers(WORKERS));
    const startedAt = systemClock.now();
    await this.#unlessAborted(lab.meshed(workers, STEP_MS_MAX));
    const mesh_ms = rounded(msBetween(startedAt, systemClock.now()));
    const after = `${mesh_ms} ms after the last one joined`;
    await lab.listed(workers, STEP_MS_MAX, this.#signal, { mayServerAnswer: false });
    this.#narrator.passed(
      `Full mesh: each worker is connected to the other ${workers.length - 1}, ${after}`,
    );
    return { workers, mesh_ms };
  }

  /** Prints the output of `sleap-rtc discover`, and checks that exactly `expected` are alive. */
  async #discoverAll(lab: Lab, expected: readonly LabWorker[]): Promise<number> {
    this.#narrator.command("sleap-rtc discover");
    const discovery = await this.#discover(lab);
    const lines = workerLines(discovery.list, discovery, this.#io);
    for (const line of lines) this.#io.out(line);
    const living = discovery.list.workers.filter((worker) => worker.alive);
    const missing = expected.filter(({ peerId }) => !living.some((w) => w.peer_id === peerId));
    if (missing.length > 0 || living.length !== expected.length) {
      throw new Error(
        `The room should have ${count(expected.length, "active worker")}, but it has ` +
          `${living.length}`,
      );
    }
    const admin = expected.find(({ peerId }) => peerId === discovery.list.admin_peer_id);
    const tookMs = rounded(discovery.tookMs);
    this.#narrator.passed(
      `${admin?.name}, which the workers elected as their admin, answered in ${tookMs} ms`,
    );
    return tookMs;
  }

  /** Returns the admin's answer. On a busy computer, it can be so late that the server answers. */
  async #discover({ room, identity }: Lab): Promise<Discovery> {
    const options = { identity, log: SILENT_LOG, signal: this.#signal };
    const deadline = addMs(systemClock.now(), STEP_MS_MAX);
    while (systemClock.now() < deadline) {
      const discovery = await discoverWorkers(room, {}, options);
      if (discovery.via === "admin") return discovery;
      await delay(ASK_AGAIN_MS, this.#signal);
    }
    throw new Error("The server answered instead of the room's admin worker");
  }

  /** Rereads the results from disk and verifies their checksums. */
  async #checkResults({ folder, files }: FinishedRun): Promise<void> {
    this.#narrator.step("Verify the downloaded results");
    for (const { path, bytes, sha256 } of files) {
      const found = await digestFile(join(folder, path));
      if (found.sha256 !== sha256) {
        throw new Error(`${path} has SHA-256 ${found.sha256} instead of ${sha256}`);
      }
      this.#narrator.say(`  ${path}  ${formatBytes(bytes)}  SHA-256 ${sha256.slice(0, 16)}…`);
    }
    this.#narrator.passed("Every file matches the worker's SHA-256 checksum");
  }

  async #killAdmin(lab: Lab, workers: readonly LabWorker[]): Promise<number> {
    const { admin_peer_id } = (await this.#discover(lab)).list;
    const admin = workers.find(({ peerId }) => peerId === admin_peer_id);
    if (admin === undefined) {
      throw new Error(
        `The admin worker (${admin_peer_id ?? "none"}) is not one of the demo's workers`,
      );
    }
    this.#narrator.step(`Kill the admin worker, ${admin.name}`);
    this.#narrator.command(`kill -9 ${admin.program.pid}`);
    const others = workers.filter((worker) => worker !== admin);
    const killedAt = systemClock.now();
    const elections = others.map(({ program }) => newAdmin(program, admin));
    admin.program.signal("SIGKILL");
    const elected = await this.#unlessAborted(Promise.all(elections));
    const reelection_ms = rounded(msBetween(killedAt, systemClock.now()));
    const [first, ...rest] = elected;
    if (first === undefined || rest.some((other) => other !== first)) {
      throw new Error(`The workers elected more than one admin: ${elected.join(" and ")}`);
    }
    const after = `${reelection_ms} ms after the kill`;
    const next = others.find(({ peerId }) => peerId === first)?.name ?? first;
    this.#narrator.passed(`The other ${others.length} workers elected ${next}, ${after}`);
    // The workers agree on the new admin before the server has received its claim.
    await lab.listed(others, STEP_MS_MAX, this.#signal, { mayServerAnswer: false });
    await this.#discoverAll(lab, others);
    return reelection_ms;
  }

  /** Waits for `promise`, or rejects on Ctrl-C. */
  async #unlessAborted<T>(promise: Promise<T>): Promise<T> {
    const signal = this.#signal;
    const aborted = Promise.withResolvers<never>();
    using _abort = onAbort(signal, () => aborted.reject(signal.reason));
    return await Promise.race([promise, aborted.promise]);
  }
}

/** Resolves with the admin that `program` follows next. */
async function newAdmin(program: LabWorker["program"], former: LabWorker): Promise<string> {
  const line = await program.line(
    ({ event, admin_peer_id }) => event === "admin_elected" && admin_peer_id !== former.peerId,
    "a new admin",
    STEP_MS_MAX,
    program.lines.length,
  );
  return String(line["admin_peer_id"]);
}

/**
 * Returns the first and last loss.
 *
 * @throws {Error} If the loss did not decrease.
 */
function lossesOf({ firstLoss, lastLoss }: FinishedRun) {
  if (firstLoss === undefined || lastLoss === undefined) {
    throw new Error("The trainer did not report a loss");
  }
  if (lastLoss < firstLoss) return { first_loss: firstLoss, last_loss: lastLoss };
  throw new Error(`The loss did not decrease: it went from ${firstLoss} to ${lastLoss}`);
}

function summaryOf({ mesh_ms, discovery_ms, reelection_ms, job, rtc }: DemoReport): string {
  const { epochs, first_loss, last_loss } = job;
  const losses = `loss ${formatLoss(first_loss)} → ${formatLoss(last_loss)}`;
  return [
    `mesh ${mesh_ms} ms`,
    `discovery ${discovery_ms} ms`,
    `${epochs} epochs with ${losses}`,
    `re-election ${reelection_ms} ms`,
    `connected over ${rtc}`,
  ].join(", ");
}

function rounded(durationMs: number): number {
  return Math.round(durationMs * 10) / 10;
}
