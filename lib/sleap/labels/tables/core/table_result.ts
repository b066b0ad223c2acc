/** The queries, answers and errors of writing a pose file's tables. */

import { z } from "zod";
import type { TableFormat } from "../../../runner/prediction_export.ts";

/** A table to write. An existing file is overwritten. */
export interface TableTarget {
  readonly format: TableFormat;
  readonly path: string;
  /** Where the video's file is now, for the analysis file. Default: the path in the pose file. */
  readonly video?: string | undefined;
  /** The frames that the video really has. The pose file has the header's count, which includes gaps. */
  readonly frames?: number | undefined;
}

/** Why a table is `empty`. Earlier releases recognize this clause, so it must not be reworded. */
export const NO_FRAMES = "the predictions have no frames to export";

export const tableResultSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("written") }),
  /** There was nothing to write, and there is no file. */
  z.object({ type: z.literal("empty") }),
  /** The format cannot hold the poses. `reason` is a clause that can follow "because". */
  z.object({ type: z.literal("refused"), reason: z.string() }),
]);
export type TableResult = z.infer<typeof tableResultSchema>;

/** Returns the sentence about a missing table, which earlier releases recognize too. */
export function missingTable(format: TableFormat, reason: string, videos = ""): string {
  const subject = videos === "" ? "" : ` for ${videos}`;
  return `No ${format} file was written${subject}, because ${reason.replace(/\.$/, "")}.`;
}

/** A table that could not be written, which says nothing about its pose file. */
export class TableUnwritable extends Error {
  override readonly name = "TableUnwritable";
}
