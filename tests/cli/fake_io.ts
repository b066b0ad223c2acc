/** Provides a fake `Io` that records a command's output and supplies its input. */

import type { Io } from "../../lib/cli/terminal/io.ts";
import type { TerminalListener } from "../../lib/cli/terminal/terminal_hold.ts";

export interface FakeIoOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly stdin?: string;
  readonly isTerminal?: boolean;
  readonly isColored?: boolean;
  readonly columns?: number;
  readonly rows?: number;
}

/** An {@linkcode Io} that records its output. */
export interface FakeIo extends Io {
  readonly outLines: string[];
  readonly errLines: string[];
  readonly drawn: string[];
  /** The keyboard listener, while a command holds the terminal. */
  keyboard: TerminalListener | undefined;
  readonly controller: AbortController;
}

/** By default it is not a terminal, and its environment and standard input are empty. */
export function fakeIo(options: FakeIoOptions = {}): FakeIo {
  const outLines: string[] = [];
  const errLines: string[] = [];
  const drawn: string[] = [];
  const controller = new AbortController();
  const io: FakeIo = {
    keyboard: undefined,
    holdTerminal: (listener) => {
      io.keyboard = listener;
      return { release: () => void (io.keyboard = undefined) };
    },
    outLines,
    errLines,
    drawn,
    controller,
    out: (line) => void outLines.push(line),
    err: (line) => void errLines.push(line),
    draw: (text) => void drawn.push(text),
    env: (name) => options.env?.[name],
    stdin: () => Promise.resolve(options.stdin ?? ""),
    isTerminal: options.isTerminal ?? false,
    isErrTerminal: options.isTerminal ?? false,
    isColored: options.isColored ?? false,
    columns: options.columns ?? 80,
    rows: options.rows ?? 24,
    leaveStartFolder() {},
    interruption: () => controller.signal,
    secondInterrupt: () => new AbortController().signal,
  };
  return io;
}
