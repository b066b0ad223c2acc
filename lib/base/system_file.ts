/** Recognizes the folders that a storage system adds to a user's files. */

/** They hold deleted files, earlier versions or previews, under the names of the originals. */
const STORAGE_FOLDER = new RegExp(
  `^(${
    [
      // Synology, and ASUSTOR's recycle bin
      "#recycle|#snapshot|@eaDir|@sharebin",
      // QNAP
      "@Recycle|@Recently-Snapshot|@Transcode|\\.@__thumb",
      // Windows, and its shadow copies on a share
      "\\$RECYCLE\\.BIN|RECYCLER|System Volume Information|DfsrPrivate|@GMT-[\\d.-]+",
      // NetApp, Isilon, GPFS, Ceph, ZFS and Samba
      "[.~]snapshots?|\\.snap|\\.zfs|\\.recycle",
      // macOS and Linux
      "\\.Trash(es|-\\d+)?|Network Trash Folder|__MACOSX|lost\\+found",
    ].join("|")
  })$`,
  "i",
);

/**
 * Returns whether a folder of this name is a recycle bin, or holds snapshots or previews.
 *
 * @example
 * ```ts
 * import { deepEqual } from "node:assert/strict";
 * deepEqual(["#recycle", "@eaDir", "#3", "snapshots"].map(isStorageFolder), [true, true, false, false]);
 * ```
 */
export function isStorageFolder(name: string): boolean {
  return STORAGE_FOLDER.test(name);
}
