/** Abstracts a command's streams, environment and signals, so that tests can replace them. */

import type { RoomOptions } from "../../client/connection/job_context.ts";
import type { JobHandOver } from "../../client/tasks/hand_over.ts";
import type { JobId } from "../../base/id.ts";
import { readTextStream } from "../../os/disk/text_file.ts";
import { writeTextSync } from "../../os/line_writer.ts";
import { keepHangupIgnored } from "../../os/platform/hangup.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { flushPrinted, printInBackground, printLine } from "../../os/standard_output.ts";
import { leaveStartFolder } from "../../os/start_folder.ts";
import type { StatusChange } from "../../service/service_status.ts";
import { SharedScreen } from "./shared_screen.ts";
import { onStopRequest } from "./stop_requests.ts";
import { holdTerminal, type TerminalHold, type TerminalListener } from "./terminal_hold.ts";

/** A command's output streams. */
export interface Writers {
  /** Writes a line of data to standard output. */
  out(line: string): void;
  /** Writes a line of progress, a note or an error to standard error. */
  err(line: string): void;
  /** Set for a detached job's log, which keeps every detail. */
  readonly isLog?: true;
}

/** The latest state of a command's job, for notifications. */
export interface JobMilestone {
  readonly standing: "waiting" | "running" | "detached" | "done";
  /** Absent if the command has several jobs. */
  readonly jobId?: string;
  /** A one-line summary of a finished job. */
  readonly summary?: string;
  /** The results folder. */
  readonly folder?: string;
}

/** A job that has been handed over to the room, fully or in part. */
export interface DownloadSubject {
  readonly job_id: JobId;
  /** The tasks of a submitted batch. */
  readonly task_ids?: JobId[];
  /** The options of `follow`. */
  readonly follow?: { readonly output: string | undefined; readonly from_start: boolean };
  readonly handOver: JobHandOver;
  /** Videos of a batch that could not be submitted. */
  readonly unsubmitted?: number;
  /** Whether the job's own output is its result, and belongs in the log. */
  readonly isOutputShown?: boolean;
}

/** Hands one job to the background process. */
export interface Detacher {
  /** The outputs for progress: the user's terminal and the job's log. */
  readonly screens: readonly [Io, Io];
  /** Records the pending download, and prints the job's ID and what happens next. */
  leave(job: DownloadSubject, options: RoomOptions): Promise<void>;
}

/** A command's access to its process. */
export interface Io extends Writers {
  /** Writes raw text, such as cursor movements. Requires {@linkcode Io.isTerminal}. */
  draw(text: string): void;
  /** Makes the live areas that are added to it step aside for `out` and `err`. */
  readonly sharedScreen?: SharedScreen;
  /** Reads one environment variable. */
  env(name: string): string | undefined;
  /** Reads standard input to its end. */
  stdin(): Promise<string>;
  /** Asks the user. Absent unless standard input is a terminal. */
  ask?(question: string, options: { readonly isSecret: boolean }): Promise<string>;
  /**
   * Whether standard output is a terminal with a width. Batch schedulers may provide one with zero
   * columns.
   */
  readonly isTerminal: boolean;
  /** Whether standard error is a terminal. */
  readonly isErrTerminal: boolean;
  /** Whether colours may be used. */
  readonly isColored: boolean;
  /** Width in characters, or 80 without a terminal. */
  readonly columns: number;
  /** Height in lines, or 24 without a terminal. */
  readonly rows: number;
  /**
   * Returns a signal that is aborted on the first SIGINT or SIGTERM, with its name as the reason. A
   * second one exits the process, unless it is a duplicate (see `stop_requests.ts`). Until this is
   * first called, both have their default effect.
   */
  interruption(): AbortSignal;
  /**
   * Returns a signal that is aborted on the second SIGINT or SIGTERM, for commands that must still
   * clean up then. A third one exits the process. Call it before the second arrives. It also makes
   * closing the console window on Windows count as SIGTERM.
   */
  secondInterrupt(): AbortSignal;
  /** Switches to full-screen mode. Requires {@linkcode Io.isTerminal}. */
  holdTerminal(listener: TerminalListener): TerminalHold;
  /** Changes the current folder to one that cannot be removed. */
  leaveStartFolder(): void;
  /** Stops waiting for the disk if the output goes to a file. */
  printInBackground?(): void;
  /** Waits for that output, before the process exits. */
  flushPrinted?(): Promise<void>;
  /** Records the job's progress for `--notify`. */
  reached?(milestone: JobMilestone): void;
  /** Present in a service: records its state for `service` and `drain`. */
  reportService?(change: StatusChange): void;
  /** Present in a service: records its worker, after ending the trainers in any earlier folder. */
  reportServiceWorker?(worker: NonNullable<StatusChange["worker"]>): Promise<void>;
  /** Present with `--detach`: the command hands its job over instead of following it. */
  readonly detacher?: Detacher;
}

