/** Loads the code that sends a job, once `train`, `track`, `run` or `rerun` has parsed its flags. */

import type { planAndSendJob } from "./job_sending.ts";

export async function sendJob(...args: Parameters<typeof planAndSendJob>): Promise<number> {
  return await (await import("./job_sending.ts")).planAndSendJob(...args);
}
