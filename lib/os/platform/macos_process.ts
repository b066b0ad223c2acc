/** Asks macOS, which has no `/proc`, when a process started and which boot this is. */

/** Higher: a machine that is short of memory delays a job's start. Lower: the answer is unknown more often. */
const ANSWER_MS = 10_000;
/** `lstart` of ps(1) in the C locale, such as `Mon Jan  4 03:22:40 2027`. */
const START_TIME = /^[A-Z][a-z]{2} ([A-Z][a-z]{2}) +(\d{1,2}) (\d\d:\d\d:\d\d) (\d{4})$/;

/** A process's start time, or that no process has the ID, or that the system did not say. */
export type ProcessStart = number | "absent" | "unknown";

/** What a program has printed, or `undefined` if it could not run to its end. */
export type Printed =
  | { readonly code: number; readonly out: string; readonly err: string }
  | undefined;

/** Returns the start of a process in seconds since 1970. */
export async function processStartByPs(pid: number): Promise<ProcessStart> {
  return parseProcessStart(await run("/bin/ps", ["-o", "lstart=", "-p", String(pid)]));
}

/** `ps` exits with 1 and prints nothing if no process matches. */
export function parseProcessStart(printed: Printed): ProcessStart {
  if (printed?.code === 1 && `${printed.out}${printed.err}`.trim() === "") return "absent";
  const [, month, day, time, year] = START_TIME.exec(printed?.out.trim() ?? "") ?? [];
  const ms = year === undefined ? NaN : Date.parse(`${day} ${month} ${year} ${time} GMT`);
  return printed?.code === 0 && ms >= 0 ? ms / 1_000 : "unknown";
}

/** Returns the ID that the kernel has drawn for this boot. `kern.boottime` would move with the clock. */
export async function bootIdBySysctl(): Promise<string | null> {
  return parseBootId(await run("/usr/sbin/sysctl", ["-n", "kern.bootsessionuuid"]));
}

/** Returns null unless `sysctl` has printed a UUID. */
export function parseBootId(printed: Printed): string | null {
  const id = printed?.code === 0 ? printed.out.trim() : "";
  return /^[\dA-F]{8}(-[\dA-F]{4}){3}-[\dA-F]{12}$/i.test(id) ? id : null;
}

async function run(program: string, args: string[]): Promise<Printed> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), ANSWER_MS);
  try {
    const env = { LC_ALL: "C", TZ: "UTC" };
    const options = { args, env, clearEnv: true, stdin: "null", signal: late.signal } as const;
    const { code, stdout, stderr } = await new Deno.Command(program, options).output();
    return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
  } catch {
    // The system may be out of processes, or this one may have given up the right to start any.
    return undefined;
  } finally {
    clearTimeout(timer);
  }
}
