/**
 * Damages each file and folder of an exported study in turn, exports, undoes the damage, and exports
 * again. The referee knows the true poses of each video, and reads only the files that a script would.
 */

import { deepEqual, equal, ok } from "node:assert/strict";
import {
  chmodSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from "node:fs";
import { basename, dirname, extname, join, relative, sep } from "node:path";
import { parse } from "csv-parse/sync";
import { errorMessage } from "../../../lib/base/error_message.ts";
import { borrowResultReader } from "../../../lib/sleap/labels/result_reader.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { needsNonRoot } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sampled } from "../../support/test_size.ts";
import {
  edit,
  exchange,
  Laptop,
  nameInVideo,
  type Poses,
  tableIn,
  write,
} from "../study/study_scene.ts";

/** Applies a fault, and returns the function that undoes it. */
type Fault = (path: string, aside: string) => () => void;

const TRUE_POSES: readonly Poses[] = [
  { video: "copied", model: 0, edits: [1] },
  { video: "saved", model: 0, edits: [2] },
  { video: "edited", model: 0, edits: [3] },
  { video: "chosen", model: 1, edits: [] },
  { video: "timed", model: 0, edits: [] },
  { video: "timed", model: 2, edits: [] },
];
const TIMED_VIDEO = readFileSync(fixture("dropped.mp4"));

async function buildStudy(root: string, laptop: Laptop): Promise<void> {
  const at = (name: string) => join(root, name);
  const track = (name: string, video: string, output: string, facts = {}) =>
    laptop.track(at(`${output}/${basename(name)}`), video, {
      videoPath: at(`${name}.mp4`),
      isBare: true,
      ...facts,
    });
  Deno.mkdirSync(at("models"), { recursive: true });
  await track("day1/a", "copied", "day1/predictions");
  await track("day1/b", "saved", "day1/predictions");
  await laptop.review(at("day1"), at("proofread"));
  edit(at("proofread/a.predictions.slp"), [1]);
  edit(at("proofread/b.predictions.slp"), [2], at("proofread/final.slp"));
  edit(await track("day2/a", "edited", "day2/predictions"), [3]);
  await track("day2/b", "chosen", "day2/predictions");
  const chosen = await track("day2/b", "chosen", "second", { model: 1 });
  await track("videos/c", "timed", "tracked", { content: TIMED_VIDEO });
  await track("videos/c", "timed", "arena", { content: TIMED_VIDEO, model: 2, part: "corner" });
  deepEqual((await laptop.tables(root, { combined: true, use: [chosen] })).problems, []);
}

function pathsBelow(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" }).sort().map((name) =>
    join(folder, name)
  );
}

function readTables(root: string): Record<string, string> {
  const paths = [...pathsBelow(join(root, "tables")), join(root, "tables-combined.csv")];
  return Object.fromEntries(
    paths.filter((path) => existsSync(path) && statSync(path).isFile())
      .map((path) => [relative(root, path), readFileSync(path, "utf8")]),
  );
}

/** Returns which video a file is, if it can be read. */
function videoAt(path: string): string | undefined {
  try {
    const bytes = readFileSync(path);
    return bytes.equals(TIMED_VIDEO) ? "timed" : nameInVideo(path);
  } catch {
    return undefined;
  }
}

/** Returns the times of each track's frames. */
function timesIn(combined: string): string[] {
  return parse<Record<string, string>>(combined, { columns: true })
    .map((row) => `${row["track"]} ${row["frame_idx"]} ${row["time_s"]}`).sort();
}

function assertRight(root: string, original: Record<string, string>): void {
  const index = parse<Record<string, string>>(readFileSync(join(root, "tables-index.csv")), {
    columns: true,
  });
  const found = index.map(({ csv = "", video = "", video_file = "" }) => {
    const poses = tableIn(join(root, csv));
    for (const name of [`${video.replace(/ \((nose|corner)\)$/, "")}.mp4`, video_file]) {
      equal(videoAt(join(root, name)) ?? poses.video, poses.video, `${csv} does not show ${name}`);
    }
    return JSON.stringify(poses);
  });
  deepEqual(found.sort(), TRUE_POSES.map((poses) => JSON.stringify(poses)).sort());
  const combined = join(root, "tables-combined.csv");
  if (!existsSync(combined)) return;
  // The times may be empty if the index says so, but only if no source is left.
  if (index.some((row) => row["video"]?.startsWith("videos/c") && row["times"] === "")) {
    equal(videoAt(join(root, "videos/c.mp4")), undefined, "the video has the times");
    const saved = pathsBelow(join(root, ".sleap-rtc-tables"));
    ok(!saved.some((path) => path.endsWith(".times")), "the study has saved the times");
    return;
  }
  deepEqual(
    timesIn(readFileSync(combined, "utf8")),
    timesIn(original["tables-combined.csv"] ?? ""),
  );
}

