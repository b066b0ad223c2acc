/** Spoils a video for tests of the quality table. */

import { pythonOutput } from "./paced_sleap_nn.ts";

const PROGRAM = `
import sys, sleap_io as sio
path, first, last = sys.argv[1:]
frames = sio.load_video(path, grayscale=False)[:]
frames[int(first) : int(last) + 1] = 0
sio.save_video(frames, path)
`;

/** Makes the frames from `first` to `last` black. */
export async function blankFrames(
  python: string,
  video: string,
  first: number,
  last: number,
): Promise<void> {
  await pythonOutput(python, "-c", PROGRAM, video, `${first}`, `${last}`);
}
