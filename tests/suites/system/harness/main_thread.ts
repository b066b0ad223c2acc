/**
 * Watches with strace which files a running process's main thread waits for. That includes the calls of
 * the runtime and its libraries, and the programs that it starts. It needs `needsRoot(name, "strace")`.
 */

import { Program } from "../../../../lib/demo/lab/program.ts";
import { isWithin } from "../../../../lib/os/platform/paths.ts";
import { waitFor } from "./condition.ts";

/** The kernel's own files, and those without which no program on the computer runs. */
const SYSTEM = ["/dev", "/proc", "/sys", "/etc", "/usr", "/bin", "/lib", "/lib64"];
/** Deno copies and closes a descriptor around each asynchronous call. */
const BOOKKEEPING = /^close\(|F_DUPFD|F_[GS]ETFD/;
/** A new process or thread makes these while the main thread waits for its start. */
const BEFORE_START = /^(execve|chdir)\(|^mmap\(.*PROT_EXEC/;
/** Deno loads its own modules from here at any time. The launchers keep that folder on a local disk. */
const RUNTIME_CACHE = /\/v8_code_cache_v\d+(-shm|-wal)?$/;

export class MainThreadWatch implements AsyncDisposable {
  readonly #pid: number;
  readonly #trace: string;
  readonly #strace: Program;

  private constructor(pid: number, trace: string) {
    this.#pid = pid;
    this.#trace = trace;
    this.#strace = new Program({
      bin: "strace",
      args: [
        `--attach=${pid}`,
        `--output=${trace}`,
        "--follow-forks",
        "--detach-on=execve",
        "--trace=%file,%desc",
        "--decode-fds=path",
        // Paths are printed in full, but no data.
        "--string-limit=0",
      ],
      env: {},
      cwd: "/",
    });
  }

  static async attach(pid: number): Promise<MainThreadWatch> {
    const watch = new MainThreadWatch(pid, await Deno.makeTempFile());
    await waitFor("strace to attach", () => watch.#strace.text.stderr.includes("attached"));
    return watch;
  }

  /** Returns whether the trace has any call of the main thread, on a socket too. */
  async hasSeenCalls(): Promise<boolean> {
    return new RegExp(`^${this.#pid} +\\w+\\(`, "m").test(await Deno.readTextFile(this.#trace));
  }

  /** Returns each distinct call so far, as `NAME PATH`, outside `folders` and the system's own. */
  async callsOutside(...folders: readonly string[]): Promise<string[]> {
    const isAllowed = (path: string) =>
      path === "/" || RUNTIME_CACHE.test(path) ||
      [...SYSTEM, ...folders].some((folder) => isWithin(folder, path));
    const calls = new Set<string>();
    const trace = await Deno.readTextFile(this.#trace);
    for (const [, thread, call = "", name] of trace.matchAll(/^(\d+) +((\w+)\(.*)$/gm)) {
      const isBlocking = Number(thread) === this.#pid || BEFORE_START.test(call);
      if (!isBlocking || BOOKKEEPING.test(call)) continue;
      // A link's target is only text.
      const accessed = call.replace(/^symlink(at)?\("[^"]*"/, "");
      for (const [, path = ""] of accessed.matchAll(/["<](\/[^">]*)[">]/g)) {
        if (!isAllowed(path)) calls.add(`${name} ${path}`);
      }
    }
    return [...calls];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#strace.end();
    await Deno.remove(this.#trace);
  }
}
