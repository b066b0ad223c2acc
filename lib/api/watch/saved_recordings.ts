/** Finds the recordings that a folder has predictions for, from their provenance records. */

import { join } from "node:path";
import { type FileGroup, provenancePathOf, readProvenance } from "../../client/job/provenance.ts";
import { namesIn } from "../../os/folder_content.ts";
import { VideoPlace } from "../local/video_place.ts";

/** A video as it was when it was submitted. */
export type Recording = FileGroup["files"][number];

const RECORD_ENDING = provenancePathOf(new VideoPlace("").predictions);
/** Records whose video's size is remembered. Lower: large folders are read again for each video. */
const SIZES_MAX = 200_000;

/** Reads each record once, because every new video is compared with all of them. */
export class SavedRecordings {
  readonly #sizes = new Map<string, number | undefined>();

  /** Returns the stems of the results in `folder`, by the size of their video. */
  async stemsBySize(folder: string): Promise<Map<number | undefined, string[]>> {
    if (this.#sizes.size >= SIZES_MAX) this.#sizes.clear();
    const stems = (await namesIn(folder)).filter((name) => name.endsWith(RECORD_ENDING))
      .map((name) => join(folder, name.slice(0, -RECORD_ENDING.length)));
    for (const stem of stems.filter((stem) => !this.#sizes.has(stem))) {
      this.#sizes.set(stem, (await recordingBehind(new VideoPlace(stem)))?.bytes);
    }
    return Map.groupBy(stems, (stem) => this.#sizes.get(stem));
  }
}

/** Returns the recording that the provenance record at a place describes. */
export async function recordingBehind({ predictions }: VideoPlace): Promise<Recording | undefined> {
  return (await readProvenance(provenancePathOf(predictions)))?.request.inputs.files[0];
}
