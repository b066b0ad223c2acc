/**
 * The file in which a running service reports its state. Service managers know only whether its
 * process is alive, and not where its worker's folder is.
 */

import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { z } from "zod";
import { writeWholeSync } from "../os/disk/whole_file.ts";
import { asOwnerOf } from "../os/folder_owner.ts";
import { readJsonFileSync } from "../os/json_file.ts";

const statusSchema = z.object({
  /** When the process that wrote it has started. */
  started_at_ms: z.number(),
  phase: z.discriminatedUnion("type", [
    z.object({ type: z.literal(["starting", "installing_trainer", "ready"]) }),
    z.object({ type: z.literal("failed"), message: z.string() }),
  ]),
  /** The worker that the service has last started. Its trainers may outlive that process. */
  worker: z.object({ name: z.string(), folder: z.string() }).optional(),
});
export type ServiceStatus = z.infer<typeof statusSchema>;
/** The fields that a command changes. */
export type StatusChange = Pick<ServiceStatus, "phase" | "worker">;

/**
 * Returns `undefined` if the service has never reported.
 *
 * @throws {Error} If the file is unreadable or invalid.
 */
export async function readServiceStatus(path: string): Promise<ServiceStatus | undefined> {
  const read = () => readJsonFileSync(path, statusSchema, `the service's status in ${path}`);
  try {
    return read();
  } catch (error) {
    if (!(error instanceof Deno.errors.PermissionDenied)) throw error;
    using _owner = await asOwnerOf(path);
    return read();
  }
}

/** @throws {Error} If the file cannot be written. */
export function writeServiceStatus(path: string, status: ServiceStatus): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeWholeSync(path, `${JSON.stringify(status)}\n`);
}
