/**
 * Detects whether a stored process ID still means the same process, since IDs are reused. Linux has
 * `/proc` (proc(5)) for that, and macOS `ps` and `sysctl`. Windows cannot tell.
 */

import { z } from "zod";
import { bootIdBySysctl, type ProcessStart, processStartByPs } from "./platform/macos_process.ts";
import { PLATFORM } from "./platform/platform.ts";
import { readProcFile } from "./platform/proc_file.ts";

/** Identifies a process across ID reuse and reboots. */
export const processIdentitySchema = z.object({
  pid: z.int().min(1),
  /** Its start time in clock ticks since boot, or on macOS in seconds since 1970. Null if unknown. */
  start_ticks: z.int().min(0).nullable(),
  /** The boot in which it ran, or null if unknown. */
  boot_id: z.string().max(64).nullable(),
});
export type ProcessIdentity = z.infer<typeof processIdentitySchema>;

/** What the system says of a process ID now. */
export interface ProcessSighting {
  readonly start: ProcessStart;
  readonly bootId: string | null;
}

/** What has become of a recorded process. */
export type ProcessFate = "running" | "exited" | "reused" | "rebooted" | "unknown";

/** Identifies the process that has `pid` now. */
export async function identifyProcess(pid: number): Promise<ProcessIdentity> {
  const { start, bootId } = await sight(pid);
  return { pid, start_ticks: typeof start === "number" ? start : null, boot_id: bootId };
}

let knownBootId: string | null = null;

/** Returns the ID of the running Linux kernel, which its containers share. Null on other systems. */
export async function kernelBootId(): Promise<string | null> {
  return (await readProcFile("/proc/sys/kernel/random/boot_id"))?.trim() ?? null;
}

/** Compares a record with the present. Whatever either of them does not say is no evidence. */
export function fateOf(
  { start_ticks, boot_id }: ProcessIdentity,
  { start, bootId }: ProcessSighting,
): ProcessFate {
  if (boot_id !== null && bootId !== null && boot_id !== bootId) return "rebooted";
  if (start_ticks === null || start === "unknown") return "unknown";
  if (start !== "absent" && start !== start_ticks) return "reused";
  if (boot_id === null || bootId === null) return "unknown";
  return start === "absent" ? "exited" : "running";
}

/** Whether the computer has certainly restarted since the process was recorded. */
export async function hasRebooted(identity: ProcessIdentity): Promise<boolean> {
  return fateOf(identity, await sight(identity.pid)) === "rebooted";
}

/**
 * Whether it is safe to signal the process's group. That holds if the process still has its ID, or
 * if nothing has it, since the system never reuses an ID that still names a group. Without a
 * recorded start time and boot, the answer is no.
 */
export async function isSafeToSignal(identity: ProcessIdentity): Promise<boolean> {
  const fate = fateOf(identity, await sight(identity.pid));
  return fate === "running" || fate === "exited";
}

/** Whether the ID certainly no longer means this process, because of reuse or a reboot. */
export async function isPidReused(identity: ProcessIdentity): Promise<boolean> {
  const fate = fateOf(identity, await sight(identity.pid));
  return fate === "reused" || fate === "rebooted";
}

async function sight(pid: number): Promise<ProcessSighting> {
  if (PLATFORM.processTrees === "job_object") return { start: "unknown", bootId: null };
  const start = await (PLATFORM.hasProc ? processStartInProc(pid) : processStartByPs(pid));
  knownBootId ??= await (PLATFORM.hasProc ? kernelBootId() : bootIdBySysctl());
  return { start, bootId: knownBootId };
}

/** Field 22 of `PID (NAME) STATE …`. A name may hold spaces and parentheses. */
async function processStartInProc(pid: number): Promise<ProcessStart> {
  const stat = await readProcFile(`/proc/${pid}/stat`);
  if (stat === undefined) return "absent";
  const ticks = Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19]);
  return Number.isSafeInteger(ticks) ? ticks : "unknown";
}
