/**
 * One Python process that has imported sleap-nn, and whose forks run the tasks of one job.
 *
 * A task keeps its own supervisor and sandbox. Its trainer is a small client, which passes its
 * output streams and signals to the fork and exits as the fork does. The process sees a read-only
 * folder with hard links to the running tasks' inputs. The fork writes to a shared folder, and the
 * client copies the results from there, so nothing that outlives a task can change them.
 *
 * Its standard input is a pipe from the worker, which closes however the worker ends. The process
 * then exits as soon as it has no task, so only a running task survives a restart of the worker.
 */

import { basename, dirname, join, relative } from "node:path";
import { isMetadataFile } from "../../base/system_file.ts";
import { SECOND_MS } from "../../base/time.ts";
import { RunFolder, type RunPlan } from "../../files/jobs/run_folder.ts";
import { setCloseOnExec } from "../../os/close_on_exec.ts";
import { withinOr } from "../../os/deadline.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { infoIfPresent, namesIn, removeTree } from "../../os/folder_content.ts";
import { linkFolder, tryHardLink, trySymlink } from "../../os/platform/links.ts";
import { groupMembers, isGroupGone, signalGroup } from "../../os/platform/process_group.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import { identifyProcess, isSafeToSignal } from "../../os/process_identity.ts";
import { FailureLine } from "../../sleap/runner/failure_line.ts";
import { isFramesCheckpoint } from "../../sleap/runner/result_files.ts";
import { IMPORTED, LISTENING, MODEL_UNLOADED } from "../../sleap/runner/warm_command.ts";
import { SIGNAL_EXIT_BASE } from "./planned_process.ts";
import { TrainerOutput } from "./trainer_output.ts";

/** A sandbox dies with its parent, so a shell stands between it and the worker. */
const PARENT = ["-c", '"$@"; exit $?', "sh"];

/** Timeout for the forks to exit. A driver takes seconds to tear down a large context. */
const UNLOAD_MS = 30 * SECOND_MS;

/** The files of a warm process. */
export class WarmFolder {
  readonly path: string;
  /** Records the process's identity for the worker's next start. */
  readonly run: RunFolder;
  /** Writable by the process and its task: the socket, and the output in transit. */
  readonly shared: string;
  /** What a sandboxed process sees, read-only, in place of the worker's folder of jobs. */
  readonly view: string;

  constructor(path: string) {
    this.path = path;
    this.run = new RunFolder(join(path, "run"));
    this.shared = join(path, "shared");
    this.view = join(path, "view");
  }

  async create(): Promise<void> {
    for (const path of [this.run.path, this.shared, this.view]) {
      await Deno.mkdir(path, { recursive: true, mode: 0o700 });
    }
  }

