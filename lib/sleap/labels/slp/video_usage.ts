/** Counts, for each video of a labels file, the kinds of frames that a job can select. */

import { Dataset, type File } from "h5wasm/node";
import { countLabels } from "./label_count.ts";
import { TEXTS_MAX, textsIn } from "./label_texts.ts";
import { withLabelsFile } from "./labels_file.ts";
import { type ListedVideo, videosIn } from "./video_list.ts";

/** A video and how many of its frames the labels mention. */
export interface VideoUsage extends ListedVideo {
  readonly frames: {
    /** With labels made by a person. */
    readonly user: number;
    readonly predicted: number;
    /** Without poses, such as frames marked as showing no animal. */
    readonly empty: number;
    /** An upper bound if the file has too many suggestions to read. */
    readonly suggested: number;
  };
}

/** Lists all videos of the labels at `path`. Embedded videos have no files. */
export async function readVideoUsage(path: string): Promise<VideoUsage[]> {
  return await withLabelsFile(path, "r", (file) => {
    const videos = videosIn(file, path);
    const isExternal = videos.some(({ files }) => files.length > 0);
    const counts = isExternal ? countLabels(file, videos.map(({ dataset }) => dataset)) : undefined;
    const suggested = suggestionCounter(file);
    return videos.map((video, index) => ({
      ...video,
      frames: {
        user: counts?.ofVideo.get(index) ?? 0,
        predicted: counts?.predictedOfVideo[index] ?? 0,
        empty: counts?.emptyOfVideo[index] ?? 0,
        suggested: suggested(index),
      },
    }));
  });
}

function suggestionCounter(file: File): (video: number) => number {
  const list = file.keys().includes("suggestions_json") ? file.get("suggestions_json") : null;
  if (!(list instanceof Dataset)) return () => 0;
  const rows = list.shape?.[0] ?? 0;
  if (rows > TEXTS_MAX) return () => rows;
  const byVideo = Map.groupBy(textsIn(list), (text) => /"video"\s*:\s*"?(\d+)/.exec(text)?.[1]);
  return (video) => byVideo.get(String(video))?.length ?? 0;
}
