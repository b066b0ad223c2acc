/** Reads the CPU time of other processes on Linux. */

/** The unit of the times in `/proc`. */
export const MS_PER_TICK = 10;

/** User and system time of all its threads so far, in ms: fields 14 and 15 of proc_pid_stat(5). */
export function processorMs(pid: number): number {
  return sumOfTimes(pid, 14);
}

/** The same for the children that a process has waited for: fields 16 and 17. */
export function childrenProcessorMs(pid = Deno.pid): number {
  return sumOfTimes(pid, 16);
}

function sumOfTimes(pid: number, field: number): number {
  const stat = Deno.readTextFileSync(`/proc/${pid}/stat`);
  const [user, system] = stat.slice(stat.lastIndexOf(")") + 2).split(" ").slice(field - 3);
  return (Number(user) + Number(system)) * MS_PER_TICK;
}
