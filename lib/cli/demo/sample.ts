/** Generates the demo's sample training package. */

import { dirname } from "node:path";
import { diskState } from "../../base/disk_shortage.ts";
import { UsageError } from "../../base/usage_error.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { makeWhole } from "../../os/disk/whole_file.ts";
import { shortageOf } from "../../os/disk_space.ts";
import { writeSamplePackage } from "../../sleap/labels/sample/label_writer.ts";

const EXTENSION = ".pkg.slp";
const SAMPLE = { frames: 60, seed: 7, width: 192, height: 192 } as const;

/**
 * Writes the sample. An existing file is never overwritten, since it may hold real labels.
 *
 * @throws {UsageError} If the path is invalid, exists or is not writable.
 */
export async function writeSample(path: string): Promise<void> {
  if (!path.endsWith(EXTENSION)) {
    throw new UsageError(`Invalid sample name ${path}. Use a name that ends in ${EXTENSION}.`);
  }
  if (isVisibleSync(path)) {
    throw new UsageError(`${path} already exists. Choose another name for the sample.`);
  }
  try {
    await makeWhole(path, (aside) => writeSamplePackage(aside, SAMPLE));
  } catch (cause) {
    const shortage = shortageOf(cause);
    if (shortage !== undefined) {
      throw new UsageError(
        `Cannot write the sample to ${dirname(path)}: the disk ${diskState(shortage)}. ` +
          "Free some space, or choose another folder.",
        { cause },
      );
    }
    throw new UsageError(
      `Cannot write the sample to ${path}. Check that the folder exists and is writable.`,
      { cause },
    );
  }
}
