/** Finds the records that describe a file or a folder. */

import { PROVENANCE_NAME, provenancePathOf } from "../../../sleap/runner/result_files.ts";
import { type Decision, type Inventory, remembered, type Unreadable } from "./inventory.ts";
import { downloadedDigest, type StudyJob } from "./job_record.ts";
import { isPoseFile } from "./pose_files.ts";
import { isListed, visibleIn } from "./study_folders.ts";
import {
  CORRECTION_ENDING,
  type CorrectionRecord,
  FOLDER_RECORD,
  type FolderRecord,
  OLD_COPY_RECORD,
} from "./study_records.ts";

/** The user's decision against a file, which holds while the file has these poses. */
export interface Rejection {
  readonly poses: string;
  readonly chosen: string;
}

export function emptyFolderRecord(): FolderRecord {
  return { format: 1, copies: {}, copy_folders: [], exports: {} };
}

export const folderRecordOf = remembered(
  function* (inventory, folder: string): Decision<FolderRecord> {
    const path = inventory.paths.join(folder, FOLDER_RECORD);
    return (yield* inventory.ifPresent("folderRecord", path)) ?? emptyFolderRecord();
  },
);

/** Returns the copies that any release has recorded in a folder, by their names. */
export function* copyRecordsIn(
  inventory: Inventory,
  folder: string,
): Decision<FolderRecord["copies"]> {
  const old = yield* inventory.ifPresent(
    "oldCopies",
    inventory.paths.join(folder, OLD_COPY_RECORD),
  );
  return { ...old, ...(yield* folderRecordOf(inventory, folder)).copies };
}

/** Returns the folders that a folder of predictions records as having its copies. */
export const linkedFolders = remembered(function* (inventory, folder: string): Decision<string[]> {
  const record = yield* folderRecordOf(inventory, folder);
  return record.copy_folders.map((path) => inventory.paths.resolve(folder, path));
});

/** Returns the folder or one of its records, if that cannot be read. */
export const folderFault = remembered(
  function* (inventory, folder: string): Decision<Unreadable | undefined> {
    const { paths } = inventory;
    return (yield* inventory.ifUnknown("listing", folder)) ??
      (yield* inventory.ifUnknown("folderRecord", paths.join(folder, FOLDER_RECORD))) ??
      (yield* inventory.ifUnknown("oldCopies", paths.join(folder, OLD_COPY_RECORD)));
  },
);

export function* provenanceAt(
  inventory: Inventory,
  path: string,
): Decision<StudyJob | undefined> {
  if (!(yield* isListed(inventory, path))) return undefined;
  return yield* inventory.ifPresent("provenance", path);
}

/** Returns where a file's provenance record is: beside it, or else that of its whole folder. */
function* provenanceFileOf(inventory: Inventory, file: string): Decision<string | undefined> {
  const { paths } = inventory;
  if (yield* isListed(inventory, provenancePathOf(file))) return provenancePathOf(file);
  const shared = paths.join(paths.dirname(file), PROVENANCE_NAME);
  return (yield* isListed(inventory, shared)) ? shared : undefined;
}

/** Returns the record of the job that has made a file. */
export const provenanceOf = remembered(
  function* (inventory, file: string): Decision<StudyJob | undefined> {
    const path = yield* provenanceFileOf(inventory, file);
    if (path === undefined) return undefined;
    const record = yield* inventory.ifPresent("provenance", path);
    return downloadedDigest(record, inventory.paths.basename(file)) ? record : undefined;
  },
);

/** Returns a file's provenance record, if that cannot be read. */
export function* provenanceFault(
  inventory: Inventory,
  file: string,
): Decision<Unreadable | undefined> {
  const path = yield* provenanceFileOf(inventory, file);
  return path === undefined ? undefined : yield* inventory.ifUnknown("provenance", path);
}

/** Returns the `.slp` files in a folder that have a provenance record, whether or not they still exist. */
export const recordedIn = remembered(function* (inventory, folder: string): Decision<string[]> {
  const { paths } = inventory;
  const shared = yield* provenanceAt(inventory, paths.join(folder, PROVENANCE_NAME));
  const names = (shared?.results ?? []).map(({ path }) => path)
    .filter((path) => path === paths.basename(path));
  const ending = provenancePathOf("");
  for (const name of (yield* visibleIn(inventory, folder)).files) {
    if (name.endsWith(ending)) names.push(name.slice(0, -ending.length));
  }
  return names.filter((name) => isPoseFile(name) && !name.startsWith("."))
    .map((name) => paths.join(folder, name)).sort();
});

/** Returns the mark beside a file whose corrections are in another file. */
export const correctionOf = remembered(
  function* (inventory, file: string): Decision<CorrectionRecord | undefined> {
    if (!(yield* isListed(inventory, file + CORRECTION_ENDING))) return undefined;
    return yield* inventory.ifPresent("correction", file + CORRECTION_ENDING);
  },
);

export function* rejectionOf(inventory: Inventory, file: string): Decision<Rejection | undefined> {
  const { paths } = inventory;
  const folder = paths.dirname(file);
  const rejection = (yield* folderRecordOf(inventory, folder)).rejected?.[paths.basename(file)];
  return rejection && { poses: rejection.poses, chosen: paths.resolve(folder, rejection.chosen) };
}

/** Returns whether the user has named a file among equal results. */
export function* isPreferred(inventory: Inventory, file: string): Decision<boolean> {
  const { preferred } = yield* folderRecordOf(inventory, inventory.paths.dirname(file));
  return preferred?.includes(inventory.paths.basename(file)) ?? false;
}
