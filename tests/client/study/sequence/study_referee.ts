/**
 * Judges each export by the poses that the files really have, and answers its questions as their owner
 * would. It uses none of the study code, and excuses only what docs/studies.md names.
 */

import { ok } from "node:assert/strict";
import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { parse } from "csv-parse/sync";
import type { ExportReport } from "../../../../lib/client/tables/export_contract.ts";
import { shownPath } from "../../../../lib/os/shown_path.ts";
import { type Poses, posesIn, tableIn } from "../study_scene.ts";
import { isSmoothed, type StudyWorld } from "./study_world.ts";

const MARK = ".sleap-rtc-tables.json";
const RECORD = ".sleap-rtc-study.json";
const DISK_MOVES: Record<string, string> = { unplug: "move USB AWAY", plug: "move AWAY USB" };

export function keyOf({ video, model = 0, edits }: Poses): string {
  return `${video} model ${model} edits [${edits}]`;
}

const isBelow = (folder: string, path: string) => (path + sep).startsWith(folder + sep);
const continues = (later: Poses, earlier: Poses) =>
  later.video === earlier.video && later.model === earlier.model &&
  earlier.edits.every((edit) => later.edits.includes(edit));

const isCopy = (path: string) => sourceOf(path) !== undefined;
const isRecorded = (path: string) => existsSync(`${path}.provenance.json`) || isCopy(path);

/** Returns what a file is a copy of, if the record of a folder above it lists it. */
function sourceOf(path: string): string | undefined {
  for (let folder = dirname(path); folder !== dirname(folder); folder = dirname(folder)) {
    const record = join(folder, RECORD);
    const copies = existsSync(record) ? JSON.parse(readFileSync(record, "utf8")).copies : {};
    const copy = copies[relative(folder, path).replaceAll(sep, "/")];
    if (copy) return resolve(folder, copy.source);
  }
  return undefined;
}

/** A table as it was before an export, and the file that it was made from. */
interface OldTable {
  readonly path: string;
  readonly poses: Poses;
}

export class StudyReferee {
  readonly #world: StudyWorld;
  /** The versions that the owner has decided against. */
  readonly #rejected = new Set<string>();
  /** The file from which each version of a table was made, by the index. */
  readonly #sources = new Map<string, string>();
  /** The folders in which the owner has decided against files of these videos. */
  readonly #against = new Map<string, Set<string>>();
  /** The videos for which a script has saved its poses under the name of a file that counts. */
  readonly #scripted = new Set<string>();
  /** The proofreading copies over which the owner has saved other poses. */
  readonly #givenUp: Poses[] = [];
  /** The folders into which the owner has had copies made, and where they are now. */
  #reviewFolders: { readonly made: string; readonly now: string }[] = [];
  /** The files that a command has written, and that the owner has not saved over. */
  #asWritten: string[] = [];
  /** The versions that a job has given new tracks. */
  readonly #tracked = new Set<string>();
  readonly #trackerResults = new Set<string>();
  /** Poses that were tracked while their path led to no video, or to another one. */
  readonly #withoutVideo: Poses[] = [];
  #before: OldTable[] = [];
  #retracked = 0;

  constructor(world: StudyWorld) {
    this.#world = world;
  }

