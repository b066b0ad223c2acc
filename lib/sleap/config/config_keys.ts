/**
 * Finds the keys of a configuration that a release of sleap-nn rejects. `scripts/sleap_nn_keys.py`
 * generates the table from the releases' wheels.
 */

import { findSimilar } from "@optique/core/suggestion";
import { z } from "zod";
import { quote } from "../../base/text.ts";
import type { ConfigFault } from "./config_fault.ts";
import TABLE from "./sleap_nn_keys.json" with { type: "json" };
import { readYaml } from "./yaml_text.ts";

/** Key names, separated by spaces, by the dotted path of their section. */
type Changes = Readonly<Record<string, string | undefined>>;
/** Key names by the dotted path of their section. The top level has the empty path. */
type Sections = ReadonlyMap<string, readonly string[]>;

const RELEASES: readonly { version: string; added: Changes; removed: Changes }[] = TABLE;

/** The releases whose keys are known, oldest first. */
export const LISTED_VERSIONS: readonly string[] = RELEASES.map(({ version }) => version);

/** The newest release whose keys are known. */
export const NEWEST_LISTED: string = LISTED_VERSIONS.reduce((_older, newer) => newer);

/** YAML's key for copying other sections into this one. */
const MERGE_KEY = "<<";
const sectionSchema = z.record(z.string(), z.unknown());

/** Returns the keys that a release accepts; none if it is not listed. */
export function acceptedKeys(version: string): Sections {
  const sections = new Map<string, readonly string[]>();
  for (const { added, removed } of RELEASES.slice(0, LISTED_VERSIONS.indexOf(version) + 1)) {
    for (const section of Object.keys({ ...added, ...removed })) {
      const gone = removed[section]?.split(" ") ?? [];
      const names = [...sections.get(section) ?? [], ...added[section]?.split(" ") ?? []]
        .filter((name) => !gone.includes(name));
      if (names.length > 0) sections.set(section, names);
      else sections.delete(section);
    }
  }
  return sections;
}

/**
 * Returns the first key of a configuration that `version` rejects. A version that is not listed, such
 * as a newer release or a pre-release, may accept any key.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * equal(unknownKeyFault("name: flies\ntrainer_config: { max_epoch: 3 }", "0.3.5")?.line, 2);
 * ```
 */
export function unknownKeyFault(text: string, version: string): ConfigFault | undefined {
  const yaml = readYaml(text);
  if ("reason" in yaml) return undefined;
  const sections = acceptedKeys(version);
  const [first] = unknownIn(yaml.value, [], sections);
  if (first === undefined) return undefined;
  return { line: yaml.lineOf(first.path), message: explain(first.path, version, sections) };
}

/** A key that a release does not have. */
export interface UnknownKey {
  readonly path: readonly string[];
  readonly value: unknown;
}

/** Returns all keys of a configuration that `version` rejects, without those within them. */
export function unknownKeys(text: string, version: string): UnknownKey[] {
  const yaml = readYaml(text);
  return "reason" in yaml ? [] : [...unknownIn(yaml.value, [], acceptedKeys(version))];
}

function* unknownIn(
  value: unknown,
  path: readonly string[],
  sections: Sections,
): Generator<UnknownKey> {
  const names = sections.get(path.join("."));
  if (names === undefined) return;
  for (const [name, inner] of Object.entries(sectionSchema.safeParse(value).data ?? {})) {
    const isMerge = name === MERGE_KEY;
    if (!isMerge && !names.includes(name)) yield { path: [...path, name], value: inner };
    for (const section of isMerge ? [inner].flat() : [inner]) {
      yield* unknownIn(section, isMerge ? path : [...path, name], sections);
    }
  }
}

function explain(path: readonly string[], version: string, sections: Sections): string {
  const section = path.slice(0, -1).join(".");
  const name = path.at(-1) ?? "";
  const problem = `sleap-nn ${version} has no key ${quote(name)} ${placeOf(section)}`;
  const homes = [...sections].flatMap(([home, names]) => names.includes(name) ? [home] : []);
  // Of several sections that have the key, suggest the one that contains the others.
  const home = homes.find((outer) => homes.every((one) => `${one}.`.startsWith(`${outer}.`)));
  if (home !== undefined) return `${problem}; it belongs ${placeOf(home)}`;
  const [similar] = findSimilar(name, sections.get(section) ?? []);
  return `${problem}; ${similar === undefined ? "remove it" : `did you mean ${similar}?`}`;
}

function placeOf(section: string): string {
  return section === "" ? "at the top level" : `in ${section}`;
}
