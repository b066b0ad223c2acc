/** Runs the job of `export` in the room, and shows its progress. */

import type { ExportOptions } from "../../api/contract.ts";
import type { TableJob, TableOutcome } from "../../client/tables/export_contract.ts";
import { keepPermissionsFor } from "../../os/permissions.ts";
import type { LinkFlags } from "../setup/link_setting.ts";
import type { Io } from "../terminal/io.ts";
import { planSettings } from "./job_planning.ts";
import { JobScreens } from "./job_screens.ts";
import { withRoom } from "./job_session.ts";
import { count } from "../../text/amount.ts";

/** The options of `export`. */
export type ExportFlags = ExportOptions & LinkFlags & { readonly json: boolean };

/** @throws {Failure} If the room is unreachable, or no worker would run the job. */
export async function followTableJob(
  job: TableJob,
  flags: ExportFlags,
  io: Io,
): Promise<readonly TableOutcome[]> {
  // A measurement's notes, such as that a file has failed, would seem to be about the tables.
  const isQuiet = job.onlyMeasures && !flags.verbose;
  const context = await planSettings(flags, io);
  const settings = isQuiet ? { ...context, tell: () => {} } : context;
  keepPermissionsFor([job.output, ...job.files]);
  // Keep the job's events off standard output, which carries only the export's outcome.
  const screens = new JobScreens(flags.json || isQuiet ? [] : [io], flags, undefined);
  try {
    return await withRoom(flags, io, (room) => {
      if (job.onlyMeasures && !flags.json) {
        const files = count(job.files.length, "corrected file");
        io.err(`Asking a worker for the flags of ${files}, whose tables are already written`);
      }
      return room.runTableJob(job, screens);
    }, settings);
  } finally {
    screens.close();
  }
}