  /**
   * Makes a task's files appear in the view, at their usual paths. A running sandbox cannot get new
   * mounts, so they are hard links.
   *
   * @throws {Error} If the file system has no links.
   */
  async show(
    task: { readonly path: string; readonly output: string },
    inputs: readonly string[],
  ): Promise<void> {
    const inView = (path: string) => join(this.view, relative(dirname(task.path), path));
    Deno.mkdirSync(inView(task.path));
    for (const path of inputs) {
      if (pathExistsSync(path)) await linkTree(path, inView(path), Deno.lstatSync(path));
    }
    linkFolder(this.#transitOf(basename(task.path)), inView(task.output));
  }

  /** Removes a task's files from the view, and its output in transit. */
  async hide(runId: string): Promise<void> {
    await removeTree(join(this.view, runId));
    await removeTree(this.#transitOf(runId));
  }

  /**
   * Moves a failed task's records to its output, if they have not all arrived there. Its client may have
   * been killed, or have found no space for a copy.
   */
  async rescueRecords(runId: string, output: string): Promise<void> {
    // The job could still replace a folder with a link while that is shared.
    const taken = join(this.path, `taken-${runId}`);
    if (await infoIfPresent(this.#transitOf(runId)) === undefined) return;
    await renamePath(this.#transitOf(runId), taken);
    const names = (await Deno.lstat(taken)).isDirectory ? await namesIn(taken) : [];
    for (const name of names.filter(isFramesCheckpoint)) {
      const { isFile, size } = await Deno.lstat(join(taken, name));
      const copied = await infoIfPresent(join(output, name));
      const isLonger = isFile && size > (copied?.size ?? 0);
      if (isLonger) await renamePath(join(taken, name), join(output, name));
    }
    await removeTree(taken);
  }

  /** Directly in the shared folder, because a job could replace a folder between them with a link. */
  #transitOf(runId: string): string {
    return join(this.shared, `output-${runId}`);
  }
}

async function linkTree(
  source: string,
  target: string,
  { isDirectory, isSymlink }: Pick<Deno.DirEntry, "isDirectory" | "isSymlink">,
): Promise<void> {
  if (isDirectory) {
    Deno.mkdirSync(target, { recursive: true });
    for (const entry of Deno.readDirSync(source)) {
      if (isMetadataFile(entry.name)) continue;
      await linkTree(join(source, entry.name), join(target, entry.name), entry);
    }
    return;
  }
  const isLinked = isSymlink
    ? await trySymlink(await Deno.readLink(source), target)
    : await tryHardLink(source, target);
  if (!isLinked) throw new Error(`the worker's file system cannot link ${basename(source)}`);
}

/** Returns the ID of the process that was started in `folder` before a restart, if it still runs. */
export async function findWarmProcess({ run }: WarmFolder): Promise<number | undefined> {
  const leader = await run.trainer();
  if (leader === undefined || !await isSafeToSignal(leader)) return undefined;
  return (await groupMembers(leader.pid)).length > 0 ? leader.pid : undefined;
}

/** Kills the process that was started in `folder`, with any fork, and removes the folder. */
export async function removeWarmProcess(folder: WarmFolder): Promise<void> {
  if (!pathExistsSync(folder.path)) return;
  const leader = await folder.run.trainer();
  if (leader !== undefined && await isSafeToSignal(leader)) {
    signalGroup(leader.pid, "SIGKILL");
    await isGroupGone(leader.pid);
  }
  await removeTree(folder.path);
}

/** A warm process that this worker has started. */
export class WarmProcess {
  /** Resolves when clients can connect. */
  readonly listening: Promise<void>;
  /** Resolves when it has ended, with the reason if it failed. Never rejects. */
  readonly ended: Promise<string | undefined>;
  readonly #child: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #outputs: readonly TrainerOutput[];
  #hasImported = false;
  #hasExited = false;
  #reusesForks = false;
  /** Resolves when the last request to unload is answered. */
  #unloaded = Promise.resolve();
  /** One callback for each such request without an answer, oldest first. */
  readonly #unanswered: (() => void)[] = [];

  private constructor(
    { sandbox = [], executable, args, environment, folder }: RunPlan,
    imported: () => void,
  ) {
    setCloseOnExec();
    this.#child = new Deno.Command("/bin/sh", {
      args: [...PARENT, ...sandbox, executable, ...args],
      cwd: folder,
      clearEnv: true,
      env: environment,
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
      detached: true,
    }).spawn();
    this.#input = this.#child.stdin.getWriter();
    const listening = Promise.withResolvers<void>();
    const lastError = new FailureLine();
    this.listening = listening.promise;
    this.#outputs = [
      new TrainerOutput(this.#child.stdout, ({ text }) => {
        if (text === LISTENING) listening.resolve();
        if (text === MODEL_UNLOADED) this.#unanswered.shift()?.();
        if (text !== IMPORTED || this.#hasImported) return;
        this.#hasImported = true;
        imported();
      }),
      new TrainerOutput(this.#child.stderr, ({ text }) => lastError.push(text)),
    ];
    this.ended = this.#watch(lastError).catch(String);
  }

  /** @param imported Called once its imports have finished. */
  static async start(
    plan: RunPlan,
    { run }: WarmFolder,
    imported: () => void,
  ): Promise<WarmProcess> {
    const process = new WarmProcess(plan, imported);
    try {
      await run.writeProcess("trainer", await identifyProcess(process.pid));
      return process;
    } catch (error) {
      await process.end();
      throw error;
    }
  }

  /** The leader of its session, which includes the forks. */
  get pid(): number {
    return this.#child.pid;
  }

  get hasImported(): boolean {
    return this.#hasImported;
  }

  /** Lets its forks stay for the next task, one of them with the model on the GPU. */
  async reuseForks(): Promise<void> {
    if (!this.#reusesForks) await this.#setReuse(true);
  }

  /** Ends its idle forks, and returns whether they have exited in time. A busy one ends with its program. */
  async unload(): Promise<boolean> {
    if (this.#reusesForks) {
      this.#unloaded = new Promise((resolve) => this.#unanswered.push(resolve));
      await this.#setReuse(false);
    }
    // During its imports it has no forks, and does not answer.
    if (!this.#hasImported) return true;
    const exited = Promise.race([this.#unloaded, this.ended]).then(() => true);
    return await withinOr(exited, UNLOAD_MS, false);
  }

  /** Kills it, with any fork. */
  async end(): Promise<void> {
    // Only its parent can wait for the fork that has the GPU.
    await this.unload();
    if (!this.#hasExited) signalGroup(this.pid, "SIGKILL");
    await this.ended;
  }

  /** Lets it finish its running task without this worker. */
  leave(): void {
    this.#child.unref();
    this.#disconnect();
  }

  async #setReuse(isWanted: boolean): Promise<void> {
    this.#reusesForks = isWanted;
    // The write fails only if the process has ended, which `ended` reports.
    await Promise.allSettled([this.#input.write(new TextEncoder().encode(isWanted ? "1" : "0"))]);
  }

  async #watch(lastError: FailureLine): Promise<string | undefined> {
    const reading = Promise.allSettled(this.#outputs.map((output) => output.read()));
    const { code } = await this.#child.status;
    this.#hasExited = true;
    signalGroup(this.pid, "SIGKILL");
    // Being killed is no fault of the installation.
    const hasFailed = code > 0 && code <= SIGNAL_EXIT_BASE;
    // Only the imports fail by themselves, and no fork holds the streams open then.
    if (hasFailed && !this.#hasImported) await reading;
    await this.#disconnect();
    await reading;
    return hasFailed ? lastError.text || `Python exited with code ${code}` : undefined;
  }

  async #disconnect(): Promise<void> {
    for (const output of this.#outputs) output.stop();
    await this.#input.abort();
  }
}
