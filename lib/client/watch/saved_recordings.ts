/** Finds the recordings that a folder has predictions for, from their provenance records. */

import { join } from "node:path";
import { provenancePathOf } from "../../sleap/runner/result_files.ts";
import { type FileGroup, readProvenance } from "../../results/provenance.ts";
import { fileStamp } from "../../os/disk/file_stamp.ts";
import { namesIn } from "../../os/folder_content.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { VideoPlace } from "../local/video_place.ts";

/** A video as it was when it was submitted. */
export type Recording = FileGroup["files"][number];

const RECORD_ENDING = provenancePathOf(new VideoPlace("").predictions);
/** Records that are remembered. Lower: large folders are read again for each video. */
const KNOWN_MAX = 200_000;

/** The recording that the results under one name were made from. */
export interface NamedRecording {
  readonly stem: string;
  readonly recording: Recording | undefined;
}

/** Reads each record once, because every new video is compared with all of them. */
export class SavedRecordings {
  readonly #known = new Map<string, NamedRecording & { readonly stamp: string | undefined }>();

  /** Returns the stems of the results in `folder`, by the size of their video. */
  async stemsBySize(folder: string): Promise<Map<number | undefined, string[]>> {
    if (this.#known.size >= KNOWN_MAX) this.#known.clear();
    const stems = (await namesIn(folder)).filter((name) => name.endsWith(RECORD_ENDING))
      .map((name) => join(folder, name.slice(0, -RECORD_ENDING.length)));
    await this.recordings(stems.filter((stem) => !this.#known.has(stem)));
    return Map.groupBy(stems, (stem) => this.#known.get(stem)?.recording?.bytes);
  }

  /** Returns the recordings of some results. A record is read again if it has been replaced. */
  recordings(stems: readonly string[]): Promise<NamedRecording[]> {
    return mapInGroups(stems, async (stem) => {
      const stamp = await fileStamp(stem + RECORD_ENDING);
      const known = this.#known.get(stem);
      if (stamp !== undefined && known?.stamp === stamp) return known;
      const read = { stem, stamp, recording: await recordingBehind(new VideoPlace(stem)) };
      this.#known.set(stem, read);
      return read;
    });
  }
}

/** Returns the recording that the provenance record at a place describes. */
export async function recordingBehind({ predictions }: VideoPlace): Promise<Recording | undefined> {
  return (await readProvenance(provenancePathOf(predictions)))?.request.inputs.files[0];
}
