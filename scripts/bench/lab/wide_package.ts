/** Writes a training package that has a few labelled frames from each of many videos. */

import { Instance, LabeledFrame, Labels, saveSlp, Skeleton, Video } from "@talmolab/sleap-io.js";
import { File } from "h5wasm/node";
import { encodePicture } from "../../../lib/sleap/labels/sample/picture.ts";
import { ANIMAL_NODES, drawWalk } from "../../../lib/sleap/labels/sample/sample_animal.ts";

export const FRAMES_PER_VIDEO = 5;
const SIDE_PX = 32;

export async function writeWidePackage(path: string, videoCount: number): Promise<void> {
  const skeleton = new Skeleton({ name: "animal", nodes: [...ANIMAL_NODES] });
  const shape = [FRAMES_PER_VIDEO, SIDE_PX, SIDE_PX, 1];
  const sessions = Array.from({ length: videoCount }, (_, at) => ({
    walk: drawWalk({ frames: FRAMES_PER_VIDEO, seed: at + 1, width: SIDE_PX, height: SIDE_PX }),
    video: new Video({
      filename: `session${at}.mp4`,
      backendMetadata: { filename: ".", dataset: `video${at}/video`, format: "png", shape },
    }),
  }));
  const labeledFrames = sessions.flatMap(({ walk, video }) =>
    walk.map(({ keypoints }, frameIdx) => {
      const instances = [Instance.fromArray(keypoints.map((point) => [...point]), skeleton)];
      return new LabeledFrame({ video, frameIdx, instances });
    })
  );
  const videos = sessions.map(({ video }) => video);
  await saveSlp(new Labels({ labeledFrames, videos, skeletons: [skeleton] }), path);
  using stack = new DisposableStack();
  const file = stack.adopt(new File(path, "a"), (opened) => opened.close());
  for (const [at, { walk, video: { filename } }] of sessions.entries()) {
    const pictures = walk.map(({ picture }) => encodePicture(picture));
    const rowBytes = Math.max(...pictures.map(({ length }) => length));
    const data = new Int8Array(pictures.length * rowBytes);
    pictures.forEach((picture, row) => data.set(picture, row * rowBytes));
    const group = file.create_group(`video${at}`);
    group.create_dataset({ name: "video", data, shape: [pictures.length, rowBytes], dtype: "<b" })
      .create_attribute("format", "png");
    group.create_dataset({ name: "frame_numbers", data: Int32Array.from(pictures.keys()) });
    group.create_group("source_video")
      .create_attribute("json", JSON.stringify({ filename, backend: { filename, shape } }));
  }
}
