/** Declares how decisions about a study compute paths. The rules differ between systems. */

/** The names of one `.slp` file's exports in one folder. */
export interface ExportNames {
  /** The file that is exported. */
  readonly predictions: string;
  /** The common prefix of the exports' paths. */
  readonly stem: string;
  /** The path of their provenance record. */
  readonly record: string;
  readonly isBesideSource: boolean;
  usualPathOf(path: string): string;
  mayOwn(name: string): boolean;
}

/** None of these reads a disk. They get absolute paths, so the current folder plays no part. */
export interface PathRules {
  /** The user's home folder. */
  readonly userHome: string;
  basename(path: string): string;
  dirname(path: string): string;
  join(...parts: string[]): string;
  resolve(folder: string, ...parts: string[]): string;
  isAbsolute(path: string): boolean;
  /** Whether `path` is `folder` or below it. */
  isWithin(folder: string, path: string): boolean;
  /** Returns `path` and the folders above it, the nearest first. */
  ancestorsOf(path: string): readonly string[];
  commonFolder(folders: readonly string[]): string | undefined;
  /** Returns `path` as a record in `folder` stores it. */
  recordedPath(folder: string, path: string): string;
  /** @param stem Defaults to a place beside the file. */
  exportPlace(file: string, stem?: string): ExportNames;
}
