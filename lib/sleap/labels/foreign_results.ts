/**
 * Checks results from another machine before they are opened. An HDF5 file could otherwise make its
 * reader open any file on this machine, and a model could run code.
 */

import { join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { Failure } from "../../base/failure.ts";
import { ReaderCrashed } from "./foreign_labels.ts";
import { findCode } from "./model_code/model_files.ts";
import { borrowResultReader } from "./result_reader.ts";
import { isLabels } from "./slp/signature.ts";

/** Extensions that are usually HDF5. */
const IS_HDF5 = /\.(?:slp|h5|hdf5)$/i;

/**
 * Files that make a folder a Git repository, even a bare one. Its configuration can name programs,
 * which Git runs as soon as a shell prompt shows the repository's status.
 */
const IS_REPOSITORY = /(?:^|\/)(?:\.git(?:\/|$)|HEAD$)/i;

interface ResultList {
  readonly files: readonly { readonly path: string }[];
}

/** Checks one job's results. The reader starts while they download. */
export class ForeignResults implements AsyncDisposable {
  readonly #results: ResultList;
  readonly #reader = borrowResultReader();

  constructor(results: ResultList) {
    this.#results = results;
    if (results.files.some(({ path }) => IS_HDF5.test(path))) this.#reader.labels.begin();
  }

  /**
   * Checks the downloaded results in `folder`.
   *
   * @throws {Failure} If a file has data in other files or cannot be checked, or if they contain a
   *   Git repository or a model that could run code.
   * @throws {Error} If this computer cannot check any file.
   */
  async requireSafe(folder: string): Promise<void> {
    const repository = this.#results.files.find(({ path }) => IS_REPOSITORY.test(path));
    if (repository !== undefined) {
      throw unsafe(folder, `they contain a Git repository (${repository.path})`);
    }
    const places = this.#results.files.map(({ path }) => join(folder, path));
    const found: string[] = [];
    for (const place of places) if (await isLabels(place)) found.push(place);
    const files = this.#results.files.map(({ path }) => ({ path, local: join(folder, path) }));
    let code: string | undefined;
    try {
      await this.#reader.labels.requireSelfContained(found);
      code = await findCode(files);
    } catch (cause) {
      if (cause instanceof ReaderCrashed) {
        const text = "Cannot check the results. Download them again with `sleap-rtc results`.";
        throw new Error(text, { cause });
      }
      const reason = errorMessage(cause);
      throw unsafe(folder, reason, cause);
    }
    if (code === undefined) return;
    // The worker's copy is intact, so it is no use to wait for another, as `corrupt` would.
    throw new Failure(
      "no_place",
      `${
        unsafeText(folder, code)
      }. Nothing was deleted. Tell the room's owner, and copy that file ` +
        "from there only if you trust the worker and the person who made it.",
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#reader[Symbol.asyncDispose]();
  }
}

function unsafe(folder: string, reason: string, cause?: unknown): Failure {
  return new Failure("corrupt", unsafeText(folder, reason), { cause });
}

function unsafeText(folder: string, reason: string): string {
  return `The results are not safe to open and were left in ${folder}: ${reason}`;
}
