/** Recognizes a file that cannot be replaced or removed, because a program such as Excel has it open. */

import { isSystemError } from "../../os/platform/platform.ts";

/** The export plans again without this file. */
export class FileBusy extends Error {
  override readonly name = "FileBusy";
  readonly path: string;

  constructor(path: string, cause: unknown) {
    super(`Another program has ${path} open`, { cause });
    this.path = path;
  }
}

/** @throws {FileBusy} If `change` fails because the file at `path` is open, here or on a share. */
export async function changeUnlessBusy<Result>(
  path: string,
  change: () => Promise<Result>,
): Promise<Result> {
  try {
    return await change();
  } catch (error) {
    const isBusy = error instanceof Deno.errors.Busy || isSystemError(error, "busy");
    throw isBusy ? new FileBusy(path, error) : error;
  }
}
