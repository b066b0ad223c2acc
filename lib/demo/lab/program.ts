/** Runs this program as a child process and collects its JSON output. */

import { channel } from "node:diagnostics_channel";
import { addMs, msBetween } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { withinOr } from "../../os/deadline.ts";
import { variableKey } from "../../os/platform/environment.ts";
import { PLAIN_TRAINER_VARIABLE } from "../../sleap/runner/sleap_nn_program.ts";
import { type PipedChild, startPiped } from "../../os/platform/piped_child.ts";
import { signalChild } from "../../os/platform/process_group.ts";
import { selfCommand } from "../../os/self_command.ts";

/** One line of JSON that a process printed. */
export type Line = Readonly<Record<string, unknown>>;

export interface ProgramOptions {
  /** The executable to run. Default: this program. */
  readonly bin?: string | undefined;
  /** A script in this repository to run instead, with piped standard input. */
  readonly script?: string | undefined;
  /** A wrapper command, such as `ip netns exec NAME`. It must not fork. */
  readonly within?: readonly string[] | undefined;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly cwd: string;
}

/** Text that a process has printed. Tests subscribe to it, to keep the logs of a failure. */
export interface ProgramOutput {
  readonly pid: number;
  readonly args: readonly string[];
  readonly text: string;
}

const OUTPUT = channel("sleap-rtc.program.output");

/** Characters kept per stream. Higher: more memory. Lower: the start of a long log is lost. */
const TEXT_LENGTH_MAX = 1_000_000;

/** A child process that prints JSON Lines. */
export class Program {
  readonly #child: PipedChild;
  readonly #lines: Line[] = [];
  readonly #text = { stdout: "", stderr: "" };
  readonly #read: Promise<unknown>;
  readonly #hasStdin: boolean;
  #changed = Promise.withResolvers<void>();
  #ended = false;

  constructor({ args, env, cwd, bin, script, within = [] }: ProgramOptions) {
    const { executable, leading } = bin === undefined
      ? selfCommand(script)
      : { executable: bin, leading: [] };
    const [first, ...rest] = [...within, executable, ...leading, ...args];
    this.#child = startPiped(first ?? executable, {
      args: rest,
      env: { ...inheritedEnvironment(), ...env },
      cwd,
      stdin: script === undefined ? "null" : "piped",
    });
    this.#hasStdin = script !== undefined;
    this.#read = Promise.all([
      this.#collect("stdout", this.#child.stdout, args),
      this.#collect("stderr", this.#child.stderr, args),
    ]);
    this.#child.status.then(() => {
      this.#ended = true;
      this.#notify();
    });
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** Resolves when the process exits. */
  get status(): Promise<Deno.CommandStatus> {
    return this.#child.status;
  }

  get lines(): readonly Line[] {
    return this.#lines;
  }

  /** The last {@linkcode TEXT_LENGTH_MAX} characters of each stream. */
  get text(): { readonly stdout: string; readonly stderr: string } {
    return { ...this.#text };
  }

  /**
   * Waits for the first line at or after index `from` that matches `wanted`.
   *
   * @throws {Error} If the process exits first, or `limitMs` passes.
   */
  async line(
    wanted: (line: Line) => boolean,
    what: string,
    limitMs: number,
    from = 0,
  ): Promise<Line> {
    const deadline = addMs(systemClock.now(), limitMs);
    for (;;) {
      const found = this.#lines.slice(from).find(wanted);
      if (found !== undefined) return found;
      const restMs = msBetween(systemClock.now(), deadline);
      if (this.#ended || restMs <= 0) {
        const why = this.#ended ? "it ended" : `${limitMs} ms passed`;
        throw new Error(
          `Process ${this.pid} did not print ${what} before ${why}\n${this.#outputTail()}`,
        );
      }
      await withinOr(this.#changed.promise, restMs, undefined);
    }
  }

  /**
   * Waits until the process has exited and all its output is read.
   *
   * @throws {Error} If it is still running after `limitMs`.
   */
  async exited(limitMs: number): Promise<Deno.CommandStatus> {
    const deadline = addMs(systemClock.now(), limitMs);
    while (!this.#ended) {
      const restMs = msBetween(systemClock.now(), deadline);
      if (restMs <= 0) {
        throw new Error(
          `Process ${this.pid} did not exit within ${limitMs} ms\n${this.#outputTail()}`,
        );
      }
      await withinOr(this.#changed.promise, restMs, undefined);
    }
    await this.#read;
    return await this.#child.status;
  }

  /** Writes a line to the script's standard input. */
  async say(line: string): Promise<void> {
    const writer = this.#child.stdin.getWriter();
    await writer.write(new TextEncoder().encode(`${line}\n`));
    writer.releaseLock();
  }

  /** Sends a signal, unless the process has exited. */
  signal(signal: Deno.Signal): void {
    if (!this.#ended) signalChild(this.#child, signal);
  }

  /**
   * Sends SIGTERM, then SIGKILL after `limitMs`. Resolves once it has exited and its output is
   * read.
   */
  async end(limitMs = 10_000): Promise<Deno.CommandStatus> {
    this.signal("SIGTERM");
    const killTimer = setTimeout(() => this.signal("SIGKILL"), limitMs);
    const status = await this.#child.status;
    clearTimeout(killTimer);
    await this.#read;
    if (this.#hasStdin) await this.#child.stdin.abort();
    return status;
  }

  #notify(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  #outputTail(): string {
    const { stdout, stderr } = this.#text;
    return `${stdout.slice(-2_000)}\n${stderr.slice(-4_000)}`;
  }

  async #collect(
    name: "stdout" | "stderr",
    stream: ReadableStream<Uint8Array>,
    args: readonly string[],
  ): Promise<void> {
    let rest = "";
    for await (const text of stream.pipeThrough(new TextDecoderStream())) {
      this.#text[name] = (this.#text[name] + text).slice(-TEXT_LENGTH_MAX);
      OUTPUT.publish({ pid: this.pid, args, text } satisfies ProgramOutput);
      const lines = (rest + text).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) this.#addLine(line);
    }
    this.#addLine(rest);
  }

  #addLine(text: string): void {
    const line = parseLine(text);
    if (line === undefined) return;
    this.#lines.push(line);
    this.#notify();
  }
}

/** Omits the `SLEAP_RTC_` variables that could make a lab join the user's real room. */
function inheritedEnvironment(): Record<string, string> {
  const isInherited = (name: string) =>
    name === PLAIN_TRAINER_VARIABLE || !variableKey(name).startsWith("SLEAP_RTC_");
  return Object.fromEntries(
    Object.entries(Deno.env.toObject()).filter(([name]) => isInherited(name)),
  );
}

function parseLine(text: string): Line | undefined {
  if (!text.startsWith("{")) return undefined;
  try {
    return Object.fromEntries(Object.entries(JSON.parse(text)));
  } catch {
    return undefined;
  }
}
