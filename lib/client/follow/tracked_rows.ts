/** Finds the predictions behind the rows of a quality table that a batch has written. */

import { basename, join, normalize } from "node:path";
import { namesIn } from "../../os/folder_content.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { withSlashes } from "../../os/platform/paths.ts";
import { QUALITY_NAME } from "../../sleap/runner/result_files.ts";
import { VideoPlace } from "../local/video_place.ts";
import type { QualitySource } from "./renewed_table.ts";

const RECORD_ENDING = new VideoPlace("").record;

/** Returns the rows of `table` that name the video of exactly one predictions file in `folders`. */
export async function trackedRows(
  table: string,
  folders: readonly string[],
): Promise<QualitySource[]> {
  const places: VideoPlace[] = [];
  for (const folder of new Set(folders)) {
    for (const name of (await namesIn(folder)).filter((name) => name.endsWith(RECORD_ENDING))) {
      places.push(new VideoPlace(join(folder, name.slice(0, -RECORD_ENDING.length))));
    }
  }
  const tracked = await mapInGroups(places, async (place) => {
    const input = (await place.results()).record?.request.inputs.files[0];
    return { place, video: `/${withSlashes(input?.path ?? "")}` };
  });
  const byName = Map.groupBy(tracked, ({ video }) => basename(video));
  return [...table.matchAll(/^"((?:[^"]|"")*)"/gm)].flatMap(([, cell = ""]) => {
    const name = cell.replaceAll('""', '"');
    // A row has the path as it was typed, in a working directory that is no longer known.
    const tail = `/${withSlashes(normalize(name)).replace(/^(\.\.\/)+/, "")}`;
    const [match, other] = byName.get(basename(tail))?.filter(({ video }) =>
      video.endsWith(tail)
    ) ?? [];
    if (match === undefined || other !== undefined) return [];
    return {
      name,
      predictions: match.place.predictions,
      measured: match.place.pathOf(QUALITY_NAME),
    };
  });
}
