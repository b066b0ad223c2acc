/** A file is read in a sitting: none has more than 300 lines, but for a few that say why. */

import { deepEqual, ok } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const FOLDERS = ["lib", "signaling", "scripts", "tests"];
const LINES_MAX = 300;

/** Why a file may be longer. One that is not any more must go from this list, so that it only shrinks. */
const LONGER: Readonly<Record<string, string>> = {
  "lib/job/slot/slot.ts": "one state machine, read as a table",
};

/** What is wrong with the lengths of files, by their paths; `longer` are those that may have more lines. */
function faultsOf(
  lengths: ReadonlyMap<string, number>,
  longer: Readonly<Record<string, string>>,
): string[] {
  const long = [...lengths].flatMap(([path, lines]) =>
    lines > LINES_MAX && !Object.hasOwn(longer, path)
      ? [
        `${path}: Expected at most ${LINES_MAX} lines, got ${lines}; it is two nouns: make two files`,
      ]
      : []
  );
  const short = Object.keys(longer).flatMap((path) => {
    const lines = lengths.get(path) ?? 0;
    return lines > LINES_MAX
      ? []
      : [`${path}: Expected more than ${LINES_MAX} lines, got ${lines}; take it from the list`];
  });
  return [...long, ...short];
}

Deno.test("no file has more than 300 lines without a reason", async () => {
  const names = ["main.ts"];
  for (const folder of FOLDERS) {
    const entries = readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" });
    names.push(...entries.map((name) => `${folder}/${name.replaceAll("\\", "/")}`));
  }
  const sources = names.filter((name) => /\.tsx?$/.test(name));
  ok(sources.length > 500, `Only ${sources.length} files were looked at`);
  const lengths = await Promise.all(sources.map(async (name) => {
    const text = await Deno.readTextFile(join(ROOT, name));
    return [name, text.trimEnd().split("\n").length] as const;
  }));
  deepEqual(faultsOf(new Map(lengths), LONGER), []);
});

Deno.test("a file that is too long is found, and one that is listed in vain", () => {
  const lengths = new Map([["a.ts", 301], ["b.ts", 300], ["c.ts", 301], ["d.ts", 300]]);
  const faults = faultsOf(lengths, { "c.ts": "a table", "d.ts": "a table", "gone.ts": "a table" });
  deepEqual(faults.map((fault) => fault.replace(/:.*/, "")), ["a.ts", "d.ts", "gone.ts"]);
});
