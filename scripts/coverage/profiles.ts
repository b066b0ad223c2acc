/** Merges V8's coverage profiles while the tests write them. Unmerged, they take many gigabytes. */

import { join } from "node:path";
import { z } from "zod";

/** The file that Deno writes for each script of each process, when the process exits. */
const profileSchema = z.object({
  url: z.string(),
  functions: z.array(z.object({
    ranges: z.array(z.object({ startOffset: z.int(), endOffset: z.int(), count: z.number() })),
  })),
});

/** V8's execution counts for one script. */
export type Profile = z.infer<typeof profileSchema>;

/** The merged profiles of one script. */
export interface Executed {
  /** Has a 1 for each character that was executed. */
  readonly characters: Uint8Array;
  /** The end of each function by its start. Deno's rule for lines treats them unlike blocks. */
  readonly functions: ReadonlyMap<number, number>;
}

/** A script that no process loaded. */
export const NOT_LOADED: Executed = { characters: new Uint8Array(), functions: new Map() };

/** Adds the characters that `profile` executed to those that earlier processes executed. */
export function mergeProfile(earlier: Executed, profile: Profile): Executed {
  // Ranges nest, and the innermost one decides.
  const ranges = profile.functions.flatMap(({ ranges }) => ranges)
    .toSorted((one, other) =>
      one.startOffset - other.startOffset || other.endOffset - one.endOffset
    );
  const characters = new Uint8Array(
    ranges.reduce((end, range) => Math.max(end, range.endOffset), earlier.characters.length),
  );
  for (const { startOffset, endOffset, count } of ranges) {
    characters.fill(count > 0 ? 1 : 0, startOffset, endOffset);
  }
  for (const [start, end] of stretches(earlier.characters, 1)) characters.fill(1, start, end);
  const functions = new Map(earlier.functions);
  for (const { ranges: [whole] } of profile.functions) {
    if (whole !== undefined) functions.set(whole.startOffset, whole.endOffset);
  }
  return { characters, functions };
}

/** Turns merged profiles back into one that `deno coverage` reads. */
export function formatProfile(url: string, { characters, functions }: Executed): string {
  const missed = ([startOffset, endOffset]: [number, number]) => ({
    startOffset,
    endOffset,
    count: 0,
  });
  const script = [
    { startOffset: 0, endOffset: characters.length, count: 1 },
    ...stretches(characters, 0).map(missed),
  ];
  const uncalled = [...functions].filter(([start]) => characters[start] === 0).map(missed);
  return JSON.stringify({
    scriptId: "0",
    url,
    functions: [script, ...uncalled.map((range) => [range])]
      .map((ranges) => ({ functionName: "", ranges, isBlockCoverage: ranges === script })),
  });
}

/** The start and end of each stretch of `value`. */
function* stretches(characters: Uint8Array, value: 0 | 1): Generator<[number, number]> {
  for (let start = characters.indexOf(value); start >= 0;) {
    const next = characters.indexOf(1 - value, start);
    const end = next < 0 ? characters.length : next;
    yield [start, end];
    start = characters.indexOf(value, end);
  }
}

/** A folder of profiles, which {@linkcode sweep} merges and empties. */
export class ProfileFolder {
  /** The merged profiles, by the URL of their script. */
  readonly scripts = new Map<string, Executed>();
  readonly #path: string;
  readonly #urls: ReadonlySet<string>;

  /** @param urls The scripts to measure. The profiles of all others are deleted. */
  constructor(path: string, urls: ReadonlySet<string>) {
    this.#path = path;
    this.#urls = urls;
  }

  /** Returns how many profiles stay, because their process is still writing or was killed then. */
  sweep(): number {
    let incomplete = 0;
    for (const { name, isFile } of Deno.readDirSync(this.#path)) {
      if (!isFile || !name.endsWith(".json")) continue;
      const path = join(this.#path, name);
      const text = Deno.readTextFileSync(path);
      // Only the last brace of the indented JSON starts a line.
      if (!text.endsWith("\n}")) {
        incomplete++;
        continue;
      }
      const url = /"url": "([^"]*)"/.exec(text)?.[1] ?? "";
      if (this.#urls.has(url)) {
        const profile = profileSchema.parse(JSON.parse(text));
        this.scripts.set(url, mergeProfile(this.scripts.get(url) ?? NOT_LOADED, profile));
      }
      Deno.removeSync(path);
    }
    return incomplete;
  }
}
