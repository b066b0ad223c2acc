/** Decodes the record of proofreading copies that version 0.3.0 wrote. It is only read. */

import { z } from "zod";
import { copyNameSchema, type FolderRecord } from "../core/study_records.ts";

/** The file maps the absolute path of predictions to the name of their copy. */
export const oldCopyRecordSchema = z.record(z.string(), copyNameSchema).transform(
  (names): FolderRecord["copies"] =>
    Object.fromEntries(Object.entries(names).map(([source, name]) => [name, { source }])),
);
