/**
 * Starts, signals and waits for a process together with its descendants. That is a process group on
 * Linux and macOS, and a job object on Windows. Both are named by the first process.
 */

import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import process from "node:process";
import type { Writable } from "node:stream";
import { JobObject } from "./job_object.ts";
import { PLATFORM } from "./platform.ts";
import { readProcFile } from "./proc_file.ts";
import { WindowsPipe } from "./windows_pipe.ts";

/** Time for killed processes to exit. One that is blocked on disk I/O can be slow. */
const GROUP_GONE_MS = 5_000;
const GROUP_POLL_MS = 20;
/** Most groups end just after their leader. Waiting saves reading every process's state. */
const GROUP_EXIT_MS = 5;
const HAS_GROUPS = PLATFORM.processTrees === "group";

/** The job objects that this process has made, by their first process. */
const jobObjects = new Map<number, JobObject>();

/** How to start the first process of a group. */
export interface GroupOptions {
  readonly args: readonly string[];
  readonly cwd?: string;
  /** The whole environment. Default: that of this process. */
  readonly env?: Readonly<Record<string, string>>;
  readonly stdin: "null" | "piped";
  readonly stdout: "null" | "piped";
}

/** The first process of a group. Only streams that are piped may be used. */
export interface GroupLeader {
  readonly pid: number;
  readonly stdin: WritableStream<Uint8Array>;
  readonly stdout: ReadableStream<Uint8Array>;
  readonly stderr: ReadableStream<Uint8Array>;
  readonly status: Promise<{ readonly code: number; readonly signal: string | null }>;
}

/**
 * Starts `program` in a new group, which has no window and does not get this terminal's Ctrl-C.
 *
 * @throws {Error} If the program is missing or cannot be run.
 */
export function startGroup(program: string, options: GroupOptions): GroupLeader {
  if (!HAS_GROUPS) return startInJobObject(program, options);
  return new Deno.Command(program, {
    ...options,
    args: [...options.args],
    clearEnv: options.env !== undefined,
    stderr: "piped",
    detached: true,
  }).spawn();
}

/**
 * Only Node's `spawn` can ask for a console without a window. `detached` would give the process no
 * console, and Windows would then open a window for each of its children.
 */
function startInJobObject(program: string, options: GroupOptions): GroupLeader {
  const { args, cwd, env } = options;
  using stdout = options.stdout === "piped" ? new WindowsPipe() : undefined;
  using stderr = new WindowsPipe();
  const child = spawn(program, args, {
    cwd,
    env,
    stdio: [
      options.stdin === "piped" ? "pipe" : "ignore",
      stdout?.descriptor ?? "ignore",
      stderr.descriptor,
    ],
    windowsHide: true,
  });
  const job = new JobObject();
  const { pid } = child;
  const status = new Promise<Awaited<GroupLeader["status"]>>((resolve) => {
    child.once("exit", (code) => resolve({ code: code ?? 1, signal: null }));
    child.once("error", () => resolve({ code: 1, signal: null }));
  });
  try {
    if (pid === undefined) {
      throw existsSync(program)
        ? new Error(`Windows cannot run ${program}`)
        : new Deno.errors.NotFound(`${program} does not exist`);
    }
    job.add(pid);
  } catch (error) {
    child.kill();
    job.closeIfEmpty();
    throw error;
  }
  jobObjects.set(pid, job);
  return {
    pid,
    stdin: child.stdin === null ? new WritableStream() : toWebSink(child.stdin),
    stdout: stdout?.output ?? ReadableStream.from([]),
    stderr: stderr.output,
    status: status.finally(() => job.closeIfEmpty()),
  };
}

/** Fails as Deno's own streams do if the process has stopped reading. */
function toWebSink(stream: Writable): WritableStream<Uint8Array> {
  const failed = new Promise<Error>((resolve) => stream.on("error", resolve));
  return new WritableStream({
    async write(chunk) {
      const written = new Promise<unknown>((resolve) => stream.write(chunk, resolve));
      const cause = await Promise.race([written, failed]);
      if (cause) throw new Deno.errors.BrokenPipe("The process has closed its input", { cause });
    },
    close: () => void stream.end(),
  });
}

/**
 * On Windows, makes all descendants of this process end with it. That includes any that a group's first
 * process starts in the moment before it is added to its job object.
 */
export function bindDescendants(): void {
  if (HAS_GROUPS) return;
  const job = new JobObject();
  job.add(Deno.pid);
  jobObjects.set(Deno.pid, job);
}

/** Sends `signal` to a child, unless it has exited. Its `status` may not show that yet. */
export function signalChild(child: Pick<Deno.ChildProcess, "kill">, signal: Deno.Signal): void {
  try {
    child.kill(signal);
  } catch (error) {
    // Deno reports a child that it has already reaped with a TypeError.
    if (!(error instanceof TypeError || error instanceof Deno.errors.NotFound)) throw error;
  }
}

