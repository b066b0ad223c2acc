/** Lists this machine's processes from /proc. The list is empty on other systems than Linux. */

export interface ProcessRow {
  readonly pid: number;
  /** The space-separated command line. */
  readonly command: string;
}

/** Returns every process whose command line is readable. */
export function processTable(): readonly ProcessRow[] {
  return pids().flatMap((pid) => {
    const command = read(`/proc/${pid}/cmdline`);
    return command === "" ? [] : [{ pid, command: command.replaceAll("\0", " ") }];
  });
}

/** The processes that name `folder` among their arguments or in their environment. */
export function processesOf(folder: string): readonly ProcessRow[] {
  return processTable().filter(({ pid, command }) =>
    pid !== Deno.pid && (command.includes(folder) || read(`/proc/${pid}/environ`).includes(folder))
  );
}

function pids(): readonly number[] {
  if (Deno.build.os !== "linux") return [];
  return [...Deno.readDirSync("/proc")].map(({ name }) => Number(name)).filter(Number.isInteger);
}

function read(path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch (error) {
    // The process has just exited, or belongs to another user.
    if (isExpected(error)) return "";
    throw error;
  }
}

/** Deno 2.9.6 has no error class or code for a process that exits while its /proc file is read. */
function isExpected(error: unknown): boolean {
  return error instanceof Deno.errors.NotFound || error instanceof Deno.errors.PermissionDenied ||
    (error instanceof Error && error.message.startsWith("No such process"));
}
