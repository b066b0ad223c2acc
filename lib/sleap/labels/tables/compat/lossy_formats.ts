/** Finds the formats in which releases up to 0.7.0 left out or misdrew some poses of a file. */

import { isDeepStrictEqual } from "node:util";
import type { ExportFormat } from "../../../runner/prediction_export.ts";
import { withLabelsFile } from "../../slp/labels_file.ts";
import type { PoseHeader } from "../pose_header.ts";
import type { VideoSurvey } from "../pose_reader.ts";
import { TableWriter } from "../table_writer.ts";

/** @throws {LabelsRefused} If the file is damaged. */
export function readLossyFormats(path: string): Promise<ExportFormat[]> {
  return withLabelsFile(path, "r", (file) => {
    const { reader, videos } = new TableWriter(file, path);
    const formats = videos.flatMap((video) =>
      lossesOf(reader.survey(video, () => {}), reader.header)
    );
    return [...new Set(formats)];
  });
}

/** A CSV file has always had a row for every pose, and their NWB files are all outdated. */
function lossesOf(survey: VideoSurvey, { skeletons: [first] }: PoseHeader): ExportFormat[] {
  const { shape, tracks, hasRepeatedFrame } = survey;
  const losses: ExportFormat[] = [];
  // sleap-io takes the first skeleton for all poses, and the last entry of a frame for that frame.
  const hasOtherParts = !isDeepStrictEqual(shape.skeleton.parts, first?.parts ?? []);
  if (hasOtherParts || survey.skeletons > 1 || hasRepeatedFrame) losses.push("h5", "mp4");
  const hasUntracked = tracks.usedTracks.length > 0 && tracks.untrackedMax > 0;
  if (tracks.hasSharedTrack || hasUntracked) losses.push("h5");
  return losses;
}
