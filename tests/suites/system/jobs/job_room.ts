/**
 * A room of three workers for crash tests, with checks for leftover files and processes between
 * jobs.
 */

import { join } from "node:path";
import { z } from "zod";
import { SILENT_LOG } from "../../../../lib/base/log.ts";
import { discoverWorkers } from "../../../../lib/remote/room/discovery.ts";
import type { Lab, LabWorker } from "../../../../lib/demo/lab/lab.ts";
import type { WorkerList } from "../../../../lib/protocol/worker/query.ts";
import { HANG_MS } from "../harness/condition.ts";
import { copyTrainer } from "../harness/copy_trainer.ts";
import { processesOf } from "../harness/process_table.ts";

/** In descending order of GPU memory. */
const NAMES = ["gpu-a", "gpu-b", "gpu-c"];
const POLL_MS = 250;

const verdictSchema = z.object({ type: z.string(), duration_ms: z.number() });

/** The three workers and their lab. */
export class JobRoom {
  readonly folder: string;
  readonly lab: Lab;
  readonly #workers = new Map<string, LabWorker>();
  readonly #trainer: readonly string[];

  private constructor(lab: Lab, trainer: readonly string[]) {
    this.folder = lab.folder;
    this.lab = lab;
    this.#trainer = trainer;
  }

  /** Starts three workers in `lab`, and waits until they are linked and idle. */
  static async fill(lab: Lab): Promise<JobRoom> {
    const room = new JobRoom(lab, await copyTrainer(lab.folder));
    await Promise.all(NAMES.map((name) => room.start(name)));
    await room.rest();
    return room;
  }

  /** The current worker processes, with the expected admin first. */
  get workers(): readonly LabWorker[] {
    return [...this.#workers.values()].sort((one, other) => one.name < other.name ? -1 : 1);
  }

  /** Starts or restarts a worker. */
  async start(name: string): Promise<void> {
    const gpuMemoryMb = 24_000 - 1_000 * NAMES.indexOf(name);
    const [worker] = await this.lab.addWorkers([{ name, gpuMemoryMb, trainer: this.#trainer }]);
    if (worker !== undefined) this.#workers.set(name, worker);
  }

  /** Returns the admin's list of workers. */
  async list(): Promise<WorkerList> {
    const { room, identity } = this.lab;
    const { signal } = new AbortController();
    return (await discoverWorkers(room, {}, { identity, log: SILENT_LOG, signal })).list;
  }

  /**
   * Waits until all workers are listed and available, and no process but theirs and the server's
   * runs.
   *
   * @throws {Error} On timeout, with the unmet condition.
   */
  async rest(): Promise<void> {
    const deadline = performance.now() + HANG_MS;
    for (;;) {
      const unrest = await this.#unrest();
      if (unrest === undefined) return;
      if (performance.now() > deadline) {
        throw new Error(`Expected a room at rest within ${HANG_MS} ms, but ${unrest}`);
      }
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }

  /**
   * Returns the final event of each job that is not in `known`, by job folder.
   *
   * @throws {Error} If a job has no final event or several, or partial uploads remain.
   */
  verdicts(known: ReadonlySet<string>): ReadonlyMap<string, string> {
    const verdicts = new Map<string, string>();
    for (const folder of below(join(this.lab.folder, "home", "workers"))) {
      const parts = below(join(folder, "parts"));
      if (parts.length > 0) throw new Error(`Parts of files are left: ${parts.join()}`);
      for (const job of below(join(folder, "jobs"))) {
        if (known.has(job)) continue;
        const events = readIfPresent(join(job, "events.jsonl")) ?? "";
        const ends = events.trim().split("\n").flatMap((line) => {
          const end = verdictSchema.safeParse(line === "" ? {} : JSON.parse(line));
          return end.success ? [end.data.type] : [];
        });
        const [verdict, ...more] = ends;
        if (verdict === undefined || more.length > 0) {
          throw new Error(`Expected one verdict in ${job}, got ${ends.join(" and ") || "none"}`);
        }
        verdicts.set(job, verdict);
      }
    }
    return verdicts;
  }

  async #unrest(): Promise<string | undefined> {
    try {
      await this.lab.listed(this.workers, HANG_MS, new AbortController().signal);
    } catch (error) {
      return String(error);
    }
    const { workers } = await this.list();
    const busy = workers.filter(({ status }) => status !== "available");
    if (busy.length > 0) {
      return busy.map(({ peer_id, status }) => `${peer_id} is ${status}`).join(", ");
    }
    const expected = new Set([this.lab.server, ...this.workers.map(({ program }) => program)].map(
      ({ pid }) => pid,
    ));
    const strangers = processesOf(this.folder).filter(({ pid }) => !expected.has(pid));
    return strangers.length === 0
      ? undefined
      : `these run: ${strangers.map(({ pid, command }) => `${pid} ${command}`).join("; ")}`;
  }
}

/** Returns the paths in `folder`, or none if it does not exist. */
function below(folder: string): readonly string[] {
  try {
    return [...Deno.readDirSync(folder)].map(({ name }) => join(folder, name));
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return [];
    throw error;
  }
}

function readIfPresent(path: string): string | undefined {
  try {
    return Deno.readTextFileSync(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}
