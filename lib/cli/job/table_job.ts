/** Runs the job of `export` in the room, and shows its progress. */

import type { ExportOptions } from "../../api/contract.ts";
import type { TableJob, TableOutcome } from "../../client/tables/export_contract.ts";
import { keepPermissionsFor } from "../../os/permissions.ts";
import type { Io } from "../terminal/io.ts";
import { planContext } from "./job_planning.ts";
import { JobScreens } from "./job_screens.ts";
import { type JobSessionFlags, withRoom } from "./job_session.ts";
import { count } from "../../text/amount.ts";

/** The options of `export`. */
export type ExportFlags = ExportOptions & JobSessionFlags & { readonly json: boolean };

/** @throws {Failure} If the room is unreachable, or no worker would run the job. */
export async function followTableJob(
  job: TableJob,
  flags: ExportFlags,
  io: Io,
): Promise<readonly TableOutcome[]> {
  const settings = await planContext({ ...flags, dryRun: false }, io);
  keepPermissionsFor([job.output, ...job.files]);
  // Keep the job's events off standard output, which carries only the export's outcome.
  const screens = new JobScreens(flags.json ? [] : [io], flags, undefined);
  try {
    return await withRoom(flags, io, (room) => {
      if (job.onlyMeasures && !flags.json) {
        io.err(
          `The tables are written. Asking a worker for the flags of ${
            count(job.files.length, "corrected file")
          }`,
        );
      }
      return room.runTableJob(job, screens);
    }, settings);
  } finally {
    screens.close();
  }
}
