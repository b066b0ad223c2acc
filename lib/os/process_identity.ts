/**
 * Detects whether a stored process ID still means the same process, since IDs are reused. This
 * relies on `/proc` (proc(5)), so other systems cannot tell.
 */

import { z } from "zod";
import { readProcFile } from "./platform/proc_file.ts";

/** Identifies a process across ID reuse and reboots. */
export const processIdentitySchema = z.object({
  pid: z.int().min(1),
  /** Its start time in clock ticks since boot, or null if unknown. */
  start_ticks: z.int().min(0).nullable(),
  /** The boot in which it ran, or null if unknown. */
  boot_id: z.string().max(64).nullable(),
});
export type ProcessIdentity = z.infer<typeof processIdentitySchema>;

/** Identifies the process that has `pid` now. */
export async function identifyProcess(pid: number): Promise<ProcessIdentity> {
  const stat = await readProcFile(`/proc/${pid}/stat`);
  return {
    pid,
    start_ticks: stat === undefined ? null : startTicks(stat),
    boot_id: await bootId(),
  };
}

let knownBootId: string | null = null;

/** Returns the ID of the current boot, or null if it is unknown. */
export async function bootId(): Promise<string | null> {
  return knownBootId ??= (await readProcFile("/proc/sys/kernel/random/boot_id"))?.trim() ?? null;
}

/**
 * Whether it is safe to signal the process's group. That holds if the process still has its ID, or
 * if nothing has it, since the system never reuses an ID that still names a group. Without a
 * recorded start time and boot, the answer is no.
 */
export async function isSafeToSignal(identity: ProcessIdentity): Promise<boolean> {
  if (identity.start_ticks === null || identity.boot_id === null) return false;
  return !await isPidReused(identity);
}

/** Whether the ID certainly no longer means this process, because of reuse or a reboot. */
export async function isPidReused(
  { pid, start_ticks, boot_id }: ProcessIdentity,
): Promise<boolean> {
  const now = await identifyProcess(pid);
  if (boot_id !== null && boot_id !== now.boot_id) return true;
  return start_ticks !== null && now.start_ticks !== null && start_ticks !== now.start_ticks;
}

/** Field 22 of `PID (NAME) STATE …`. A name may hold spaces and parentheses. */
function startTicks(stat: string): number | null {
  const ticks = Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19]);
  return Number.isSafeInteger(ticks) ? ticks : null;
}
