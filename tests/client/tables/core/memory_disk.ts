/** A disk in memory that answers the questions of a decision, under the path rules of any system. */

import type { posix } from "node:path";
import { memoized } from "../../../../lib/base/memoized.ts";
import { ABSENT, present, type ReadResult, unknown } from "../../../../lib/base/read_result.ts";
import {
  type Decision,
  type FactKind,
  Inventory,
  type PathFacts,
  type Question,
} from "../../../../lib/client/study/core/inventory.ts";
import type { PathRules } from "../../../../lib/client/study/core/path_rules.ts";

export class MemoryDisk {
  /** A file is the facts that can be observed of it. Folders exist while they have files. */
  readonly files = new Map<string, Partial<PathFacts>>();
  /** The files and folders that cannot be read. */
  hidden: readonly string[] = [];
  readonly paths: PathRules;

  constructor(paths: PathRules) {
    this.paths = paths;
  }

  isHidden(path: string): boolean {
    return this.hidden.some((one) => this.paths.isWithin(one, path));
  }

  /** Returns a function that runs decisions on one new inventory. */
  observe(): <Result>(decide: (inventory: Inventory) => Decision<Result>) => Result {
    const inventory = new Inventory(this.paths, { isThorough: true });
    const folders = this.#folders();
    const answer = <Kind extends FactKind>(
      { kind, subject }: Question<Kind>,
    ): ReadResult<PathFacts[Kind]> => {
      if (this.isHidden(subject)) return unknown("permission denied");
      const facts: Partial<PathFacts> | undefined = this.files.get(subject) ?? folders.get(subject);
      const value: PathFacts[Kind] | undefined = facts?.[kind];
      return value === undefined ? ABSENT : present(value);
    };
    return (decide) => {
      const decision = decide(inventory);
      for (;;) {
        const step = decision.next();
        if (step.done) return step.value;
        inventory.add(step.value, answer(step.value));
      }
    };
  }

  #folders() {
    const newFolder = (realPath: string) => ({
      realPath,
      folder: { isPublic: false },
      listing: { files: new Set<string>(), folders: new Set<string>() },
    });
    const folders = new Map<string, ReturnType<typeof newFolder>>();
    for (const file of this.files.keys()) {
      for (const path of this.paths.ancestorsOf(file).slice(0, -1)) {
        const above = this.paths.dirname(path);
        const folder = folders.get(above) ?? newFolder(above);
        folder.listing[path === file ? "files" : "folders"].add(this.paths.basename(path));
        if (folders.has(above)) break;
        folders.set(above, folder);
      }
    }
    return folders;
  }
}

export function pathRules(path: typeof posix, root: string): PathRules {
  const ancestorsOf = memoized((one: string): string[] =>
    path.dirname(one) === one ? [one] : [one, ...ancestorsOf(path.dirname(one))]
  );
  const isWithin = (folder: string, one: string) => ancestorsOf(one).includes(folder);
  const cached = (compute: (first: string, second: string) => string) => {
    const results = memoized((first: string) =>
      memoized((second: string) => compute(first, second))
    );
    return (...parts: string[]) => parts.reduce((first, second) => results(first)(second));
  };
  return {
    userHome: path.join(root, "home"),
    basename: memoized(path.basename),
    dirname: memoized(path.dirname),
    join: cached(path.join),
    resolve: cached(path.resolve),
    isAbsolute: path.isAbsolute,
    isWithin,
    ancestorsOf,
    commonFolder: (all) =>
      ancestorsOf(all[0] ?? root).find((top) => all.every((one) => isWithin(top, one))),
    recordedPath: cached((folder, one) => path.relative(folder, one).replaceAll("\\", "/") || "."),
    exportPlace: (predictions, stem = `${predictions}.export`) => ({
      predictions,
      stem,
      record: `${stem}.provenance.json`,
      isBesideSource: true,
      usualPathOf: (one) => one,
      mayOwn: () => true,
    }),
  };
}
