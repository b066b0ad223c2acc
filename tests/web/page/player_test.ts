/** Tests how the player picks, draws and frames animals. */

import { deepEqual, equal, notEqual, ok } from "node:assert/strict";
import {
  animalAt,
  dotSize,
  isBelowNeighbour,
  locateAnimals,
  type Pose,
  sameAnimal,
  trackColour,
  typicalBuild,
} from "../../../lib/web/page/animals.ts";
import { areaCovered, trailsOf } from "../../../lib/web/page/trails.ts";
import { viewOfArea, WHOLE_PICTURE } from "../../../lib/web/page/zoom.ts";

/** An animal of 30 by 40 pixels, of which one body part was not found. */
function pose(track: number | null, x: number, y: number): Pose {
  return { track, skeleton: 0, points: [[x, y], null, [x + 30, y + 40]] };
}

const UNSEEN: Pose = { track: 9, skeleton: 0, points: [null, null, null] };

Deno.test("an animal is placed by the body parts that were found", () => {
  deepEqual(locateAnimals([UNSEEN, pose(0, 10, 20)]).map(({ centre, box }) => [centre, box]), [
    [[25, 40], { left: 10, top: 20, width: 30, height: 40 }],
  ]);
  deepEqual(typicalBuild([pose(0, 0, 0), UNSEEN], 1_000), { length: 50, parts: 3 });
  deepEqual(typicalBuild([{ ...UNSEEN, points: [[5, 5]] }], 2_000), { length: 100, parts: 1 });
});

Deno.test("dots cover little of a fly at any zoom, and stay visible", () => {
  for (const parts of [2, 13, 24]) {
    for (const scale of [0.3, 0.5, 1, 4, 16]) {
      const dot = dotSize({ length: 90, parts }, scale);
      const ink = parts * Math.PI * (dot / 2) ** 2;
      const box = (90 * scale) ** 2 / 2;
      ok(dot >= 1.5 && ink < (dot === 1.5 ? 0.12 : 0.03) * box, `${parts} parts at ${scale}`);
    }
  }
});

Deno.test("a click picks the nearest animal within reach", () => {
  const animals = locateAnimals([pose(0, 0, 0), pose(1, 20, 0)]);
  const table = [[10, 10, 0], [28, 20, 1], [54, 20, 1], [56, 20, undefined]] as const;
  for (const [x, y, track] of table) equal(animalAt(animals, [x, y], 5)?.track, track);
});

Deno.test("following keeps to a track, and without one to the nearest animal that has none", () => {
  const animals = locateAnimals([pose(0, 0, 0), pose(null, 100, 0), pose(null, 500, 0)]);
  equal(sameAnimal(animals, { track: 0, centre: [515, 20] }), animals[0]);
  equal(sameAnimal(animals, { track: null, centre: [0, 0] }), animals[1]);
  equal(sameAnimal(animals, { track: null, centre: [400, 0] }), animals[2]);
  equal(sameAnimal(animals, { track: 1, centre: [15, 20] }), undefined);
});

Deno.test("names point away from a neighbour, and ten tracks differ in colour", () => {
  const animals = locateAnimals([pose(0, 0, 50), pose(1, 0, 0)]);
  deepEqual(animals.map((animal) => isBelowNeighbour(animal, animals)), [true, false]);
  equal(new Set([null, ...Array(10).keys()].map(trackColour)).size, 11);
  notEqual(trackColour(300), trackColour(null));
});

const CLIP = [
  [pose(0, 0, 0), pose(1, 100, 0), pose(2, 900, 900), pose(null, 5, 5)],
  [pose(1, 90, 0), UNSEEN],
  [pose(0, 20, 60), pose(1, 80, 0)],
].map((animals, frame) => ({ frame, animals }));

Deno.test("a trail bridges the frames that lack its animal, and needs a track", () => {
  deepEqual(trailsOf(CLIP, new Set([0])), [{ track: 0, points: [[15, 20], [35, 80]] }]);
  deepEqual(trailsOf(CLIP, new Set()).map(({ track }) => track), [0, 1, 2]);
});

Deno.test("the view of a place holds its animals throughout the clip", () => {
  deepEqual(areaCovered(CLIP, new Set([0, 1])), { left: 0, top: 0, width: 130, height: 100 });
  equal(areaCovered(CLIP, new Set([9])), undefined);
  const screen = { width: 800, height: 400, aspect: 1 };
  deepEqual(viewOfArea({ left: 0.5, top: 0, width: 0.25, height: 0.25 }, screen), {
    zoom: 4,
    centre: [0.625, 0.125],
  });
  deepEqual(viewOfArea({ left: -1, top: -1, width: 2, height: 2 }, screen), WHOLE_PICTURE);
});
