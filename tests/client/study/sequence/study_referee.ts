/**
 * Judges each export by the poses that the files really have, and answers its questions as their owner
 * would. It uses none of the study code. After exit code 0, no table may be stale, misnamed or doubled,
 * and no version may have been passed over without a question.
 */

import { ok } from "node:assert/strict";
import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { parse } from "csv-parse/sync";
import type { ExportReport } from "../../../../lib/client/tables/export_contract.ts";
import { shownPath } from "../../../../lib/os/shown_path.ts";
import { type Poses, posesIn, tableIn } from "../study_scene.ts";
import { isArena, isSmoothed, type StudyWorld } from "./study_world.ts";

const MARK = ".sleap-rtc-tables.json";
const RECORD = ".sleap-rtc-study.json";
const DISK_MOVES: Record<string, string> = { unplug: "move USB AWAY", plug: "move AWAY USB" };

export function keyOf({ video, model = 0, edits, isPartial }: Poses): string {
  return `${video} model ${model} edits [${edits}]${isPartial ? " in part" : ""}`;
}

const areRivals = (one: Poses, other: Poses) =>
  one.video === other.video && isArena(one) === isArena(other);
const isBelow = (folder: string, path: string) => (path + sep).startsWith(folder + sep);
const continues = (later: Poses, earlier: Poses) =>
  later.video === earlier.video && (later.model ?? 0) === (earlier.model ?? 0) &&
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
  /** For each recording, the version that was chosen for it after it had lost for a copy of its video. */
  readonly #revived = new Map<string, string>();
  /** The stray versions that an export has asked about. */
  readonly #offered = new Set<string>();
  /** The file from which each version of a table was made, by the index. */
  readonly #sources = new Map<string, string>();
  /** The videos for which a script has saved its poses under the name of a file that counts. */
  readonly #scripted = new Set<string>();
  /** The folders into which the owner has had copies made, and where they are now. */
  #reviewFolders: { readonly made: string; readonly now: string }[] = [];
  /** The files that a command has written, and that the owner has not saved over. */
  #asWritten: string[] = [];
  /** The partial results as jobs have written them. A table has the whole video. */
  readonly #stopped = new Set<string>();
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
    const isByProgram = /^(review|track|predict|batch|watch|shards|stop|resume|replace)/.test(
      command,
    );
    const before = this.#world.files(".slp");
    const hidden = this.#replacedFiles();
    const isTracked = verb === "resume" && this.#isTracked(source);
    await this.#world.run(command);
    if (verb === "resume") this.#checkResume(source, before, isTracked);
    if (verb === "replace") this.#noteReplacement(source, hidden);
    if (verb === "review") this.#checkReview();
    this.#asWritten = this.#asWritten.filter((path) => !isBelow(target, path) || isByProgram);
    if (isByProgram) {
      const written = this.#world.files(".slp").filter((path) => !before.includes(path));
      this.#asWritten.push(...written);
      for (const poses of verb === "review" ? [] : written.map(posesIn)) {
        if (poses.isPartial) this.#stopped.add(keyOf(poses));
      }
    }
    // Opening a review's copies where they lie tells no study that they have moved.
    const isReopened = source === target && this.#reviewFolders.some(({ now }) => now === target);
    // A new review in the place of a missing folder starts over.
    if (verb === "review" && !isReopened && existsSync(join(target, RECORD))) {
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

  #replacedFiles(): string[] {
    const visible = this.#world.files(".slp");
    return this.#world.filesWithReplaced(".slp").filter((path) => !visible.includes(path));
  }

  /** Returns whether the only copy of a video has a job's results in the folder that the command fills. */
  #isTracked(video: string): boolean {
    const world = this.#world;
    const content = world.videoAt(video) ?? "";
    const folder = join(dirname(video), "predictions");
    return world.copiesOf(content) === 1 && world.files(".predictions.slp", folder).some((path) => {
      const { video, isPartial, input } = posesIn(path);
      return dirname(path) === folder && video === content && !isPartial && !input &&
        this.#asWritten.includes(path) && existsSync(`${path}.provenance.json`);
    });
  }

  /** A tracked video is not tracked again under any name, and no other is left out. */
  #checkResume(video: string, before: readonly string[], isTracked: boolean): void {
    const world = this.#world;
    const all = world.files(".slp");
    ok(!isTracked || all.length === before.length, `${video} was tracked again`);
    const hasPoses = all.map(posesIn).some((one) => one.video === world.videoAt(video));
    ok(hasPoses, `${video} was left out, although no file has its poses`);
  }

  /** The owner has decided against the unedited predictions that have made way, and against nothing else. */
  #noteReplacement(video: string, hidden: readonly string[]): void {
    for (const path of this.#replacedFiles().filter((one) => !hidden.includes(one))) {
      const poses = posesIn(path);
      ok(poses.video === this.#world.videoAt(video), `${path} is of another video`);
      ok(poses.edits.length === 0 || poses.input, `${path} was edited`);
      this.#rejected.add(keyOf(poses));
    }
  }

  /** An unedited copy must not show predictions that the only visible results have replaced. */
  #checkReview(): void {
    const world = this.#world;
    const hidden = this.#replacedFiles().map(posesIn);
    for (const copy of world.reviewed.filter((path) => this.#asWritten.includes(path))) {
      const poses = posesIn(copy);
      const rivals = world.files(".slp").filter((path) =>
        !isCopy(path) && areRivals(posesIn(path), poses)
      );
      const isReplaced = poses.edits.length === 0 && rivals.length === 1 &&
        hidden.some(({ origin }) => origin === poses.origin) &&
        rivals.every((path) => isRecorded(path) && keyOf(posesIn(path)) !== keyOf(poses));
      ok(!isReplaced, `${copy} has poses that were replaced`);
    }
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
      ...this.#world.filesWithReplaced(".slp").map(posesIn),
    ];
    for (const { path, poses } of this.#before) {
      ok(
        this.#isOverwritten(poses) || left.some((one) => continues(one, poses)),
        `${path} is lost: ${keyOf(poses)}`,
      );
    }
  }

  /** Checks an export that exits with code 0. */
  checkSuccess(report: ExportReport, command: string): void {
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
    const isInner = (path = "") => inner.some((one) => isBelow(one, path));
    const all = world.files(".slp", home);
    // An inner study includes the folders of its reviews.
    const reviewed = all.filter((path) => isInner(sourceOf(path)));
    const files = all.filter((path) =>
      !isInner(path) &&
      !reviewed.some((copy) =>
        dirname(copy) === dirname(path) && posesIn(copy).origin === posesIn(path).origin
      )
    );
    for (const path of [...files, ...this.#copiesOutside(report, files, inner)]) {
      this.#checkFile(path, tables, report);
    }
    for (const { path, poses } of tables) {
      const name = relative(report.folder, path).replace(/\.csv$/, "");
      const video = world.videoAt(join(home, `${name}.mp4`)) ?? poses.video;
      ok(video === poses.video, `${path} shows ${poses.video}, but is named after ${video}`);
      ok(!isSmoothed(poses) || this.#scripted.has(poses.video), `${path} shows a script's copy`);
      const source = report.recordings.find(({ tables }) => tables.csv === path)?.file;
      ok(source && keyOf(posesIn(source)) === keyOf(poses), `${path} differs from ${source}`);
      const twins = tables.filter((one) => areRivals(one.poses, poses));
      ok(twins.length <= world.copiesOf(poses.video), `${poses.video} has ${twins.length} tables`);
    }
    if (command.includes("--drop") || inner.length > 0) return;
    for (const { poses } of this.#before.filter(({ path }) => isBelow(report.folder, path))) {
      const successors = tables.filter((one) => areRivals(one.poses, poses));
      ok(successors.length > 0, `${poses.video} has silently left the study`);
      // The export that took the owner's choice may have stopped at another question.
      const isGivenUp = command.includes("--use") || this.#rejected.has(keyOf(poses));
      if (isGivenUp || poses.edits.length === 0) continue;
      ok(
        this.#isOverwritten(poses) || successors.some((one) => continues(one.poses, poses)),
        `the edits of ${keyOf(poses)} have silently left their table`,
      );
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
    const hasGone = /has gone|have gone|no longer/.test(report.problems.join());
    if (hasGone && world.mayPlug()) return ["plug", command];
    const row = report.recordings.find(({ problem }) => problem && problem !== "unfinished");
    if (row === undefined) return this.#settleFile(report, command);
    const own = report.files.filter(({ recording }) => recording === row.name).map(({ file }) =>
      file
    );
    const listed = own.filter((path) => path.endsWith(".slp"));
    const versions = [...listed, ...listed.flatMap((path) => this.#offeredBeside(path, report))];
    const said = report.problems.join("\n");
    if (row.problem === "other_video") {
      const video = world.files(".mp4").find((path) =>
        said.includes(`${shownPath(path)} is not the video`)
      );
      ok(video !== undefined, `the owner cannot settle: ${said}`);
      const output = join(dirname(report.folder), `again${++this.#retracked}`);
      return [`track ${world.nameOf(video)} ${world.nameOf(output)}`, command];
    }
    const rank = (path: string) => {
      const poses = posesIn(path);
      if (poses.isPartial) return -2;
      return isSmoothed(poses) ? -1 : Math.max(0, ...poses.edits) + (poses.model ?? 0) / 4;
    };
    // A script's output is the last resort, and only if the owner has made it a version.
    const [best] = versions.filter((path) =>
      rank(path) >= 0 || rank(path) === -1 && this.#scripted.has(posesIn(path).video)
    )
      .sort((one, other) => rank(other) - rank(one));
    const revived = this.#revived.get(row.name);
    if (revived !== undefined && this.#revived.delete(row.name)) this.#rejected.add(revived);
    if (best !== undefined && this.#rejected.has(keyOf(posesIn(best)))) {
      this.#revived.set(row.name, keyOf(posesIn(best)));
    }
    for (const path of versions) this.#rejected.add(keyOf(posesIn(path)));
    if (best === undefined) return [`${command} --drop ${row.name}`];
    this.#rejected.delete(keyOf(posesIn(best)));
    return [`${command} --use ${world.nameOf(best)}`];
  }

  /** The owner takes a stray file if it has the latest edit of its video, and otherwise gives it up. */
  #settleFile({ files, problems, folder }: ExportReport, command: string): string[] {
    const world = this.#world;
    const home = dirname(folder);
    const stray = files.find(({ reason }) => reason === "unlinked")?.file;
    if (stray === undefined) {
      const [, quoted, plain] = /--drop (?:'([^']+)'|(\S+))/.exec(problems.join("\n")) ?? [];
      const name = quoted ?? plain;
      ok(name !== undefined, `the owner cannot settle: ${problems}`);
      const place = resolve(home, name);
      this.#reviewFolders = this.#reviewFolders.filter(({ made }) => made !== place);
      return [`${command} --drop ${name}`];
    }
    const poses = posesIn(stray);
    const others = world.files(".slp").filter((path) => path !== stray).map(posesIn)
      .filter((one) => areRivals(one, poses));
    const isLatest = others.length === 0 ||
      Math.max(0, ...poses.edits) > Math.max(0, ...others.flatMap((one) => one.edits));
    // The question names a video, and the owner knows whether the poses come from it.
    const pair = `  ${shownPath(stray)} with `;
    const named = problems.find((line) => line.startsWith(pair))?.slice(pair.length);
    const mayUse = named !== undefined &&
      (world.videoAt(resolve(named)) ?? poses.video) === poses.video;
    const isWanted = mayUse && isLatest && !isSmoothed(poses) && !poses.isPartial &&
      !this.#offered.has(keyOf(poses));
    this.#offered.add(keyOf(poses));
    for (const one of isWanted ? others : [poses]) this.#rejected.add(keyOf(one));
    const isAlone = others.length === 0 &&
      !files.some(({ file, reason }) =>
        file !== stray && reason === "unlinked" && isBelow(dirname(stray), file)
      );
    return [
      isWanted
        ? `${command} --use ${world.nameOf(isAlone ? dirname(stray) : stray) || "."}`
        : `${command} --drop ${relative(home, stray)}`,
    ];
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

  /** A file's poses and edits must be in a table, unless the owner has decided against them. */
  #checkFile(path: string, tables: readonly OldTable[], report: ExportReport): void {
    const poses = posesIn(path);
    if (this.#stopped.has(keyOf(poses))) return;
    // A script's version of a table keeps the edits of its input.
    const isShown = tables.some(({ poses: one }) =>
      continues(one, poses) || continues({ ...one, model: Math.floor(one.model ?? 0) }, poses)
    );
    const { reason } = report.files.find(({ file }) => file.toLowerCase() === path.toLowerCase()) ??
      {};
    ok(
      isShown || this.#rejected.has(keyOf(poses)),
      `${path} (${keyOf(poses)}) was passed over as ${reason}`,
    );
  }

  /** An owner who saves other poses of the video over a table's file has given the table up. */
  #isOverwritten(table: Poses): boolean {
    const source = this.#sources.get(keyOf(table));
    return source !== undefined && existsSync(source) && !this.#asWritten.includes(source) &&
      posesIn(source).video === table.video;
  }

  #tables(folder: RegExp): OldTable[] {
    return this.#world.files(".csv").filter((path) => folder.test(path))
      .map((path) => ({ path, poses: tableIn(path) }));
  }
}
