/** Makes a stand-in look like a trainer that `sleap-rtc trainer install` has installed. */

import { join } from "node:path";
import {
  TRAINER_RECORD,
  type TrainerRecord,
} from "../../../../lib/worker/trainer/managed_trainers.ts";

/** Marks the environment in `folder`, which must be in a data folder's `trainers`, as complete. */
export async function markManaged(folder: string, version: string): Promise<void> {
  const record: TrainerRecord = { version, build: "cpu", installed_at: new Date().toISOString() };
  await Deno.writeTextFile(join(folder, TRAINER_RECORD), JSON.stringify(record));
}
