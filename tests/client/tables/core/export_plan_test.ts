/** Checks the invariants of `export_plan.ts` on 10,000 generated inventories, against each study's truth. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { posix, win32 } from "node:path";
import fc from "fast-check";
import { below, pick, type Random, SeededRandom, shuffle } from "../../../../lib/base/random.ts";
import { GeneratedStudy, type Truth } from "./generated_study.ts";
import { MemoryDisk, pathRules } from "./memory_disk.ts";

const STUDIES = 500;
/** The inventories of one study: first with faults, and then without. */
const TROUBLED_STEPS = 17;
const QUIET_STEPS = 3;
const POSIX = pathRules(posix, "/");
const WINDOWS = pathRules(win32, "C:\\");

type Outcome = ReturnType<GeneratedStudy["export"]>;
type Files = MemoryDisk["files"];

const contentOf = ({ id, edits }: Truth) => `${id}:${edits}`;

function tablesIn(study: GeneratedStudy, files: Files) {
  const { paths } = study.disk;
  const folder = study.at("tables");
  return [...files].filter(([path]) => paths.isWithin(folder, path)).map(
    ([path, { sha256 = "" }]) => {
      const [id, edits = 0] = sha256.split(":").map(Number);
      const [, name = "", format] =
        /^(.*?)(?:\.analysis)?\.(\w+)$/.exec(paths.recordedPath(folder, path)) ?? [];
      return { name, format, id, edits, content: sha256 };
    },
  );
}

function hasSucceeded({ plan }: Outcome): boolean {
  return [plan.unreadable, plan.missing, plan.strays, plan.edited].flat().length === 0 &&
    !plan.recordings.some((one) => one.problem);
}

function checkAccounts({ disk, home, truths }: GeneratedStudy, { accounts }: Outcome): void {
  for (const [path, { fingerprint }] of disk.files) {
    if (!/\.(mp4|slp)$/.test(path) || !disk.paths.isWithin(home, path)) continue;
    const account = accounts.findLast(({ file }) => disk.paths.isWithin(file, path));
    ok(account, `1: ${path} is not accounted for`);
    const isUntracked = fingerprint && !truths.some((one) => one.fingerprint === fingerprint);
    ok(
      !isUntracked || disk.isHidden(path) || account.state === "reported",
      `1: ${path} is not reported`,
    );
  }
}

function checkNothingIsLost(study: GeneratedStudy, before: Files): void {
  const { disk, truths, formats } = study;
  for (const [path, file] of before) {
    ok(!disk.isHidden(path) || disk.files.get(path) === file, `2: the unknown ${path} was changed`);
    const isKept = file.correction || path.endsWith("combined.csv");
    ok(!isKept || disk.files.has(path), `2: ${path} was removed`);
  }
  const tables = tablesIn(study, disk.files);
  for (const old of tablesIn(study, before)) {
    const successors = tables.filter(({ id, edits }) => id === old.id && edits >= old.edits);
    const has = (format: string | undefined) => successors.some((one) => one.format === format);
    if (has(old.format) || formats.every(has)) continue;
    const truth = truths.find(({ id }) => id === old.id);
    ok(truth && truth.edits > old.edits, `3: the good table ${old.name} is gone`);
    ok(!disk.isHidden(truth.latest), `2: ${old.name} is gone, although its poses are unknown`);
  }
}

function checkSuccess(study: GeneratedStudy): void {
  const { disk, truths, formats } = study;
  const tables = tablesIn(study, disk.files);
  const expected = truths.map(contentOf).sort();
  for (const format of formats) {
    const found = tables.filter((one) => one.format === format).map(({ content }) => content);
    deepEqual(found.sort(), expected, `4: the ${format} tables are ${found}, and not ${expected}`);
  }
  for (const { latest } of truths) ok(!disk.isHidden(latest), `2: success without ${latest}`);
  for (const { name, id } of tables) {
    const path = study.at(`${name.replace(/ \((nose|corner)\)$/, "").replace(/\.mp4$/, "")}.mp4`);
    const video = disk.isHidden(path) ? undefined : disk.files.get(path);
    const truth = truths.find((one) => one.id === id);
    ok(!video || video.fingerprint === truth?.fingerprint, `4: ${name} shows another video`);
  }
  const combined = disk.files.get(study.at("tables-combined.csv"));
  if (combined) equal(combined.sha256, expected.join(), "4: the combined table is stale");
}

/** An export refuses to start without the study's own folder and record, and reports the combined table itself. */
function chooseHidden({ disk: { files, paths }, home }: GeneratedStudy, random: Random): string[] {
  const candidates = [...new Set([...files.keys()].flatMap(paths.ancestorsOf))]
    .filter((path) => !paths.isWithin(path, home) && !/tables(\.json|-combined\.csv)$/.test(path));
  return shuffle(candidates, random).slice(0, below(3, random));
}

/** Returns the number of exports that have succeeded. */
function runStudy(seed: number): number {
  const random = new SeededRandom(seed);
  const study = new GeneratedStudy(new MemoryDisk(seed % 2 ? POSIX : WINDOWS), random);
  const history: string[] = [];
  let successes = 0;
  for (let step = 1; step <= TROUBLED_STEPS + QUIET_STEPS; step++) {
    const isQuiet = step > TROUBLED_STEPS;
    const change = step <= 2 ? "track" : pick(Object.keys(study.changes), random) ?? "";
    if (isQuiet) study.formats = ["csv", "h5"];
    else study.changes[change]?.();
    study.disk.hidden = isQuiet ? [] : chooseHidden(study, random);
    const isInterrupted = !isQuiet && below(12, random) === 0;
    const before = new Map(study.disk.files);
    const outcome = study.export({ isInterrupted, isHurried: !isQuiet && below(4, random) === 0 });
    const { recordings, edited } = outcome.plan;
    history.push(
      `${isQuiet ? "quiet" : change}${
        isInterrupted ? ", interrupted" : ""
      } without [${study.disk.hidden}]: ` +
        recordings.map(({ name, problem }) => `${name} ${problem?.type ?? "ok"}`).join(", "),
    );
    try {
      checkAccounts(study, outcome);
      const problems = recordings.flatMap(({ problem }) => problem?.type ?? []);
      ok(
        edited.length === 0 && !problems.includes("edited"),
        "an export does not know its own table",
      );
      if (isInterrupted) continue;
      checkNothingIsLost(study, before);
      if (hasSucceeded(outcome)) {
        checkSuccess(study);
        successes++;
      } else if (step === TROUBLED_STEPS + QUIET_STEPS) {
        // Only the user can settle this one.
        ok(problems.includes("video_replaced"), "the export fails without a fault");
      }
    } catch (cause) {
      throw new Error(history.join("\n"), { cause });
    }
  }
  return successes;
}

Deno.test("every plan keeps the invariants, and a study without faults gets its tables", async () => {
  let successes = 0;
  const seeds = fc.noShrink(fc.noBias(fc.nat()));
  await fc.assert(fc.property(seeds, (seed) => void (successes += runStudy(seed))), {
    numRuns: STUDIES,
  });
  ok(successes > (QUIET_STEPS + 0.5) * STUDIES, `only ${successes} exports have succeeded`);
});
