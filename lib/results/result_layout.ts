/** Maps the paths of a job's results to their paths in the output folder. */

import { z } from "zod";
import { nameKey } from "../protocol/name/file_name.ts";
import { decodeFileName } from "../text/name_encoding.ts";

/** Rules that replace a path prefix. The first match applies. */
export const resultLayoutSchema = z.array(
  z.object({ from: z.string().max(512), to: z.string().max(512) }),
).min(1).max(32);
/** Rules that replace a path prefix. The first match applies. */
export type ResultLayout = z.infer<typeof resultLayoutSchema>;

/**
 * Returns the local path of the result at `path`, unless another result has it too.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * const layout = [{ from: "run/", to: "models/260807_175658/" }, { from: "", to: "predictions/" }];
 * equal(placeOfResult("run/best.ckpt", layout), "models/260807_175658/best.ckpt");
 * ```
 */
export function placeOfResult(path: string, layout: ResultLayout): string {
  const rule = layout.find(({ from }) => path.startsWith(from));
  return rule === undefined ? decodeFileName(path) : rule.to + path.slice(rule.from.length);
}

/**
 * Numbers the folders of a job's models as a sweep's are numbered, if two would have the same name.
 * Files beside the models follow the first.
 */
export function withSeparateModels(layout: ResultLayout): ResultLayout {
  const models = layout.filter(({ from }) => from.endsWith("/"));
  if (new Set(models.map(({ to }) => nameKey(to))).size === models.length) return layout;
  return layout.map((rule) => {
    const index = models.includes(rule)
      ? models.indexOf(rule)
      : models.findIndex(({ to }) => to === rule.to);
    if (index === -1) return rule;
    return { ...rule, to: rule.to.replace(/(\.[a-z_]+\.n=\d+)?\/$/, `.${index + 1}$&`) };
  });
}

/**
 * Returns the results with their local paths, which differ even on a disk that ignores case. Of two
 * results that want one name, that of the earlier rule gets it, and the other a number in it.
 */
export function arrangeResults<File extends { readonly path: string }>(
  files: readonly File[],
  stored: ResultLayout,
): File[] {
  // Earlier releases gave models of one type the same folder.
  const layout = withSeparateModels(stored);
  const entries = files.map((file) => ({
    file,
    rule: layout.findIndex(({ from }) => file.path.startsWith(from)),
    names: placeOfResult(file.path, layout).split("/"),
  }));
  separateNames(entries.toSorted((one, other) => one.rule - other.rule).map(({ names }) => names));
  return entries.map(({ file, names }) => ({ ...file, path: names.join("/") }));
}

/** Renames the clashing entries of one folder in place. `paths` agree on their first `depth` names. */
function separateNames(paths: readonly string[][], depth = 0): void {
  const nameIn = (names: readonly string[] = []) => names[depth] ?? "";
  const wanted = new Set(paths.map((names) => nameKey(nameIn(names))));
  const taken = new Set<string>();
  // Each file is an entry, and so is each subfolder with all that it contains.
  const entries = Map.groupBy(paths, (names) => names.length > depth + 1 ? nameIn(names) : names);
  for (const [entry, group] of entries) {
    const isFolder = typeof entry === "string";
    const own = nameIn(group[0]);
    let name = own;
    const isFree = () => !taken.has(nameKey(name)) && (name === own || !wanted.has(nameKey(name)));
    for (let number = 2; !isFree(); number++) {
      name = isFolder ? `${own}.${number}` : own.replace(/(\.\w+)?$/, `.${number}$&`);
    }
    taken.add(nameKey(name));
    for (const names of group) names[depth] = name;
    if (isFolder) separateNames(group, depth + 1);
  }
}
