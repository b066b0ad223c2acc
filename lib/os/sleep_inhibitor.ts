/** Asks the operating system not to sleep when idle. The request ends with this process. */

import { realpathSync } from "node:fs";
import { join } from "node:path";
import { isVisibleSync } from "./disk/existence.ts";
import { findExecutable } from "./executable.ts";

/** A switch that never throws or waits. */
export interface SleepInhibitor {
  set(isInhibited: boolean): void;
}

/** Receives the reason why the system refused a request. */
type Refused = (reason: string) => void;

const ES_CONTINUOUS = 0x8000_0000;
const ES_SYSTEM_REQUIRED = 0x1;
const REASON = "A job or transfer is running";
/** The variables with which an inhibitor finds the desktop session. */
const SESSION_VARIABLE = /^(DBUS_SESSION_BUS_ADDRESS|XDG_RUNTIME_DIR|DISPLAY)$/;

/** Returns this system's inhibitor, or `undefined` if it has none, as in a container. */
export async function openSleepInhibitor(refused: Refused): Promise<SleepInhibitor | undefined> {
  if (Deno.build.os === "windows") return openExecutionState(refused);
  const env = (name: string) => Deno.env.get(name);
  const hasSystemd = isVisibleSync("/run/systemd/system");
  const commands = await inhibitorCommands({ os: Deno.build.os, env, hasSystemd });
  return commands.length === 0 ? undefined : startInhibitorShell(commands, refused);
}

/** Returns whether a Linux computer has a desktop, which may suspend it, unless sleep is disabled. */
export function hasSleepingDesktop(units = "/etc/systemd/system"): boolean {
  const isMasked = (unit: string) =>
    isVisibleSync(join(units, unit)) && realpathSync(join(units, unit)) === "/dev/null";
  return isVisibleSync(join(units, "display-manager.service")) &&
    !["sleep.target", "suspend.target"].some(isMasked);
}

/** The state belongs to the calling thread, so the calls must not be `nonblocking`. */
function openExecutionState(refused: Refused): SleepInhibitor {
  const { symbols } = Deno.dlopen("kernel32.dll", {
    SetThreadExecutionState: { parameters: ["u32"], result: "u32" },
  });
  return {
    set(isInhibited) {
      const state = ES_CONTINUOUS + (isInhibited ? ES_SYSTEM_REQUIRED : 0);
      if (symbols.SetThreadExecutionState(state) === 0) refused("SetThreadExecutionState failed");
    },
  };
}

/** Returns the installed commands that prevent sleep while the command after them runs, best first. */
export async function inhibitorCommands({ os, env, hasSystemd }: {
  readonly os: string;
  readonly env: (name: string) => string | undefined;
  readonly hasSystemd: boolean;
}): Promise<string[][]> {
  // Inhibiting "idle" would also keep the screen from locking. GNOME needs its own request, because
  // systemd before 257 ignores a user's inhibitor when that user's desktop suspends.
  const gnome = ["--app-id", "sleap-rtc", "--reason", REASON, "--inhibit", "suspend"];
  const systemd = ["--who=sleap-rtc", `--why=${REASON}`, "--what=sleep"];
  const candidates = [
    ["caffeinate", ["-i"], os === "darwin"],
    ["gnome-session-inhibit", gnome, /\bGNOME\b/.test(env("XDG_CURRENT_DESKTOP") ?? "")],
    ["systemd-inhibit", systemd, hasSystemd],
  ] as const;
  const commands = [];
  for (const [name, args, applies] of candidates) {
    const program = applies ? await findExecutable(name, env) : undefined;
    if (program !== undefined) commands.push([program, ...args]);
  }
  return commands;
}

/** An inhibitor that is a child process. */
export interface InhibitorShell extends SleepInhibitor {
  /** Closes its input, as the end of this process does, and waits for it to exit. */
  close(): Promise<void>;
}

/**
 * Starts a shell that runs the first of `commands` that works, from each line `on` until the next
 * line. It starts ahead of need, because a client gives up the permission to run programs.
 */
export function startInhibitorShell(
  commands: readonly (readonly string[])[],
  refused: Refused,
): InhibitorShell {
  const quote = (word: string) => `'${word.replaceAll("'", `'\\''`)}'`;
  const attempts = commands
    .map((command) => [...command, "/bin/sh", "-c", "read -r line; exit 0"].map(quote).join(" "));
  const script = `while read -r line; do
    [ "$line" != on ] || said=$({ ${attempts.join(" || ")}; } 2>&1) || echo "\${said:-exit code $?}"
  done`;
  const session = Object.entries(Deno.env.toObject())
    .filter(([name]) => SESSION_VARIABLE.test(name));
  const shell = new Deno.Command("/bin/sh", {
    args: ["-c", script],
    cwd: "/",
    clearEnv: true,
    env: Object.fromEntries(session),
    stdin: "piped",
    stdout: "piped",
    stderr: "null",
    // Jobs may go on after Ctrl-C, and without a terminal no inhibitor can ask for a password.
    detached: true,
  }).spawn();
  shell.unref();
  const lost = (error: unknown) => refused(`the inhibitor has ended (${error})`);
  const reports = new WritableStream<string>({ write: (text) => refused(text.trim()) });
  const reading = shell.stdout.pipeThrough(new TextDecoderStream()).pipeTo(reports).catch(lost);
  const input = shell.stdin.getWriter();
  return {
    set(isInhibited) {
      input.write(new TextEncoder().encode(isInhibited ? "on\n" : "off\n")).catch(lost);
    },
    async close() {
      shell.ref();
      await input.close();
      await Promise.all([shell.status, reading]);
    },
  };
}