  /** Carries out a command other than an export, and notes what it saves over. */
  async watch(command: string): Promise<void> {
    const [verb, ...names] = (DISK_MOVES[command] ?? command).split(" ");
    const source = this.#world.at(names[0] ?? "");
    const target = join(
      this.#world.at(names.at(-1) ?? ""),
      verb === "gather" ? basename(source) : "",
    );
    const old = existsSync(target) && isCopy(target) ? posesIn(target) : undefined;
    // The record in a folder of results may be all that names their copies.
    if (verb === "delete" && statSync(source).isDirectory() && this.#hasLinks(source)) {
      this.#reviewFolders = [];
    }
    if (verb === "track-poses") this.#tracked.add(keyOf(posesIn(source)));
    const isByProgram = ["review", "track", "predict", "track-poses"].includes(verb ?? "");
    const before = this.#world.files(".slp");
    await this.#world.run(command);
    this.#asWritten = this.#asWritten.filter((path) => !isBelow(target, path) || isByProgram);
    if (isByProgram) {
      const written = this.#world.files(".slp").filter((path) => !before.includes(path));
      this.#asWritten.push(...written);
      for (const poses of verb === "track-poses" ? written.map(posesIn) : []) {
        this.#trackerResults.add(keyOf(poses));
        if (this.#world.videoAt(poses.path ?? "") !== poses.video) this.#withoutVideo.push(poses);
      }
    }
    if (old && existsSync(target) && !continues(posesIn(target), old)) this.#givenUp.push(old);
    // A new review in the place of a missing folder starts over.
    if (verb === "review" && existsSync(join(target, RECORD))) {
      const others = this.#reviewFolders.filter(({ made }) => made !== target);
      this.#reviewFolders = [...others, { made: target, now: target }];
    }
    if (verb === "delete") {
      this.#reviewFolders = this.#reviewFolders.filter(({ now }) => !isBelow(source, now));
    }
    if (verb !== "move" || !statSync(target).isDirectory()) return;
    const moved = (path: string) =>
      isBelow(source, path) ? join(target, relative(source, path)) : path;
    this.#reviewFolders = this.#reviewFolders.map(({ made, now }) => ({ made, now: moved(now) }));
    for (const [key, file] of this.#sources) this.#sources.set(key, moved(file));
  }

  beforeExport(): void {
    this.#before = this.#tables(/[\\/]tables[\\/]/);
    const exported = new Set(this.#sources.values());
    for (
      const path of this.#world.files(".slp").filter((one) => exported.has(one) || isRecorded(one))
    ) {
      const poses = posesIn(path);
      if (isSmoothed(poses)) this.#scripted.add(poses.video);
    }
  }

  /** Holds whether or not the export has succeeded. */
  checkNothingIsLost(): void {
    const left = [
      ...this.#tables(/[\\/]tables(-old)?[\\/]/).map(({ poses }) => poses),
      ...this.#world.files(".slp").map(posesIn),
    ];
    for (const { path, poses } of this.#before) {
      // An owner who saves other poses of the video over a table's file has given the table up.
      const source = this.#sources.get(keyOf(poses));
      const isOverwritten = source && existsSync(source) && !this.#asWritten.includes(source) &&
        posesIn(source).video === poses.video;
      ok(
        isOverwritten || left.some((one) => continues(one, poses)),
        `${path} is lost: ${keyOf(poses)}`,
      );
    }
  }

  /** Checks an export that exits with code 0. */
  checkSuccess(report: ExportReport, mayHaveDropped: boolean): void {
    const world = this.#world;
    const home = dirname(report.folder);
    ok(isBelow(world.root, home) || isBelow(world.disks, home), `${home} is above the study`);
    const tables = world.files(".csv", report.folder).map((path) => ({
      path,
      poses: tableIn(path),
    }));
    const inner = world.files(MARK, home).map(dirname).filter((folder) => folder !== home);
    const said = report.warnings.join("\n").toLowerCase().normalize();
    for (
      const folder of inner.filter((one) =>
        !inner.some((other) => other !== one && isBelow(other, one))
      )
    ) {
      ok(
        said.includes(basename(folder).toLowerCase().normalize()),
        `the inner study ${folder} is not named`,
      );
    }
    const files = world.files(".slp", home).filter((path) =>
      !inner.some((one) => isBelow(one, path))
    );
    for (const path of files) this.#checkFile(path, tables, report);
    if (!said.includes("proofreading copies")) {
      for (const path of this.#copiesOutside(report, files, inner)) {
        this.#checkFile(path, tables, report);
      }
    }
    const proven = tables.filter(({ poses }) => !this.#isKnownOnlyByPath(poses, files));
    for (const { path, poses } of proven) {
      const name = relative(report.folder, path).replace(/\.csv$/, "");
      const video = world.videoAt(join(home, `${name}.mp4`)) ?? poses.video;
      ok(video === poses.video, `${path} shows ${poses.video}, but is named after ${video}`);
      ok(!isSmoothed(poses) || this.#scripted.has(poses.video), `${path} shows a script's copy`);
      const isCurrent = world.files(".slp").some((file) => keyOf(posesIn(file)) === keyOf(poses));
      ok(isCurrent, `no file has the poses of ${path}`);
      const copies = world.files(".mp4").filter((file) => world.videoAt(file) === poses.video);
      const twins = proven.filter((one) => one.poses.video === poses.video);
      ok(twins.length <= Math.max(1, copies.length), `${poses.video} has ${twins.length} tables`);
    }
    for (const { path, poses } of mayHaveDropped || inner.length > 0 ? [] : this.#before) {
      const isKept = !isBelow(report.folder, path) ||
        tables.some((one) => one.poses.video === poses.video);
      ok(isKept, `${poses.video} has silently left the study`);
    }
  }

  /** Notes which file each table was made from. */
  readIndex({ index }: ExportReport): void {
    const home = dirname(index);
    for (const row of parse<Record<string, string>>(readFileSync(index), { columns: true })) {
      const { csv, source_file } = row;
      if (csv && source_file) {
        this.#sources.set(keyOf(tableIn(join(home, csv))), resolve(home, source_file));
      }
    }
  }

  /** Returns the commands with which the owner settles the first problem. */
  answer(report: ExportReport): string[] {
    const world = this.#world;
    const command = `export ${world.nameOf(dirname(report.folder)) || "."}`;
    if (report.problems.some((line) => line.includes("seems to be unmounted"))) {
      if (world.mayPlug()) return ["plug", command];
      const place = report.files.find(({ reason }) => reason === "unreadable")?.file ?? "";
      this.#reviewFolders = this.#reviewFolders.filter(({ now }) =>
        isBelow(dirname(report.folder), now)
      );
      return [`${command} --drop ${relative(dirname(report.folder), place)}`];
    }
    const row = report.recordings.find(({ problem }) => problem && problem !== "unfinished");
    ok(row !== undefined, `the owner cannot settle: ${report.problems}`);
    const own = report.files.filter(({ recording }) => recording === row.name).map(({ file }) =>
      file
    );
    const listed = own.filter((path) => path.endsWith(".slp"));
    const versions = [...listed, ...listed.flatMap((path) => this.#offeredBeside(path, report))];
    if (row.problem === "other_video") {
      const said = report.problems.join("\n");
      const video = own.findLast((path) =>
        path.endsWith(".mp4") && said.includes(`${basename(path)} is not the video`)
      );
      if (video) {
        return [
          `track ${world.nameOf(video)} ${
            world.nameOf(join(dirname(report.folder), `again${++this.#retracked}`))
          }`,
          command,
        ];
      }
      const foreign = report.problems.flatMap((line) =>
        /(\S+\.slp) has the poses of another/.exec(line)?.[1] ?? []
      );
      ok(foreign[0] !== undefined, `the owner cannot settle: ${said}`);
      return [`delete ${world.nameOf(resolve(foreign[0]))}`, command];
    }
    const rank = (path: string) => {
      const poses = posesIn(path);
      return isSmoothed(poses) ? -1 : Math.max(0, ...poses.edits) + (poses.model ?? 0) / 4;
    };
    // A script's output is the last resort, and only if the owner has made it a version.
    const [best] = versions.filter((path) =>
      rank(path) >= 0 || this.#scripted.has(posesIn(path).video)
    )
      .sort((one, other) => rank(other) - rank(one));
    if (best === undefined) return [`${command} --drop ${row.name}`];
    for (const path of versions.filter((one) => keyOf(posesIn(one)) !== keyOf(posesIn(best)))) {
      this.#rejected.add(keyOf(posesIn(path)));
      for (let folder = dirname(path); isBelow(world.root, folder); folder = dirname(folder)) {
        this.#against.set(
          folder,
          new Set([...this.#against.get(folder) ?? [], posesIn(path).video]),
        );
      }
    }
    this.#rejected.delete(keyOf(posesIn(best)));
    return [`${command} --use ${world.nameOf(best)}`];
  }

  /** Returns the copies that the owner has had made of the study's results, in a folder outside it. */
  #copiesOutside(
    { folder }: ExportReport,
    files: readonly string[],
    inner: readonly string[],
  ): string[] {
    const origins = files.filter((file) => existsSync(`${file}.provenance.json`))
      .flatMap((file) => posesIn(file).origin ?? []);
    const isOutside = (path: string) => existsSync(path) && !isBelow(dirname(folder), path);
    // The record of the results' folder names their copies.
    if (!this.#hasLinks(dirname(folder))) return [];
    const linkTo = (copy: string) => join(dirname(sourceOf(copy) ?? ""), RECORD);
    return this.#reviewFolders.flatMap(({ now }) => this.#world.files(".slp", now))
      .filter((path) => isOutside(path) && isCopy(path) && !isOutside(linkTo(path)))
      .filter((path) => !inner.some((one) => isBelow(one, linkTo(path))))
      .filter((path) => origins.includes(posesIn(path).origin ?? ""));
  }

  /** Two copies of a video may share a version, so one choice can answer several questions. */
  #offeredBeside(file: string, { problems }: ExportReport): string[] {
    const names = (question: string, path: string) => question.includes(`--use ${shownPath(path)}`);
    const questions = problems.join("\n").replaceAll("'", "").split(/\n(?! )/)
      .filter((question) => names(question, file));
    return this.#world.files(".slp").filter((path) =>
      posesIn(path).video === posesIn(file).video && questions.some((one) => names(one, path))
    );
  }

  /** A file must be behind a table, be decided against, or be named for a reason that the manual gives. */
  #checkFile(path: string, tables: readonly OldTable[], report: ExportReport): void {
    const poses = posesIn(path);
    const own = tables.filter((table) => table.poses.video === poses.video);
    const isShown = poses.edits.length === 0
      ? own.length > 0
      : own.some((one) => continues(one.poses, poses));
    if (isShown || this.#rejected.has(keyOf(poses))) return;
    const account = report.files.find(({ file }) => file.toLowerCase() === path.toLowerCase());
    if (account?.reason === "other_study") return;
    if (account?.reason === "other_version" && this.#givenUp.some((one) => continues(one, poses))) {
      return;
    }
    if (account?.reason === "other_version" && this.#hasNoTraceOfDescent(poses)) return;
    // The tracks of a job are no corrections, so their copy is not missed once that job's files are gone.
    const isLeftBehind = this.#trackerResults.has(keyOf(poses)) &&
      !existsSync(sourceOf(path) ?? path);
    if (account?.reason === "other_version" && isLeftBehind) return;
    // A script's version of a recorded file outdates a copy that has no corrections of its own.
    const isOutdated = this.#scripted.has(poses.video) && isCopy(path) &&
      own.some((one) =>
        continues({ ...one.poses, model: Math.floor(one.poses.model ?? 0) }, poses)
      );
    if (account?.reason === "other_version" && isOutdated) return;
    const problem = `${path} (${keyOf(poses)}) is ${account?.reason}`;
    ok(account?.state === "reported" && report.warnings.length > 0, `${problem}, and in no table`);
    const isIgnored = this.#against.entries().some(([folder, videos]) =>
      folder !== this.#world.root && videos.size > 1 && isBelow(folder, path)
    );
    // Only the files of a tracking that has a table show its origin.
    const isLinked = report.recordings.some(({ file }) =>
      file && poses.origin && posesIn(file).origin === poses.origin
    );
    const isReplaced = this.#scripted.has(poses.video);
    const isInput = this.#tracked.has(keyOf(poses));
    ok(
      isSmoothed(poses) || isInput || isReplaced || isIgnored || !isLinked,
      `${problem}, although its origin is known`,
    );
  }

  /** Only the study's own predictions of such poses show which video they are of. */
  #isKnownOnlyByPath(poses: Poses, files: readonly string[]): boolean {
    const predictions = files.filter((path) => existsSync(`${path}.provenance.json`))
      .filter((path) => !basename(path).startsWith("tracked")).map(posesIn);
    // A script may have shifted the result since.
    const comesFrom = (one: Poses, tracked: Poses) =>
      continues({ ...one, model: Math.floor(one.model ?? 0) }, tracked);
    return this.#withoutVideo.filter((tracked) => comesFrom(poses, tracked)).some((tracked) =>
      files.map(posesIn).filter((one) => comesFrom(one, tracked)).some((one) =>
        !predictions.some(({ video, model, path }) =>
          video === one.video && model === one.model && path === one.path
        )
      )
    );
  }

  /** Returns whether a file beside a copy of `poses` counts, and no earlier version is left to compare. */
  #hasNoTraceOfDescent(poses: Poses): boolean {
    const files = this.#world.files(".slp");
    return files.filter((path) => isCopy(path) && continues(posesIn(path), poses)).some((copy) =>
      [...this.#sources.values()].some((source) =>
        dirname(source) === dirname(copy) && files.includes(source) && !isRecorded(source) &&
        !files.map(posesIn).some((one) => continues(poses, one) && continues(posesIn(source), one))
      )
    );
  }

  #hasLinks(folder: string): boolean {
    return this.#world.files(RECORD, folder)
      .some((record) => JSON.parse(readFileSync(record, "utf8")).copy_folders.length > 0);
  }

  #tables(folder: RegExp): OldTable[] {
    return this.#world.files(".csv").filter((path) => folder.test(path))
      .map((path) => ({ path, poses: tableIn(path) }));
  }
}