/** Sends `signal` to the group of `pid`, if any of it is left. On Windows every signal kills. */
export function signalGroup(pid: number, signal: Deno.Signal): void {
  const job = jobObjects.get(pid);
  if (job !== undefined) job.kill();
  else signalIfAlive(HAS_GROUPS ? -pid : pid, signal);
}

/** Signals every member of the group except its leader. Does nothing without `/proc`. */
export async function signalFollowers(leader: number, signal: Deno.Signal): Promise<void> {
  for (const pid of await groupMembers(leader)) if (pid !== leader) signalIfAlive(pid, signal);
}

/** Sends `signal` to a process and its descendants, but not to the rest of its group. On Windows it kills. */
export async function signalTree(
  root: number,
  signal: Deno.Signal,
  platform = PLATFORM,
): Promise<void> {
  if (platform.processTrees !== "group") {
    await new Deno.Command("taskkill", { args: ["/T", "/F", "/PID", String(root)] }).output();
    return;
  }
  const all = platform.hasProc ? await processesInProc() : await processesByPs();
  const tree = new Set([root]);
  for (const member of tree) {
    for (const { pid, parent } of all) if (parent === member) tree.add(pid);
  }
  for (const pid of tree) signalIfAlive(pid, signal);
}

async function processesByPs(): Promise<{ pid: number; parent: number }[]> {
  const args = ["-A", "-o", "pid=", "-o", "ppid="];
  const { stdout } = await new Deno.Command("/bin/ps", { args }).output();
  return [...new TextDecoder().decode(stdout).matchAll(/(\d+) +(\d+)/g)]
    .map(([, pid, parent]) => ({ pid: Number(pid), parent: Number(parent) }));
}

function signalIfAlive(target: number, signal: Deno.Signal): void {
  try {
    Deno.kill(target, signal);
  } catch (error) {
    // The group is empty. macOS reports this as a permission error.
    if (error instanceof Deno.errors.NotFound) return;
    if (error instanceof Deno.errors.PermissionDenied) return;
    if (error instanceof TypeError && !HAS_GROUPS) return;
    throw error;
  }
}

/**
 * Waits until the group of `pid` is empty, and returns false on a timeout. Zombies do not count,
 * because they remain forever in a container whose first process does not reap them.
 */
export async function isGroupGone(pid: number): Promise<boolean> {
  if (groupExists(pid)) await new Promise((resolve) => setTimeout(resolve, GROUP_EXIT_MS));
  let members: number[] = [];
  for (let waitedMs = 0; groupExists(pid); waitedMs += GROUP_POLL_MS) {
    // The whole machine is searched only when no known member is left.
    members = await groupMembers(pid, members);
    if (members.length === 0) members = await groupMembers(pid);
    if (PLATFORM.hasProc && members.length === 0) return true;
    if (waitedMs >= GROUP_GONE_MS) return false;
    await new Promise((resolve) => setTimeout(resolve, GROUP_POLL_MS));
  }
  return true;
}

/** Lists the IDs of the group's live processes, or of those `among` them. Empty without `/proc`. */
export async function groupMembers(group: number, among?: readonly number[]): Promise<number[]> {
  if (!PLATFORM.hasProc || !groupExists(group)) return [];
  return (await processesInProc(among)).filter((each) => each.group === group).map(({ pid }) =>
    pid
  );
}

async function processesInProc(
  among?: readonly number[],
): Promise<{ pid: number; parent: number; group: number }[]> {
  const pids = among ?? (await readdir("/proc")).filter((name) => /^\d+$/.test(name)).map(Number);
  const living = [];
  for (const pid of pids) {
    const stat = await readProcFile(`/proc/${pid}/stat`);
    // Fields 3, 4, 5 and 20 of proc_pid_stat(5). A name may hold spaces and parentheses.
    const fields = stat?.slice(stat.lastIndexOf(")") + 2).split(" ") ?? [];
    const state = fields[0];
    const parent = fields[1];
    const group = fields[2];
    const threads = fields[17];
    // A zombie may still have live threads, such as one blocked in the GPU driver.
    const hasEnded = state === "Z" && Number(threads) <= 1;
    if (!hasEnded) living.push({ pid, parent: Number(parent), group: Number(group) });
  }
  return living;
}

function groupExists(pid: number): boolean {
  // The job object of another process was closed, and so emptied, when that process ended.
  if (!HAS_GROUPS) return jobObjects.get(pid)?.closeIfEmpty() === false;
  try {
    process.kill(-pid, 0);
    return true;
  } catch (error) {
    // macOS refuses to signal a group whose processes have all exited.
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    if (code === "ESRCH" || code === "EPERM") return false;
    throw error;
  }
}
