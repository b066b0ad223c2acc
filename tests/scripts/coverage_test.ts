/** Tests how `deno task coverage` merges profiles and counts lines. */

import assert from "node:assert/strict";
import { SourceMap } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { executedLines } from "../../scripts/coverage/bundle_lines.ts";
import { addEarlier, formatLcov, parseLcov } from "../../scripts/coverage/lcov.ts";
import { areaCounts, formatArea } from "../../scripts/coverage/line_counts.ts";
import { formatProfile, NOT_LOADED, ProfileFolder } from "../../scripts/coverage/profiles.ts";
import { withFolder } from "../support/condition.ts";

const SCRIPT = `export function never() {
  return 0;
}
function choose(name) {
  if (name === "a") {
    return 1;
  } else if (name === "b") {
    return 2;
  }
  return [].map(() => {
    return 3;
  });
}
choose(Deno.args[0]);`;

async function deno(...args: string[]): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}

Deno.test("coverage: merged profiles give the lines that Deno finds in the originals", () =>
  withFolder(async (folder) => {
    const script = join(folder, "script.js");
    const raw = join(folder, "raw");
    const lines = async () => {
      const [file] = parseLcov(await deno("coverage", "--lcov", raw)).values();
      return file?.lines ?? new Map<number, boolean>();
    };
    await Deno.writeTextFile(script, SCRIPT);
    for (const name of ["a", "b"]) {
      await deno("run", "--no-config", `--coverage=${raw}`, script, name);
    }
    const original = await lines();
    assert.deepEqual([2, 6, 8, 11].map((line) => original.get(line)), [false, true, true, false]);

    const { href: url } = pathToFileURL(await Deno.realPath(script));
    await Deno.writeTextFile(join(raw, "merged.json"), '{\n  "scriptId": "1",');
    const profiles = new ProfileFolder(raw, new Set([url]));
    assert.equal(profiles.sweep(), 1);
    assert.deepEqual([...Deno.readDirSync(raw)].map(({ name }) => name), ["merged.json"]);
    const merged = profiles.scripts.get(url) ?? assert.fail("no profile");
    await Deno.writeTextFile(join(raw, "merged.json"), formatProfile(url, merged));
    assert.deepEqual(await lines(), original);

    await Deno.writeTextFile(join(raw, "merged.json"), formatProfile(url, NOT_LOADED));
    assert.deepEqual(await lines(), new Map(original.keys().map((line) => [line, false])));
  }));

Deno.test("coverage: a source line counts only if the bundle executed all that came of it", () => {
  const script = ["if (a) {", "  b();", "}", "c();", "d();", "helper();"].join("\n");
  const marks = ["11111110", "000000", "0", "1111", "0000", "111111111"].join("0");
  // Lines 1 to 3 come from lines 1 to 3, lines 4 and 5 from line 4, and line 6 from no source.
  const mappings = "AAAA;EACA;AACA;AACA;AAAA;";
  const rest = { file: "", sourceRoot: "", sourcesContent: [], names: [] };
  const map = new SourceMap({ ...rest, version: 3, sources: ["a.ts"], mappings });
  const executed = { ...NOT_LOADED, characters: Uint8Array.from(marks, Number) };
  assert.deepEqual(executedLines(script, map, executed), new Map([["a.ts", [1]]]));
});

Deno.test("coverage: an earlier run counts only for a file that has not changed", () => {
  const file = (version: string, ...lines: boolean[]) => ({
    version,
    lines: new Map(lines.map((isExecuted, index) => [index + 1, isExecuted])),
  });
  const earlier = parseLcov(formatLcov(new Map([["a.ts", file("1", true, false, false)]]))).get(
    "a.ts",
  );
  assert.deepEqual(
    addEarlier(file("1", false, true, false), earlier),
    file("1", true, true, false),
  );
  assert.deepEqual(addEarlier(file("2", false, true), earlier), file("2", false, true));
});

Deno.test("coverage: an area adds up the lines of its own files", () => {
  const files = parseLcov(
    [
      ...["SF:lib/mesh/a.ts", "FNDA:0,f", "DA:1,3", "DA:2,0", "BRDA:2,0,0,1", "end_of_record"],
      ...["SF:lib/mesh/b/c.ts", "DA:1,10", "end_of_record"],
      ...["SF:lib/job/d.ts", "DA:1,0", "end_of_record", ""],
    ].join("\n"),
  );
  assert.deepEqual(areaCounts(files, { name: "", prefix: "lib/mesh/" }), { covered: 2, lines: 3 });
  assert.deepEqual(areaCounts(files, { name: "", prefix: "" }), { covered: 2, lines: 4 });
});

Deno.test("coverage: rounding never turns a miss into a success", () => {
  const area = { name: "mesh", prefix: "", goalPercent: 95 };
  assert.match(formatArea(area, { covered: 9_499, lines: 10_000 }), /94\.9%.*misses/);
  assert.match(formatArea(area, { covered: 95, lines: 100 }), /95\.0%.*meets/);
});
