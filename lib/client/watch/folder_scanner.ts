/** Lists the videos in one watched folder, and reports once each recording that is left out. */

import { resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { addMs, FAR_FUTURE, FAR_PAST, type Instant, msBetween } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { type HangGuard, UnresponsiveDisk } from "../../os/disk/hang_guard.ts";
import { INVALID_BYTE, MISNAMED_ADVICE } from "../../os/misnamed_file.ts";
import { pathKey } from "../../os/platform/paths.ts";
import { type FolderContents, readFolderContents } from "../../planning/folder_contents.ts";
import { leftOutNotes, leftOutOf } from "../../planning/folder_input.ts";

/** Pause between surveys, per subfolder. Higher: a left-out video is reported later. */
const SURVEY_REST_MS = 100;
/** The duration that a first scan counts as, at most. The estimate may then double with each scan. */
const WORK_STEP_MS = 100;

/** How a folder is scanned. */
export interface ScannerOptions {
  readonly recursive: boolean;
  readonly guard: HangGuard;
  /** Receives the current message about a subject, also if it has not changed. */
  tell(subject: string, note: string): void;
}

/**
 * Without `recursive`, a scan reads only the folder itself. Its subfolders are surveyed less often, and
 * in the background, so that a slow or hung one delays no video.
 */
export class FolderScanner {
  readonly #folder: string;
  readonly #options: ScannerOptions;
  /** The path keys of the recordings that were reported as left out. */
  readonly #reported = new Set<string>();
  #isAway = false;
  #workMs = 0;
  #surveyAt: Instant = FAR_PAST;

  constructor(folder: string, options: ScannerOptions) {
    this.#folder = folder;
    this.#options = options;
  }

  /** How long a scan takes, without the wait for a share that hangs. */
  get workMs(): number {
    return this.#workMs;
  }

  /** Returns each visible video with its version, which changes whenever it is written to. */
  async scan(): Promise<[file: string, version: string][]> {
    const folder = this.#folder;
    const { recursive, guard, tell } = this.#options;
    const startedAt = systemClock.now();
    const versions: [string, string][] = [];
    try {
      const contents = await readFolderContents(folder, recursive ? "recursive" : "top", guard);
      for (const file of [contents.top, ...contents.below].flatMap(({ videos }) => videos)) {
        const version = await this.#versionOf(file);
        if (version !== undefined) versions.push([resolve(file), version]);
      }
      if (this.#isAway) tell(folder, `${folder} can be read again.`);
      this.#isAway = false;
      if (recursive) this.#report(contents);
      else if (startedAt >= this.#surveyAt) void this.#survey();
      // The next scan skips a hung path at once, so one slow scan says little.
      const scanMs = msBetween(startedAt, systemClock.now());
      this.#workMs = Math.min(scanMs, 2 * this.#workMs + WORK_STEP_MS);
      return versions;
    } catch (error) {
      this.#isAway = true;
      tell(folder, `Waiting for ${folder}: ${errorMessage(error)}`);
      return [];
    }
  }

  /** @throws {UnresponsiveDisk} If the file's share hangs. */
  async #versionOf(file: string): Promise<string | undefined> {
    const { guard, tell } = this.#options;
    try {
      const { size, mtime } = await guard.run(this.#folder, () => Deno.stat(file));
      return `${size} ${mtime?.getTime()}`;
    } catch (error) {
      if (error instanceof UnresponsiveDisk) throw error;
      if (!(error instanceof Deno.errors.NotFound)) {
        tell(file, `Cannot read ${file} yet: ${errorMessage(error)}`);
      } else if (file.includes(INVALID_BYTE)) {
        tell(file, `Not tracking ${file}. ${MISNAMED_ADVICE}`);
      }
      return undefined;
    }
  }

  async #survey(): Promise<void> {
    const folder = this.#folder;
    const { guard, tell } = this.#options;
    this.#surveyAt = FAR_FUTURE;
    let folders = 0;
    try {
      const contents = await readFolderContents(folder, "survey", guard);
      folders = contents.below.length;
      this.#report(contents);
    } catch (error) {
      tell(`below ${folder}`, `Cannot check the subfolders of ${folder}: ${errorMessage(error)}`);
    }
    this.#surveyAt = addMs(systemClock.now(), folders * SURVEY_REST_MS);
  }

  #report(contents: FolderContents): void {
    const folder = this.#folder;
    const { recursive, tell } = this.#options;
    const leftOut = leftOutOf(folder, contents, { recursive });
    // A watch does not track the images in its own folder either.
    if (contents.top.isSequence) leftOut.push({ folder, kind: "sequences", paths: [folder] });
    for (const note of leftOutNotes(leftOut, this.#reported)) tell(note, note);
    for (const path of leftOut.flatMap(({ paths }) => paths)) this.#reported.add(pathKey(path));
    if (contents.isComplete) return;
    const action = recursive ? "watch them all" : "check them all for videos that are left out";
    tell(`size ${folder}`, `${folder} has too many subfolders to ${action}.`);
  }
}
