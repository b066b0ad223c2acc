/** The queries, answers and errors of writing a pose file's tables on this computer. */

import { z } from "zod";

/** A table to write. An existing file is overwritten. */
export interface TableTarget {
  readonly format: "csv" | "h5";
  readonly path: string;
  /** Where the video's file is now, for the analysis file. Default: the path in the pose file. */
  readonly video?: string | undefined;
}

/** The lines that a worker's export puts in its warnings file. */
const warningsSchema = z.array(z.string());

export const tableResultSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("written"), warnings: warningsSchema }),
  /** There was nothing to write, and there is no file. */
  z.object({ type: z.literal("empty"), warnings: warningsSchema }),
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
