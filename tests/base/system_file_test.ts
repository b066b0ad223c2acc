/** Tests which names belong to an operating system or a file server. */

import { deepEqual } from "node:assert/strict";
import { isMetadataFile, isSystemFile } from "../../lib/base/system_file.ts";

const KINDS: [kind: string, names: string[], isSystem: boolean, isMetadata: boolean][] = [
  ["metadata of macOS", ["._a.png", "._.DS_Store", ".DS_Store", "__MACOSX", "Icon\r"], true, true],
  [
    "metadata of Windows",
    ["Thumbs.db", "THUMBS.DB", "ehthumbs.db", "Desktop.ini", "a.mp4:Zone.Identifier"],
    true,
    true,
  ],
  ["previews", ["@eaDir", ".@__thumb"], true, true],
  [
    "the top of a disk",
    [".Trashes", ".fseventsd", "$RECYCLE.BIN", "System Volume Information", "lost+found"],
    true,
    false,
  ],
  [
    "a user's files",
    ["_a.png", "a._b.png", ".notes", "Icon", "thumbs", "my Thumbs.db", "aDS_Store"],
    false,
    false,
  ],
];
for (const [kind, names, isSystem, isMetadata] of KINDS) {
  Deno.test(`system files: ${kind}`, () => {
    deepEqual(names.filter(isSystemFile), isSystem ? names : []);
    deepEqual(names.filter(isMetadataFile), isMetadata ? names : []);
  });
}
