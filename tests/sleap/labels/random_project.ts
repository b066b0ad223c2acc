/** Generates projects with every state of a point and every kind of pose, and ways to store them. */

import fc from "fast-check";
import type { ColumnStyle, MadeFrame, MadePose, MadeProject, MadeSkeleton } from "./slp_formats.ts";

const PARTS = ["head", "tail", "Ohr, süß", "尾", "paw"];
const TRACKS = ["female", "track_1", "männlich"];

/** Format 2 stores the scores of a pose in single precision. */
const score = fc.oneof(fc.float({ min: 0, max: 1, noNaN: true }), fc.constant(NaN));
const coordinate = fc.integer({ min: 1, max: 60_000 }).map((value) => value / 97);
const point = fc.record({
  state: fc.constantFrom("visible", "visible", "visible", "occluded", "absent", "unlabelled"),
  x: coordinate,
  y: coordinate,
  score,
});

const skeleton: fc.Arbitrary<MadeSkeleton> = fc.shuffledSubarray(PARTS, { minLength: 1 })
  .chain((nodes) => {
    const pairs = nodes.flatMap((_, to) =>
      nodes.slice(0, to).map((_, from) => [from, to] as const)
    );
    return fc.record({
      name: fc.constantFrom("mouse", "Fliege ä"),
      nodes: fc.constant(nodes),
      edges: fc.shuffledSubarray([...pairs, ...pairs.map(([from, to]) => [to, from] as const)]),
      symmetries: fc.shuffledSubarray(
        pairs.filter(([from, to]) => from % 2 === 0 && to === from + 1),
      ),
    }, { requiredKeys: ["nodes", "edges", "symmetries"] });
  });

function posesOf(skeletons: readonly MadeSkeleton[], tracks: number): fc.Arbitrary<MadePose[]> {
  const pose = fc.nat(skeletons.length - 1).chain((at) => {
    const parts = skeletons[at]?.nodes.length ?? 0;
    return fc.record({
      type: fc.constantFrom("prediction", "prediction", "prediction", "label", "unknown"),
      skeleton: fc.constant(at),
      track: fc.integer({ min: -1, max: tracks - 1 }),
      source: fc.nat(3),
      score,
      trackingScore: score,
      points: fc.array(point, { minLength: parts, maxLength: parts }),
    });
  });
  return fc.array(pose, { maxLength: 4 }).map((poses) =>
    poses.map((one) => {
      const isCorrection = one.type === "label" && poses[one.source]?.type === "prediction";
      return { ...one, source: isCorrection ? one.source : undefined };
    })
  );
}

export const randomProject: fc.Arbitrary<MadeProject> = fc.record({
  skeletons: fc.array(skeleton, { minLength: 1, maxLength: 2 }),
  tracks: fc.subarray(TRACKS),
  names: fc.subarray(["a.mp4", "b.mp4"], { minLength: 1 }),
}).chain(({ skeletons, tracks, names }) => {
  const frame = fc.record({
    video: fc.nat(names.length - 1),
    frame: fc.nat(19),
    isNegative: fc.boolean(),
    poses: posesOf(skeletons, tracks.length),
  }).map((one): MadeFrame => ({ ...one, isNegative: one.isNegative && one.poses.length === 0 }));
  const selector = ({ video, frame }: MadeFrame) => `${video} ${frame}`;
  const videos = names.map((name) => ({ filename: `/lab/${name}`, shape: [20, 640, 640, 1] }));
  return fc.uniqueArray(frame, { selector, maxLength: 12 })
    .map((frames) => ({ skeletons, tracks, videos, frames }));
});

export const randomStyle: fc.Arbitrary<ColumnStyle> = fc.record({
  flag: fc.constantFrom<readonly [string, number]>(["<B", 1], ["<b", -1], ["<q", 2], ["<f", 0.5]),
  isCompressed: fc.boolean(),
  isSparing: fc.boolean(),
  hasExtras: fc.boolean(),
  formatId: fc.constantFrom(3, 3.1),
});
