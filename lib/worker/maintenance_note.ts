/**
 * The maintenance file in a worker's folder. `sleap-rtc drain` writes it, and the worker polls it
 * and accepts no jobs while it exists, also after a restart.
 */

import { join } from "node:path";
import { z } from "zod";
import { errorMessage } from "../base/error_message.ts";
import { SECOND_MS } from "../base/time.ts";
import { withinOr } from "../os/deadline.ts";
import { mayExistSync } from "../os/disk/existence.ts";
import { outlastHiccup } from "../os/disk/hiccup.ts";
import { writeWhole } from "../os/disk/whole_file.ts";
import { removeIfPresent } from "../os/file_removal.ts";
import { readJsonFile } from "../os/json_file.ts";
import { pause } from "../os/pause.ts";

/** Maximum length of a reason, which must fit into a refusal. */
export const MAINTENANCE_REASON_MAX = 500;
/** Polling interval. Higher: another job may start before the note is seen. */
const POLL_MS = SECOND_MS;

const noteSchema = z.object({ reason: z.string().min(1).max(MAINTENANCE_REASON_MAX) });

export class MaintenanceNote {
  readonly #path: string;

  /** @param folder The worker's folder. */
  constructor(folder: string) {
    this.#path = join(folder, "maintenance.json");
  }

  /** @throws {Error} If the folder does not exist. */
  async write(reason: string): Promise<void> {
    await writeWhole(this.#path, `${JSON.stringify({ reason })}\n`);
  }

  exists(): boolean {
    return mayExistSync(this.#path);
  }

  async remove(): Promise<void> {
    await removeIfPresent(this.#path);
  }

  /**
   * Returns the note's reason, or `undefined` if there is no note.
   *
   * @throws {Error} If the file is invalid.
   */
  async reason(): Promise<string | undefined> {
    const expected = `the \`sleap-rtc drain\` file ${this.#path}`;
    return (await readJsonFile(this.#path, noteSchema, expected))?.reason;
  }

  /**
   * Reports each change, starting with an existing note, until `ended` is aborted.
   *
   * @param otherReason Called whenever there is no note. While it hangs, its last answer counts.
   */
  async watch(
    ended: AbortSignal,
    changed: (reason: string | undefined, hasNote: boolean) => void,
    otherReason?: () => Promise<string | undefined>,
  ): Promise<void> {
    let last: string | undefined;
    let other: string | undefined;
    let asking: Promise<string | undefined> | undefined;
    while (!ended.aborted) {
      const noted = await this.#reasonOrFault();
      if (noted === undefined && otherReason !== undefined) {
        asking ??= otherReason().then((answer) => other = answer).finally(() => asking = undefined);
        await withinOr(asking, POLL_MS, undefined);
      }
      const reason = noted ?? other;
      if (reason !== last) changed(reason, noted !== undefined);
      last = reason;
      await pause(POLL_MS, ended);
    }
  }

  /** An unreadable note still blocks jobs, as its author intended. */
  async #reasonOrFault(): Promise<string | undefined> {
    try {
      return await outlastHiccup(() => this.reason());
    } catch (error) {
      return errorMessage(error);
    }
  }
}