/** A terminal's width and colour support. */
export type Screen = Pick<Io, "columns" | "isColored">;
/** The same with a number of lines, which may be `Infinity`. */
export type LiveScreen = Screen & Pick<Io, "rows">;

/** Limit on standard input, so that piping in the wrong thing fails quickly. */
const STDIN_BYTES_MAX = 1024 * 1024;
const COLUMNS_DEFAULT = 80;
const ROWS_DEFAULT = 24;

/** Returns the {@linkcode Io} of the current process. Call it before anything listens for signals. */
export function systemIo(): Io {
  keepHangupIgnored();
  const hasSize = terminalSize().columns > 0;
  const isTerminal = Deno.stdout.isTerminal() && hasSize;
  const isErrTerminal = Deno.stderr.isTerminal() && hasSize;
  const sharedScreen = new SharedScreen();
  const err = (line: string) => printLine(Deno.stderr, line);
  const noColor = Deno.env.get("NO_COLOR") ?? "";
  let interruption: AbortController | undefined;
  let secondInterrupt: AbortController | undefined;
  let stdin: Promise<string> | undefined;
  const interrupter = () => interruption ??= listen(() => secondInterrupt);
  return {
    out: sharedScreen.above((line) => printLine(Deno.stdout, line)),
    err: isErrTerminal ? sharedScreen.above(err) : err,
    sharedScreen,
    draw: (text) => writeTextSync(Deno.stdout, text),
    env: (name) => Deno.env.get(name),
    // A command may read its room settings twice.
    stdin: () => stdin ??= readStdin(),
    ...(Deno.stdin.isTerminal() && {
      ask: async (question, { isSecret }) =>
        await (await import("./prompt.ts")).prompt(question, isSecret),
    }),
    isTerminal,
    isErrTerminal,
    isColored: isTerminal && noColor === "" && Deno.env.get("TERM") !== "dumb",
    // Getters, because the window can be resized.
    get columns() {
      return terminalSize().columns || COLUMNS_DEFAULT;
    },
    get rows() {
      return terminalSize().rows || ROWS_DEFAULT;
    },
    interruption: () => interrupter().signal,
    secondInterrupt() {
      // Registered only here, because closing a client's window must not withdraw its job as Ctrl-C
      // does.
      for (const signal of secondInterrupt === undefined ? PLATFORM.closeSignals : []) {
        Deno.addSignalListener(signal, () => interrupter().abort("SIGTERM"));
      }
      return (secondInterrupt ??= new AbortController()).signal;
    },
    leaveStartFolder,
    printInBackground,
    flushPrinted,
    holdTerminal: (listener) =>
      holdTerminal({
        keyboard: Deno.stdin,
        draw: (text) => writeTextSync(Deno.stdout, text),
        atEnd: (release) => {
          globalThis.addEventListener("unload", release);
          return () => globalThis.removeEventListener("unload", release);
        },
      }, listener),
  };
}

function terminalSize(): { columns: number; rows: number } {
  if (!Deno.stdout.isTerminal() && !Deno.stderr.isTerminal()) return { columns: 0, rows: 0 };
  try {
    return Deno.consoleSize();
  } catch {
    // A stream can claim to be a terminal and have no size. Treat it as no terminal.
    return { columns: 0, rows: 0 };
  }
}

function readStdin(): Promise<string> {
  const kind = { what: "text", bytesMax: STDIN_BYTES_MAX, anyEncoding: true };
  return readTextStream(Deno.stdin.readable, "on standard input", kind);
}

function listen(secondInterrupt: () => AbortController | undefined): AbortController {
  const controller = new AbortController();
  onStopRequest((name) => {
    if (!controller.signal.aborted) return controller.abort(name);
    const second = secondInterrupt();
    if (second === undefined || second.signal.aborted) Deno.exit(name === "SIGINT" ? 130 : 143);
    second.abort(name);
  });
  return controller;
}
