/**
 * Recognizes what an operating system or a file server adds to a user's files. Such an entry is never
 * an input or a result, and does not make a folder "not empty".
 */

/** They describe a folder or the files beside them, and appear wherever somebody has browsed. */
const METADATA = anyOf([
  // macOS, which keeps a file's attributes in `._NAME` on exFAT, on some shares and in archives
  "\\._.*|\\.DS_Store|\\.localized|Icon\r|\\.apdisk|__MACOSX|\\.AppleDouble",
  // Windows, and its mark on a download as WSL shows it
  "(eh)?Thumbs(_vista)?\\.db(:encryptable)?|desktop\\.ini|.+[:\uf03a]Zone\\.Identifier",
  // KDE, and the previews of Synology and QNAP
  "\\.directory|@eaDir|\\.@__thumb",
]);

/** macOS writes these at the top of a disk. */
const DISK_INDEX = anyOf([
  "\\.Spotlight-V100|\\.fseventsd|\\.TemporaryItems|\\.DocumentRevisions-V100|\\.VolumeIcon\\.icns",
]);

/** They hold deleted files, earlier versions or previews, under the names of the originals. */
const STORAGE_FOLDER = anyOf([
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
]);

/**
 * Returns whether a file or folder of this name belongs to the system, and not to the user.
 *
 * @example
 * ```ts
 * import { deepEqual } from "node:assert/strict";
 * deepEqual(["._a.png", "Thumbs.db", "lost+found", "_a.png"].map(isSystemFile), [true, true, true, false]);
 * ```
 */
export function isSystemFile(name: string): boolean {
  return isMetadataFile(name) || isStorageFolder(name) || DISK_INDEX.test(name);
}

/**
 * Returns whether it is a system file that holds none of the user's data. Unlike a recycle bin or
 * `lost+found`, it may be deleted with its folder, and does not show that a disk is mounted.
 */
export function isMetadataFile(name: string): boolean {
  return METADATA.test(name);
}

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

function anyOf(patterns: readonly string[]): RegExp {
  return new RegExp(`^(${patterns.join("|")})$`, "is");
}