/** Returns why an export has failed, or nothing. */
function exportFailure(root: string, home: string): Promise<string> {
  return new Laptop(home).tables(root).then(({ problems }) => problems.join("\n"), (error) => {
    if (error instanceof TypeError) throw error;
    return errorMessage(error);
  });
}

/**
 * @param hidesOnly Whether the faults only keep something from being read, so that no table may change.
 * @param step The short form makes one trial in this many.
 */
function tryEach(
  faultsFor: (path: string, all: readonly string[]) => Record<string, Fault>,
  { hidesOnly = false, step = 4 } = {},
): Promise<void> {
  return withFolder(async (folder) => {
    await using _reader = borrowResultReader();
    const live = join(folder, "live");
    const root = join(live, "study");
    const home = join(live, "home");
    await buildStudy(root, new Laptop(home));
    const original = readTables(root);
    assertRight(root, original);
    cpSync(live, join(folder, "pristine"), { recursive: true });
    const all = pathsBelow(root);
    const trials = all.flatMap((path) =>
      Object.entries(faultsFor(path, all)).map(([name, fault]) => ({ path, name, fault }))
    );
    ok(trials.length > 30);
    const wrong: string[] = [];
    for (const { path, name, fault } of sampled(trials, step)) {
      try {
        const undo = fault(path, join(folder, "far", "away", "aside"));
        try {
          const failure = await exportFailure(root, home);
          if (failure === "") assertRight(root, original);
          else if (hidesOnly) {
            ok(failure.includes(basename(path)), `it is not named in: ${failure}`);
          }
        } finally {
          undo();
        }
        if (hidesOnly) {
          deepEqual(readTables(root), original, "the first export has changed a table");
        }
        const failure = await exportFailure(root, home);
        equal(failure, "", `the second export has failed: ${failure}`);
        const tables = readTables(root);
        deepEqual(tables, original, `the second export has given ${Object.keys(tables)}`);
      } catch (error) {
        wrong.push(`${relative(root, path)} ${name}: ${errorMessage(error).slice(0, 400)}`);
      }
      rmSync(live, { recursive: true });
      cpSync(join(folder, "pristine"), live, { recursive: true });
    }
    equal(wrong.length, 0, wrong.join("\n"));
  });
}

const moved: Fault = (path, aside) => {
  Deno.mkdirSync(dirname(aside), { recursive: true });
  renameSync(path, aside);
  return () => {
    rmSync(path, { recursive: true, force: true });
    renameSync(aside, path);
  };
};

const dangling: Fault = (path, aside) => {
  const undo = moved(path, aside);
  symlinkSync(`${aside}-unmounted`, path, "junction");
  return undo;
};

const denied: Fault = (path) => {
  const { mode } = statSync(path);
  chmodSync(path, 0);
  return () => chmodSync(path, mode);
};

const cutShort: Fault = (path) => {
  const bytes = readFileSync(path);
  write(path, bytes.subarray(0, bytes.length / 2));
  return () => write(path, bytes);
};

Deno.test("any file or folder of a study is missing", () => tryEach(() => ({ missing: moved })));

Deno.test("any file or folder of a study is a dangling link", () =>
  tryEach(() => ({ dangling }), { hidesOnly: true }));

Deno.test(
  needsNonRoot("any file or folder of a study is unreadable"),
  () => tryEach(() => ({ denied }), { hidesOnly: true }),
);

Deno.test("any file of a study is cut short", () =>
  tryEach((path) => statSync(path).isFile() ? { cutShort } : {}, { hidesOnly: true }));

Deno.test("any file or folder of a study is renamed", () =>
  tryEach(() => ({
    renamed: (path) => moved(path, join(dirname(path), `other${extname(path)}`)),
  })));

Deno.test("any file or folder of a study is exchanged with another of its kind", () => {
  const kindOf = (path: string) =>
    statSync(path).isFile() ? /(\w+\.json|\.\w+)$/.exec(path)?.[0] : path.split(sep).length;
  return tryEach((path, all) => {
    const others = all.filter((other) => other > path && kindOf(other) === kindOf(path));
    return Object.fromEntries(
      others.map((other) => [`with ${relative(dirname(path), other)}`, () => {
        exchange(path, other);
        const contents = () =>
          [path, other].filter((one) => statSync(one).isDirectory()).flatMap(pathsBelow);
        const before = contents();
        return () => {
          // Whatever the export has written would otherwise be moved into the wrong folder.
          const written = contents().filter((one) =>
            !before.includes(one) && /\.(csv|times)$/.test(one)
          );
          for (const one of written) rmSync(one);
          exchange(path, other);
        };
      }]),
    );
  }, { step: 11 });
});
