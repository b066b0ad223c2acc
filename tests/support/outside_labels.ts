/** Writes and reads labels that refer to external videos, for tests. */

import {
  Instance,
  LabeledFrame,
  Labels,
  loadSlp,
  saveSlp,
  Skeleton,
  Video,
} from "@talmolab/sleap-io.js";

/** Writes labels with two keypoints and one labelled frame for each video. */
export async function writeOutsideLabels(
  path: string,
  videos: readonly (string | string[])[],
  frameIdx = 0,
): Promise<void> {
  const skeleton = new Skeleton({
    name: "fly",
    nodes: ["head", "thorax"],
    edges: [["head", "thorax"]],
  });
  const made = videos.map((filename) => new Video({ filename, openBackend: false }));
  const labeledFrames = made.map((video) =>
    new LabeledFrame({
      video,
      frameIdx,
      instances: [Instance.fromArray([[1, 2], [3, 4]], skeleton)],
    })
  );
  await saveSlp(new Labels({ labeledFrames, videos: made, skeletons: [skeleton] }), path);
}

/** The files of each video as a trainer sees them: it follows the links in a worker's labels. */
export async function videosSeenByTrainer(path: string): Promise<string[][]> {
  const { videos } = await loadSlp(path, { openVideos: false });
  return videos.map(({ filename }) => [filename].flat());
}
