/** The computers of a day. Each has its own key, processes and disk. */

import { join, relative } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Lab } from "../../../../lib/demo/lab/lab.ts";
import type { Program } from "../../../../lib/demo/lab/program.ts";
import { namesIn, removeTree } from "../../../../lib/os/folder_content.ts";
import { waitFor } from "../harness/condition.ts";
import { processesOf, type ProcessRow } from "../harness/process_table.ts";
import { Disk } from "./disks.ts";
import { filesBelow } from "./project.ts";

/** For a worker to start or to leave, on a busy machine. */
const WORKER_MS = 60_000;
/** Between the signals of a shutdown. It is longer than a supervisor waits for its own. */
const SHUTDOWN_GAP_MS = 1_000;

/** Any computer. */
export class Machine {
  readonly name: string;
  readonly disk: Disk;
  /** Its `SLEAP_RTC_HOME`. */
  readonly home: string;
  readonly invite: string;
  isPaused = false;
  readonly #lab: Lab;
  readonly #folder: string;

  /** @param home Relative to the machine's folder, in which the disk is `disk`. */
  constructor(lab: Lab, { name, invite, home }: Record<"name" | "invite" | "home", string>) {
    this.#lab = lab;
    this.#folder = join(lab.folder, "machines", name, "/");
    this.name = name;
    this.invite = invite;
    this.disk = new Disk(join(this.#folder, "disk"));
    this.home = join(this.#folder, home);
  }

  /** Whether any of its processes runs. */
  get isBusy(): boolean {
    return processesOf(this.#folder).length > 0;
  }

  /** Starts a command with `--json`. */
  start(
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ): Program {
    const own = { SLEAP_RTC_HOME: this.home, SLEAP_RTC_INVITE: this.invite };
    return this.#lab.start([...args, "--json"], { ...own, ...env }, this.name);
  }

  pause(): void {
    this.signal("SIGSTOP");
    this.isPaused = true;
  }

  resume(): void {
    if (this.isPaused) this.signal("SIGCONT");
    this.isPaused = false;
  }

  /** Kills all its processes. They are stopped first, so that none sees another die. */
  async powerOff(): Promise<void> {
    this.pause();
    await waitFor(`the end of ${this.name}'s processes`, () => this.signal("SIGKILL") === 0);
    this.isPaused = false;
  }

  /** Signals its processes, or the chosen ones, and returns their number. */
  protected signal(signal: Deno.Signal, isChosen = (_: ProcessRow) => true): number {
    const processes = processesOf(this.#folder).filter(isChosen);
    for (const { pid } of processes) {
      try {
        Deno.kill(pid, signal);
      } catch (error) {
        if (!(error instanceof Deno.errors.NotFound)) throw error;
      }
    }
    return processes.length;
  }
}

/** A computer that runs a worker. Only the worker's folder is on its disk. */
export class WorkerMachine extends Machine {
  readonly folder: string;
  /** Every process that was the worker, oldest first. */
  readonly programs: Program[] = [];
  /** The worker's processes that exited although nothing ended them. */
  readonly crashed: Program[] = [];
  peerId = "";
  /** Whether it was kicked or retired, and must not start again. */
  isRemoved = false;
  readonly #args: readonly string[];
  readonly #env: Readonly<Record<string, string>>;
  #running: Program | undefined;

  constructor(lab: Lab, { name, invite, args, env }: {
    readonly name: string;
    readonly invite: string;
    readonly args: readonly string[];
    readonly env: Readonly<Record<string, string>>;
  }) {
    super(lab, { name, invite, home: "home" });
    this.folder = join(this.disk.path, "worker");
    this.#args = ["worker", "--name", name, "--folder", this.folder, ...args];
    this.#env = env;
  }

  /** Whether the worker has joined the room, and should answer. */
  get isUp(): boolean {
    return !this.isPaused && !this.isRemoved &&
      (this.#running?.lines.some(({ event }) => event === "ready") ?? false);
  }

  /** Starts the worker unless it runs. Resolves when it is ready, has exited, or `limitMs` has passed. */
  async boot(limitMs = WORKER_MS): Promise<void> {
    this.resume();
    if (this.isRemoved) return;
    const program = this.#running ?? this.#launch();
    const deadline = performance.now() + limitMs;
    await waitFor(
      `the start of ${this.name}`,
      () => this.isUp || this.#running !== program || performance.now() > deadline,
    );
    const ready = program.lines.find(({ event }) => event === "ready");
    if (ready !== undefined) this.peerId = String(ready["peer_id"]);
  }

  /** Ends the worker's own process. */
  async end(signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    const program = this.#running;
    this.#running = undefined;
    this.resume();
    // `end` sends the SIGTERM. A second one would tell the worker to skip its handover.
    if (signal === "SIGKILL") program?.signal(signal);
    await program?.end(WORKER_MS);
  }

  /** Sends SIGTERM to every process, first to one kind. Those that do not exit are killed. */
  async shutDown(first: "worker" | "supervisors" | "trainers"): Promise<void> {
    this.resume();
    const isWorker = ({ command }: ProcessRow) => command.includes(" worker --name ");
    const isSupervisor = ({ command }: ProcessRow) => command.includes(" trainer-supervisor ");
    if (first === "worker") {
      await this.end("SIGTERM");
    } else {
      const areSupervisors = first === "supervisors";
      this.signal("SIGTERM", (one) => !isWorker(one) && isSupervisor(one) === areSupervisors);
    }
    await delay(SHUTDOWN_GAP_MS);
    this.signal("SIGTERM", (one) => !isWorker(one));
    await this.end("SIGTERM");
    await delay(SHUTDOWN_GAP_MS);
    await this.powerOff();
  }

  override powerOff(): Promise<void> {
    this.#running = undefined;
    return super.powerOff();
  }

  /** Deletes the worker's folder, as a purge of scratch space does. */
  async wipe(): Promise<void> {
    await this.powerOff();
    await removeTree(this.folder);
  }

  /** Uses up the share of the disk that kept jobs may take, with a sparse file. */
  async fillQuota(): Promise<void> {
    await Deno.mkdir(join(this.folder, "copies"), { recursive: true });
    using file = await Deno.create(this.#ballast);
    await file.truncate(100e9);
  }

  /** Undoes both {@linkcode fillQuota} and a full disk. */
  async free(): Promise<void> {
    await removeTree(this.#ballast);
    await this.disk.free();
  }

  /** Returns the files of all task journals. */
  journals(): Promise<string[]> {
    return filesBelow(join(this.folder, "tasks"));
  }

  /** Damages the uploaded inputs of the tasks that it keeps, and returns the IDs of those tasks. */
  async damageInputs(): Promise<string[]> {
    const paths = await this.#filesOf("copies", "", "inputs");
    await zeroFill(paths);
    return [...new Set(paths.map((path) => relative(this.folder, path).split("/")[1] ?? ""))];
  }

  /** Returns the results that it has of a job. */
  results(jobId: string): Promise<string[]> {
    return this.#filesOf("jobs", jobId, "output");
  }

  async #filesOf(area: string, jobId: string, part: string): Promise<string[]> {
    const names = (await namesIn(join(this.folder, area))).filter((one) => one.startsWith(jobId));
    const folders = names.toSorted().map((name) => join(this.folder, area, name, part));
    return (await Promise.all(folders.map(filesBelow))).flat();
  }

  get #ballast(): string {
    return join(this.folder, "copies", "ballast");
  }

  #launch(): Program {
    const program = this.#running = this.start(this.#args, this.#env);
    this.programs.push(program);
    program.status.then(() => {
      if (this.#running !== program) return;
      this.#running = undefined;
      // A worker may refuse to start on a full disk or without its share.
      const wasReady = program.lines.some(({ event }) => event === "ready");
      if (wasReady && !this.isRemoved) this.crashed.push(program);
    });
    return program;
  }
}

/** Replaces the content of files with zeros, as a failing disk can. */
export async function zeroFill(paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    try {
      using file = await Deno.open(path, { write: true });
      await file.write(new Uint8Array((await file.stat()).size));
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
  }
}
