/** Reads a room's ledger for the commands that report on it. */

import { merge, object } from "@optique/core/constructs";
import type { InferValue } from "@optique/core/parser";
import { type LedgerReading, readLedger } from "../../remote/record/room_ledger.ts";
import { installationFolder } from "../../settings/config.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { clientOptions, reportOptions } from "../option/client_option.ts";
import { roomAccess } from "../room/owned_room.ts";
import { withRoomLinks } from "../room/room_links.ts";
import type { Io } from "../terminal/io.ts";

/** The options of every command that queries the workers' records. */
export const recordOptions = merge(object(reportOptions), clientOptions);
/** The parsed {@linkcode recordOptions}. */
export type RecordFlags = InferValue<typeof recordOptions>;

/**
 * Reads the ledger, and warns if it may be out of date.
 *
 * @throws {Failure} If neither the room nor a local copy is available.
 */
export async function ledgerFor(flags: RecordFlags, io: Io): Promise<LedgerReading> {
  const room = await roomAccess(flags, io);
  const home = installationFolder(io.env);
  const reading = await withRoomLinks(room, flags, io, (options) => readLedger(home, options));
  if (reading.staleBecause !== undefined) {
    io.err(
      `Showing this computer's copy, which may be out of date. ${cleanText(reading.staleBecause)}`,
    );
  }
  return reading;
}
