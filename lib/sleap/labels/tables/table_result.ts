/** The queries, answers and errors of writing a pose file's tables on this computer. */

import { z } from "zod";

export const TABLE_FORMATS = ["csv", "h5"] as const;
export type TableFormat = typeof TABLE_FORMATS[number];

/** The path of each table to write. An existing file is overwritten. */
export interface TableTargets extends Readonly<Partial<Record<TableFormat, string>>> {
  /** Where the video's file is now, for the analysis file. Default: the path in the pose file. */
  readonly video?: string | undefined;
}

export const tableResultSchema = z.discriminatedUnion("type", [
  z.object({
    type: z.literal("written"),
    /** The formats that had nothing to write, and have no file. */
    skipped: z.array(z.enum(TABLE_FORMATS)),
    /** The lines that a worker's export puts in its warnings file. */
    warnings: z.array(z.string()),
  }),
  /** Only a worker's sleap-io can export the file. `reason` is a clause that can follow "because". */
  z.object({ type: z.literal("unusual"), reason: z.string() }),
]);
export type TableResult = z.infer<typeof tableResultSchema>;

/** A valid pose file that only sleap-io can export. */
export class UnusualPoses extends Error {
  override readonly name = "UnusualPoses";
}

/** A table that could not be written, which says nothing about its pose file. */
export class TableUnwritable extends Error {
  override readonly name = "TableUnwritable";
}
