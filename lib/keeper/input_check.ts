/** Checks a task's stored inputs, and tells a changed file from one that is only out of reach. */

import { lstatSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import { isMetadataFile } from "../base/system_file.ts";
import { type Clock, type Instant, MINUTE_MS, msBetween, SECOND_MS } from "../base/time.ts";
import type { MountTable } from "../files/mounts/mount_table.ts";
import { digestFile } from "../files/transfer/file_digest.ts";
import { blankedContentWith } from "../files/transfer/sent_content.ts";
import { systemClock } from "../os/clock.ts";
import { HangGuard } from "../os/disk/hang_guard.ts";
import { isWithin } from "../os/platform/paths.ts";
import type { FileEntry } from "../protocol/job/manifest.ts";
import type { JobCopy } from "./job_copy.ts";

/** The deadline for a file system call. Lower: a share that is waking up counts as unreachable. */
const ANSWER_MS = 10 * SECOND_MS;
/**
 * How long a folder may be missing from a working mount, as with an automounter, before it counts
 * as deleted.
 */
export const MISSING_FOLDER_MS = 2 * MINUTE_MS;

/** An input has changed or was deleted, so this keeper can never run the task. */
export class ChangedInput extends Error {}

/** The submitted file is no longer at its path. */
export class MissingInput extends ChangedInput {
  readonly path: string;

  constructor(path: string) {
    super(`The input ${path} has changed or is missing. Submit the job again.`);
    this.path = path;
  }
}

/** The task has ended during a copy to another keeper, and its inputs were deleted as usual. */
export class ReleasedInput extends ChangedInput {
  constructor() {
    super("The task has ended meanwhile");
  }
}

/** An input cannot be read now, and may be intact. */
export class UnreachableInput extends Error {}

export class InputCheck {
  readonly #mounts: Pick<MountTable, "labels" | "outage">;
  readonly #clock: Pick<Clock, "now">;
  readonly #guard: HangGuard;
  readonly #missingSince = new Map<string, Instant>();

  constructor(
    mounts: Pick<MountTable, "labels" | "outage">,
    clock: Pick<Clock, "now"> = systemClock,
    answerMs = ANSWER_MS,
  ) {
    this.#mounts = mounts;
    this.#clock = clock;
    this.#guard = new HangGuard(answerMs);
  }

  /**
   * Compares the inputs with the task's manifest, by size or by content.
   *
   * @throws {ChangedInput | UnreachableInput} For the first input that is not intact.
   */
  async require(copy: JobCopy, by: "size" | "content", signal: AbortSignal): Promise<void> {
    const { pathOf } = copy.files;
    for (const [index, entry] of copy.info.inputs.files.entries()) {
      const given = pathOf(index);
      const path = isWithin(copy.folder, given) ? linkTarget(given) : given;
      const isStored = isWithin(copy.folder, path);
      const mount = this.#mounts.labels.find((label) => label === entry.shared?.mount);
      let isIntact: boolean;
      try {
        const place = isStored || mount === undefined ? dirname(path) : `the mount ${mount}`;
        const bytes = await this.#guard.run(place, () => sizeOf(path));
        if (bytes === undefined && !isStored) await this.#requireFolder(path, place, mount);
        isIntact = bytes === entry.bytes && (by === "size" || await hasDigest(path, entry, signal));
      } catch (cause) {
        signal.throwIfAborted();
        const message = `Cannot read the input ${path}: ${errorMessage(cause)}`;
        throw new UnreachableInput(message, { cause });
      }
      if (!isIntact) throw new MissingInput(path);
      this.#missingSince.delete(dirname(path));
    }
  }

  /** Throws unless a missing file was deleted. An unmounted share is an empty or missing folder. */
  async #requireFolder(path: string, place: string, mount: string | undefined): Promise<void> {
    const folder = dirname(path);
    if (await this.#guard.run(place, () => hasEntries(folder))) return;
    if (mount !== undefined) {
      const outage = await this.#mounts.outage([mount]);
      if (outage !== undefined) {
        this.#missingSince.delete(folder);
        throw new Error(outage);
      }
      const now = this.#clock.now();
      const since = this.#missingSince.get(folder) ?? now;
      this.#missingSince.set(folder, since);
      if (msBetween(since, now) >= MISSING_FOLDER_MS) return;
    }
    throw new Error("its folder is empty or missing; its disk may not be mounted");
  }
}

/** Returns whether a file has the content that its manifest entry names. */
export async function hasDigest(
  path: string,
  entry: Pick<FileEntry, "sha256">,
  signal?: AbortSignal,
): Promise<boolean> {
  if (await blankedContentWith(entry.sha256, path) !== undefined) return true;
  return (await digestFile(path, () => signal?.throwIfAborted())).sha256 === entry.sha256;
}

async function sizeOf(path: string): Promise<number | undefined> {
  try {
    return (await Deno.stat(path)).size;
  } catch (error) {
    if (isAbsent(error)) return undefined;
    throw error;
  }
}

async function hasEntries(folder: string): Promise<boolean> {
  try {
    for await (const { name } of Deno.readDir(folder)) if (!isMetadataFile(name)) return true;
    return false;
  } catch (error) {
    if (isAbsent(error)) return false;
    throw error;
  }
}

function isAbsent(error: unknown): boolean {
  return error instanceof Deno.errors.NotFound || error instanceof Deno.errors.NotADirectory;
}

/** A worker stores an input that is on one of its mounts as a symbolic link. */
function linkTarget(path: string): string {
  const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return isLink ? resolve(dirname(path), Deno.readLinkSync(path)) : path;
}
