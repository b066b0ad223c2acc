/** Tests a study against seeded sequences of its owner's habits. Each file and table lists its own edits. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { copyFileSync, existsSync, readdirSync, renameSync, rmSync, statSync } from "node:fs";
import { basename, dirname, join, resolve, sep } from "node:path";
import { fileURLToPath } from "node:url";
import fc from "fast-check";
import { proofreadingOf } from "../../../lib/client/study/core/recording_state.ts";
import { StudyState } from "../../../lib/client/study/study_state.ts";
import { UsageError } from "../../../lib/base/usage_error.ts";
import { borrowResultReader } from "../../../lib/sleap/labels/result_reader.ts";
import { needsRoot } from "../../requirements.ts";
import { Share } from "../../suites/system/harness/share/share.ts";
import { withFolder } from "../../support/condition.ts";
import { sized } from "../../support/test_size.ts";
import { playSequence } from "./sequence/sequence_run.ts";
import { studyIn } from "./sequence/study_world.ts";
import { edit, type JobFacts, Laptop, type Poses, posesIn, tableIn, write } from "./study_scene.ts";

const hasAll = (edits: readonly number[], wanted: readonly number[]) =>
  wanted.every((one) => edits.includes(one));

const versionKey = ({ video, model = 0, edits }: Poses) => `${video} ${model} ${edits.toSorted()}`;
const isSame = (one: string, other: string) =>
  versionKey(posesIn(one)) === versionKey(posesIn(other));

class Owner {
  readonly #top: string;
  /** The edits of each video's file that counted when it was archived. Further work replaces them. */
  readonly #archived = new Map<string, readonly number[]>();
  /** The name of each video in the study's folder of videos. */
  readonly #videos = new Map<string, string>();
  /** The versions that the owner has decided against. */
  readonly #rejected = new Set<string>();
  /** The videos that an export has seen, and that therefore must not vanish silently. */
  readonly #exported = new Set<string>();
  readonly #resaved = new Set<string>();
  readonly #hasArchived = new Set<string>();
  #laptop: Laptop;
  #root: string;
  #folders = ["tracked", "proofread"];
  #serial = 0;

  constructor(top: string) {
    this.#top = top;
    this.#root = join(top, "study");
    this.#laptop = new Laptop(join(top, "home"));
  }

  /** Each takes a number that chooses among the files. */
  readonly habits = {
    // Every day's recording has the same name.
    track: async (pick: number) => {
      const video = `cage${++this.#serial}`;
      const name = pick % 2 ? video : `day${this.#serial}/video`;
      this.#videos.set(video, name);
      await this.#track(this.#folder(0), video, { isBare: (pick & 2) > 0 });
    },
    // Another model tracks one video, or all. Every fourth time, it is the same model again.
    trackAgain: async (pick: number) => {
      const videos = [...this.#videos.keys()];
      const facts = { model: pick % 4 === 0 ? 0 : ++this.#serial, isBare: (pick & 4) > 0 };
      const folder = join(this.#root, `again${++this.#serial}`);
      for (const video of pick & 8 ? videos : videos.splice(pick % videos.length, 1)) {
        // An owner who has removed all files of a video, and tracks it again, starts afresh.
        if (this.#openVersions(video).length === 0) this.#archived.delete(video);
        await this.#track(folder, video, facts);
      }
    },
    tables: (pick: number) => this.#tables(pick),
    // The owner picks one of the versions that the export names.
    choose: async (pick: number) => {
      // Without any file there is nothing to choose, and the folder may never have been a study.
      if (this.#files(".slp").length === 0) return;
      const { problems } = await this.#laptop.tables(this.#root);
      for (const path of this.#files(".slp")) this.#exported.add(posesIn(path).video);
      const offered = problems.flatMap((line) => /--use '?(.*?)'?$/.exec(line)?.[1] ?? []);
      for (const path of offered.splice(pick % offered.length, 1).map((one) => resolve(one))) {
        const { recordings } = await this.#laptop.tables(this.#root, { use: [path] });
        for (const { file } of recordings) if (file !== null) this.#decide(file);
        ok(
          !path.endsWith(".slp") || recordings.some(({ file }) => file && isSame(file, path)),
          `${path} does not count`,
        );
      }
    },
    review: () => this.#review(),
    correct: (pick: number) => this.#edit(pick, (path) => path),
    saveAs: (pick: number) =>
      this.#edit(pick, (path) => path.replace(/\.slp$/, `${" copy".repeat(1 + pick % 2)}.slp`)),
    saveAsAnything: (pick: number) =>
      this.#edit(pick, (path) => join(dirname(path), `final${this.#serial}.slp`)),
    saveUnchanged: (pick: number) => {
      for (const path of this.#pick(".slp", pick)) this.#resaved.add(posesIn(edit(path, [])).video);
    },
    export: async (pick: number) => {
      const folder = this.#folder(pick);
      const files = this.#files(".slp").filter((path) => path.startsWith(folder));
      if (files.length === 0) return;
      await this.#laptop.export(folder);
      deepEqual(await this.#laptop.export(folder), [], "a repeated export has work to do");
      for (const path of files) {
        const { file, exports } = await this.#laptop.state(path);
        ok(
          file !== path || exports.some(({ state }) => state === "current"),
          `${path} has no current table`,
        );
      }
    },
    putTableBack: (pick: number) => {
      const [from] = this.#pick(".csv", pick);
      const [to] = this.#pick(".csv", pick >> 3);
      const isOwn = (path: string) =>
        !basename(path).startsWith("tables") && !path.includes(`tables${sep}`);
      if (from && to && from !== to && isOwn(from) && isOwn(to)) copyFileSync(from, to);
    },
    archive: (pick: number) => this.#archive(pick),
    move: () =>
      this.#unchangedBy(() =>
        renameSync(this.#root, this.#root = join(this.#top, `moved${++this.#serial}`))
      ),
    copyWithoutDates: () =>
      this.#unchangedBy(() => {
        const disk = join(this.#top, `disk${++this.#serial}`);
        for (const path of this.#files("")) {
          write(path.replace(this.#root, disk), Deno.readFileSync(path));
        }
        this.#root = disk;
      }),
    renameFolder: (pick: number) => {
      const old = this.#folder(pick);
      this.#folders = this.#folders.with(pick % 2, `${basename(old)}_`);
      if (existsSync(old)) renameSync(old, this.#folder(pick));
    },
    colleague: () =>
      this.#unchangedBy(() => this.#laptop = new Laptop(join(this.#top, `home${++this.#serial}`))),
  };

  /** Checks the answer for each file against the edits that the files and tables really have. */
  async check(): Promise<void> {
    await using study = new StudyState(this.#laptop.store.predictions);
    for (const [video, paths] of Map.groupBy(this.#files(".slp"), (path) => posesIn(path).video)) {
      const versions = paths.map(posesIn);
      const wanted = this.#wantedEdits(video);
      for (const path of paths) {
        const { state, file, exports, tables } = await study.video(path);
        const { files } = await study.recording(path);
        deepEqual(files.map((one) => one.path).sort(), paths, `the versions of ${path}`);
        ok(
          file === null || hasAll(posesIn(file).edits, wanted),
          `${file} counts without all edits`,
        );
        ok(state !== "untouched" || wanted.length === 0, `${path} is called untouched`);
        ok(
          state !== "conflict" || new Set(versions.map(versionKey)).size > 1,
          `${path} has a conflict`,
        );
        for (const { file } of [...exports, ...tables].filter((one) => one.state === "current")) {
          ok(
            tableIn(file).video === video && hasAll(tableIn(file).edits, wanted),
            `${file} is stale`,
          );
        }
      }
    }
  }

  /** Exports from any folder, and reads the tables as a script would. */
  async #tables(pick: number): Promise<void> {
    const folders = [this.#root, ...this.#files(".slp").map((path) => dirname(path))];
    if (folders.length === 1 && this.#exported.size === 0) return;
    const earlier = this.#files(".csv")
      .filter((path) => path.startsWith(join(this.#root, "tables") + sep)).map(tableIn);
    const { folder, problems, recordings } = await this.#laptop.tables(
      folders[pick % folders.length] ?? "",
    );
    equal(folder, join(this.#root, "tables"));
    const tables = new Map(
      this.#files(".csv").filter((path) => path.startsWith(folder + sep)).map((
        path,
      ) => [path, tableIn(path)]),
    );
    for (const path of this.#files(".slp")) this.#exported.add(posesIn(path).video);
    for (const video of this.#exported) {
      const name = `videos/${this.#videos.get(video)}`;
      const [row, ...twins] = recordings.filter((one) => one.name === name);
      ok(row !== undefined && twins.length === 0, `${name} does not have one row`);
      const open = this.#openVersions(video);
      const table = tables.get(join(folder, `${name}.csv`));
      tables.delete(join(folder, `${name}.csv`));
      if (row.problem !== null) {
        const last = earlier.find((one) => one.video === video);
        deepEqual(table, last, `${name} is ${row.problem}, and has not kept its last table`);
        ok(problems.length > 0);
        const isPlain = new Set(open.map(versionKey)).size === 1 && !this.#hasArchived.has(video);
        ok(!isPlain, `${name} has only one version, but is ${row.problem}`);
        continue;
      }
      ok(
        table?.video === video && hasAll(table.edits, this.#wantedEdits(video)),
        `${name} is stale`,
      );
      ok(
        open.some((one) => versionKey(one) === versionKey(table)),
        `no file has the poses of ${name}`,
      );
      const rival = open.find(({ model }) => model !== table.model);
      // The uncorrected copy of predictions that were archived gives way to a new tracking.
      ok(
        rival === undefined || this.#hasArchived.has(video),
        `${name} was also tracked by another model`,
      );
      // The poses of predictions without a copy were never recorded, so any save counts as a correction.
      ok(row.corrected === table.edits.length > 0 || row.corrected && this.#resaved.has(video));
    }
    deepEqual([...tables.keys()], [], "these tables belong to no recording");
    const again = await this.#laptop.tables(this.#root);
    deepEqual(
      [again.sent, again.written, again.removed],
      [[], [], []],
      "a repeated export has work to do",
    );
  }

  async #track(folder: string, video: string, facts: JobFacts): Promise<void> {
    const name = this.#videos.get(video) ?? "";
    await this.#laptop.track(join(folder, name), video, {
      ...facts,
      videoPath: join(this.#root, "videos", `${name}.mp4`),
    });
  }

  #openVersions(video: string): Poses[] {
    return this.#files(".slp").map(posesIn).filter((one) =>
      one.video === video && !this.#rejected.has(versionKey(one))
    );
  }

  #wantedEdits(video: string): number[] {
    return [
      ...this.#openVersions(video).flatMap(({ edits }) => edits),
      ...this.#archived.get(video) ?? [],
    ];
  }

  /** A version that counts after a choice rules out those that it does not continue. */
  #decide(file: string): void {
    const chosen = posesIn(file);
    const rivals = this.#files(".slp").map(posesIn).filter(({ video, model, edits }) =>
      video === chosen.video && (model !== chosen.model || !hasAll(chosen.edits, edits))
    );
    for (const rival of rivals) this.#rejected.add(versionKey(rival));
    this.#rejected.delete(versionKey(chosen));
    this.#archived.delete(chosen.video);
  }

  async #review(): Promise<void> {
    const before = this.#files(".slp").map((path) => ({ path, poses: posesIn(path) }));
    try {
      const { warnings, copies = [] } = await this.#laptop.review(this.#folder(0), this.#folder(1));
      for (const { file } of copies.filter(({ kept }) => !kept)) {
        const twin = before.find(({ path, poses }) =>
          path.startsWith(this.#folder(1)) && poses.video === posesIn(file).video
        );
        equal(twin, undefined, `${file} is a second copy`);
      }
      for (const [, path = ""] of warnings.join("\n").matchAll(/move (.*) away/g)) {
        const { video, edits } = posesIn(path);
        const other = before.find((one) =>
          one.path !== path && one.poses.video === video && hasAll(one.poses.edits, edits)
        );
        ok(other, `the advice would discard ${path}`);
      }
    } catch (error) {
      // Every video may be archived, or have a conflict.
      if (
        !(error instanceof UsageError &&
          /has no results|Left out|No new copy|Cannot read the folder/.test(error.message))
      ) throw error;
    }
    for (const { path, poses } of before) deepEqual(posesIn(path), poses);
  }

  #edit(pick: number, targetOf: (path: string) => string): void {
    for (const path of this.#pick(".slp", pick)) {
      this.#archived.delete(posesIn(path).video);
      edit(path, [++this.#serial], targetOf(path));
    }
  }

  /** Exports a file and takes it away: alone, or with all of the video's files in its folder. */
  async #archive(pick: number): Promise<void> {
    for (const path of this.#pick(".slp", pick)) {
      await this.#laptop.export(path);
      const { file } = await this.#laptop.state(path);
      const { video } = posesIn(path);
      this.#hasArchived.add(video);
      if (file !== null) this.#archived.set(video, posesIn(file).edits);
      const gone = this.#files(".slp").filter((one) =>
        dirname(one) === dirname(path) && posesIn(one).video === video
      );
      for (const one of this.#files("")) {
        if (pick & 8 ? one === path : gone.some((slp) => one.startsWith(slp.slice(0, -3)))) {
          rmSync(one);
        }
      }
    }
  }

  async #unchangedBy(change: () => void): Promise<void> {
    const answers = async () => {
      const all = [];
      for (const path of this.#files(".slp")) {
        all.push(proofreadingOf(await this.#laptop.state(path)));
      }
      return JSON.stringify(
        all,
        (_, value) => typeof value === "string" ? value.replace(this.#root, "") : value,
        1,
      );
    };
    const before = await answers();
    change();
    equal(await answers(), before);
  }

  #folder(pick: number): string {
    return join(this.#root, this.#folders[pick % 2] ?? "");
  }

  #files(ending: string): string[] {
    return readdirSync(this.#root, { recursive: true, encoding: "utf8" }).map((name) =>
      join(this.#root, name)
    )
      .filter((path) => path.endsWith(ending) && statSync(path).isFile()).sort();
  }

  #pick(ending: string, pick: number): string[] {
    const files = this.#files(ending).filter((path) => !basename(path).startsWith("quality"));
    return files.splice(pick % files.length, 1);
  }
}

const HABITS = [
  "track",
  "track",
  "trackAgain",
  "tables",
  "tables",
  "choose",
  "review",
  "review",
  "correct",
  "correct",
  "saveAs",
  "saveAsAnything",
  "saveUnchanged",
  "export",
  "export",
  "putTableBack",
  "archive",
  "move",
  "copyWithoutDates",
  "renameFolder",
  "colleague",
] as const;

Deno.test("each recording gets one right table, and no advice discards a correction", async () => {
  await using _reader = borrowResultReader();
  const steps = fc.array(fc.tuple(fc.constantFrom(...HABITS), fc.nat(63)), {
    maxLength: 16,
    size: "max",
  });
  await fc.assert(
    fc.property(fc.nat(1), steps, (first, sequence) =>
      withFolder(async (folder) => {
        const owner = new Owner(folder);
        await owner.habits.track(first);
        for (const [habit, pick] of sequence) {
          await owner.habits[habit](pick);
          await owner.check();
        }
        await owner.habits.tables(first);
      })),
    { numRuns: sized(16, 200) },
  );
});

Deno.test("any file goes to any folder under any name, and no table is wrong or lost", async () => {
  await using _reader = borrowResultReader();
  await fc.assert(
    fc.property(fc.noShrink(fc.noBias(fc.nat())), (seed) =>
      withFolder(async (scratch) => {
        await playSequence(seed, { root: studyIn(scratch), scratch, foldsNames: false });
      })),
    { numRuns: sized(8, 100) },
  );
});

Deno.test(
  needsRoot(
    "the same holds at the top of a drive that ignores case and Unicode form",
    "cc",
    "fuse",
  ),
  () =>
    withFolder(async (folder) => {
      await using share = await Share.open(folder, "shared", { foldsNames: true });
      const [program = "", ...node] = await share.boot("mac");
      // The node has its own mounts. A folder directly below the root is what `D:\mice` is on Windows.
      const script = 'mount --bind "$0" /mnt && exec "$@" /mnt';
      const main = fileURLToPath(new URL("sequence/main.ts", import.meta.url));
      const count = sized(2, 20);
      const deno = [Deno.execPath(), "run", "--allow-all", main, "11", String(10 + count)];
      const { stdout, stderr } = await new Deno.Command(program, {
        args: [...node, "sh", "-c", script, share.mountPoint, ...deno],
      }).output();
      const output = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
      ok(output.startsWith(`{"sequences":${count},"failed":0,`), output);
    }),
);
