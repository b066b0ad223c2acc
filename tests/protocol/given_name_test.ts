/** Tests that names in any script reach the output unchanged and stay valid for earlier peers. */

import { deepEqual, equal, match, notEqual, ok } from "node:assert/strict";
import fc from "fast-check";
import { requireValue } from "../../lib/cli/option/typed_value.ts";
import { placeOfResult } from "../../lib/results/result_layout.ts";
import { parseMemberName, parseRunName } from "../../lib/protocol/given_name.ts";
import { relativePathSchema } from "../../lib/protocol/job/manifest.ts";
import { labelOf, peerIdOf } from "../../lib/protocol/name/identity.ts";
import { decodeNames, encodeName, matchNames } from "../../lib/text/name_encoding.ts";
import {
  clientName,
  workerArgument,
  workerName,
  workersNamed,
} from "../../lib/protocol/name/peer_name.ts";
import { cleanText, jsonText } from "../../lib/text/terminal_text.ts";

const KEY = "A".repeat(43);
const NAMES = [
  "my run",
  "centroid.n=181",
  "Mäuse 小鼠",
  "O'Brien",
  "Smith, Ann (R&D)",
  "علی\u200cرضا",
  "ကျော်",
  '$(id) "${x}" <b>',
  "🐭",
];

function worker(name: string, worker_name = name) {
  return { peer_id: peerIdOf(name, KEY), metadata: { properties: { worker_name } } };
}

Deno.test("names are printed as typed, and travel in the alphabets of earlier releases", () => {
  for (const name of NAMES) {
    const run = requireValue("run", parseRunName(name));
    const person = requireValue("person", parseMemberName(name));
    match(run, /^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$/);
    match(person, /^[\p{L}\p{N}][\p{L}\p{M}\p{N} ._@-]{0,39}$/u);
    equal(cleanText(`${person}@laptop started ${run}.`), `${name}@laptop started ${name}.`);
    deepEqual(JSON.parse(jsonText({ run, person })), { run: name, person: name });
  }
  deepEqual(parseRunName("fly_1.a-b"), { ok: true, value: "fly_1.a-b" });
  deepEqual(parseMemberName("Jörg M."), { ok: true, value: "Jörg M." });
  equal(decodeNames("u--bcher-kva_"), "bücher");
});

Deno.test("empty, invisible, overlong and misleading names are refused", () => {
  for (const name of ["", " ", "a\nb", "a\u202eb", "a".repeat(65), "@laptop"]) {
    equal(parseMemberName(name).ok, false, name);
  }
  notEqual(decodeNames(encodeName("gpu-1")), "gpu-1");
  equal(workerName(worker("small", "gpu-1")), "small");
  match(cleanText(workerArgument(peerIdOf(encodeName("$(id)"), KEY))), /^[\w.-]+$/);
  ok(!cleanText(clientName(peerIdOf(`${encodeName("ann@pc")}-abcd`, KEY))).includes("@"));
});

Deno.test("results get their run's name, and stay in their folder", async () => {
  equal(placeOfResult(`${encodeName("my run")}.1.centroid/a`, []), "my run.1.centroid/a");
  const unit = fc.constantFrom(..."./\\: ä*", "..", "nul");
  await fc.assert(
    fc.property(fc.string({ unit }), (name) => {
      const place = placeOfResult(`${encodeName(name)}/best.ckpt`, []);
      ok(relativePathSchema.safeParse(place).success && place.split("/").length === 2, place);
    }),
    { numRuns: 500 },
  );
});

Deno.test("workers keep their ids, and are shown and found by their given names", () => {
  deepEqual(["Büro-PC", "gpu 1", "显卡1"].map(labelOf), ["B-ro-PC", "gpu-1", "1"]);
  const names = [
    "Büro-PC",
    "显卡",
    "工作站",
    "显卡1",
    "北京大学生命科学学院动物行为实验室第三号工作站",
  ];
  const workers = names.map((name) => worker(name));
  deepEqual(workers.map(workerName), names);
  for (const name of names) {
    const id = peerIdOf(name, KEY);
    equal(cleanText(`${id} /workers/${id}`), `${id} /workers/${id}`);
    for (const typed of [name, name.normalize("NFD"), name.toUpperCase(), labelOf(name), id]) {
      deepEqual(workersNamed(typed, workers), [id], typed);
    }
  }
  deepEqual(workersNamed("工作站1", workers), []);
  equal(workerName(peerIdOf("显卡", KEY)), "显卡");
});

Deno.test("case matters only between names that differ in nothing else", () => {
  deepEqual(matchNames("Ann", ["ann", "bob"]), ["ann"]);
  deepEqual(matchNames("Ann", ["ann", "Ann"]), ["Ann"]);
  deepEqual(matchNames("o’brien", [encodeName("O'Brien")]), [encodeName("O'Brien")]);
});
