/** A small project whose points have given states. */

import type { MadePoint, MadeProject } from "./slp_formats.ts";

/** Returns labels with one frame for each state, from index 7. The head is visible, and the tail has it. */
export function projectWith(...states: readonly MadePoint["state"][]): MadeProject {
  const point = (state: MadePoint["state"]) => ({ state, x: 10, y: 20, score: 0 });
  const pose = { type: "label", skeleton: 0, track: -1, score: 0, trackingScore: NaN } as const;
  return {
    skeletons: [{ nodes: ["head", "tail"], edges: [[0, 1]], symmetries: [] }],
    tracks: [],
    videos: [{ filename: "/m/mice.mp4" }],
    frames: states.map((state, at) => ({
      video: 0,
      frame: 7 + at,
      isNegative: false,
      poses: [{ ...pose, points: [point("visible"), point(state)] }],
    })),
  };
}
