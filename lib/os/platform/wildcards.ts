/** Expands `*`, `?` and `~` in a path, on systems whose shells leave that to the program. */

import { homedir } from "node:os";
import { isSystemFile } from "../../base/system_file.ts";
import { isSystemError, PLATFORM, type Platform } from "./platform.ts";

const WILDCARD = /[*?]/;
/** The question mark of `\\?\C:\` and `\\?\UNC\server\share\` is no wildcard. */
const LONG_ROOT = /^[\\/]{2}\?[\\/](UNC[\\/][^\\/]+[\\/])?[^\\/]+[\\/]?/i;

/** The file system operations that expansion needs. */
export interface WildcardDisk {
  /** The names in a folder; `undefined` if there is no such folder. */
  names(folder: string): readonly string[] | undefined;
  home(): string;
}

const SYSTEM_DISK: WildcardDisk = {
  home: homedir,
  names(folder) {
    try {
      return Array.from(Deno.readDirSync(folder), ({ name }) => name);
    } catch (error) {
      const { NotADirectory, NotFound, PermissionDenied } = Deno.errors;
      if ([NotADirectory, NotFound, PermissionDenied].some((kind) => error instanceof kind)) {
        return undefined;
      }
      if (isSystemError(error, "bad_path")) return undefined;
      throw error;
    }
  },
};

/**
 * The paths that `typed` stands for, in order; none if it has wildcards that match nothing. As in a Unix
 * shell, wildcards skip names that begin with a dot. They also skip system files. Case is ignored, and
 * brackets are ordinary characters.
 */
export function expandPath(typed: string, platform = PLATFORM, disk = SYSTEM_DISK): string[] {
  if (platform.shellExpands) return [typed];
  const pattern = typed.replace(/^~(?=$|[\\/])/, () => disk.home());
  const root = LONG_ROOT.exec(pattern)?.[0] ?? platform.path.parse(pattern).root;
  const rest = pattern.slice(root.length);
  if (!WILDCARD.test(rest)) return [pattern];
  const parts = rest.split(/[\\/]/).filter((part) => part !== "");
  const first = parts.findIndex((part) => WILDCARD.test(part));
  let paths = [root + parts.slice(0, first).join(platform.path.sep)];
  for (const part of parts.slice(first)) {
    paths = paths.flatMap((folder) =>
      namesMatching(part, disk.names(folder || "."))
        .map((name) => childOf(folder, name, platform))
    );
  }
  return /[\\/]$/.test(rest) ? paths.filter((path) => disk.names(path) !== undefined) : paths;
}

function namesMatching(part: string, names: readonly string[] | undefined): string[] {
  if (names === undefined) return [];
  if (part === "." || part === "..") return [part];
  const source = part.normalize().replace(/[^*?]+/g, RegExp.escape)
    .replaceAll("?", ".").replace(/\*+/g, ".*");
  const matcher = new RegExp(`^${part.startsWith(".") ? "" : "(?!\\.)"}${source}$`, "isu");
  return names.filter((name) => matcher.test(name.normalize()))
    .filter((name) => part.startsWith(".") || !WILDCARD.test(part) || !isSystemFile(name))
    .sort(new Intl.Collator("en").compare);
}

/** Not `join`: `C:` and `name` must stay relative to the drive's current folder. */
function childOf(folder: string, name: string, { path }: Platform): string {
  return /(^|[\\/:])$/.test(folder) ? folder + name : folder + path.sep + name;
}
