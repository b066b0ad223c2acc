/** Writes a training's `viz` folder, where SLEAP's GUI looks for each epoch's preview images. */

import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import type { Log } from "../base/log.ts";
import { isMetadataFile } from "../base/system_file.ts";
import { pathExistsSync } from "../os/disk/existence.ts";
import { EARLIER_TAG, taggedPath } from "../os/disk/tagged_path.ts";
import { renamePathSync } from "../os/platform/renaming.ts";

/** Synchronous, so that an image is complete before its epoch is announced. */
export class PreviewFolder implements Disposable {
  readonly #folder: string;
  readonly #log: Log;
  readonly #written = new Set<string>();
  #isClosed = false;

  constructor(runFolder: string, log: Log) {
    this.#folder = join(runFolder, "viz");
    this.#log = log;
  }

  /** Saves an image. The first failure is logged and ends the previews, but not the training. */
  write(name: string, png: Uint8Array): void {
    if (this.#isClosed) return;
    const aside = join(this.#folder, ".incomplete");
    const path = join(this.#folder, name);
    try {
      mkdirSync(this.#folder, { recursive: true });
      if (!this.#written.has(path)) moveEarlierImage(path);
      this.#written.add(aside).add(path);
      writeFileSync(aside, png);
      renamePathSync(aside, path);
    } catch (error) {
      this.#log.write("warning", `Cannot save preview images: ${errorMessage(error)}`);
      this[Symbol.dispose]();
    }
  }

  /** Removes the images, as sleap-nn does. With `keep_viz`, the job's results include them. */
  [Symbol.dispose](): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (this.#written.size === 0) return;
    try {
      for (const path of this.#written) rmSync(path, { force: true });
      for (const folder of [this.#folder, dirname(this.#folder)]) {
        if (readdirSync(folder).every(isMetadataFile)) rmSync(folder, { recursive: true });
      }
    } catch (error) {
      // SLEAP removes the folder itself after Cancel.
      this.#log.write("debug", `Cannot remove preview images: ${errorMessage(error)}`);
    }
  }
}

/** An image of an earlier training in this folder would be overwritten, and then removed. */
function moveEarlierImage(path: string): void {
  for (let number = 1; pathExistsSync(path); number++) {
    const aside = taggedPath(path, EARLIER_TAG, number);
    if (!pathExistsSync(aside)) renamePathSync(path, aside);
  }
}
