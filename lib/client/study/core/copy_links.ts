/** Lists the proofreading copies that the records of folders name. */

import { type Decision, remembered } from "./inventory.ts";
import { copyRecordsIn } from "./record_lookup.ts";
import type { CopyRecord } from "./study_records.ts";

/** A proofreading copy, or a file that the user has chosen. It may no longer exist. */
export interface RecordedCopy {
  readonly path: string;
  /** The folder whose record lists it. */
  readonly folder: string;
  readonly record: CopyRecord;
}

interface FolderCopies {
  readonly byPath: ReadonlyMap<string, RecordedCopy>;
  /** By the folder that they lie in. */
  readonly byFolder: ReadonlyMap<string, readonly RecordedCopy[]>;
}

/** Returns the copies that a folder's records list. */
export const copiesListedIn = remembered(
  function* (inventory, folder: string): Decision<FolderCopies> {
    const { paths } = inventory;
    const copies = Object.entries(yield* copyRecordsIn(inventory, folder))
      .map(([name, record]) => ({ path: paths.join(folder, name), folder, record }));
    return {
      byPath: new Map(copies.map((copy) => [copy.path, copy])),
      byFolder: Map.groupBy(copies, ({ path }) => paths.dirname(path)),
    };
  },
);

/**
 * Returns the copies that belong directly in a folder, by their paths. A record above may list them:
 *
 *     proofread/.sleap-rtc-study.json   lists day1/a.slp
 *     proofread/day1/a.slp              <- a copy in proofread/day1
 */
export const copiesLyingIn = remembered(
  function* (inventory, folder: string): Decision<ReadonlyMap<string, RecordedCopy>> {
    const copies = new Map<string, RecordedCopy>();
    for (const above of inventory.paths.ancestorsOf(folder).toReversed()) {
      const { byFolder } = yield* copiesListedIn(inventory, above);
      for (const copy of byFolder.get(folder) ?? []) copies.set(copy.path, copy);
    }
    return copies;
  },
);
