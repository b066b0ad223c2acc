/** Tests how the player picks and draws animals, and steps through the places to check. */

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
import { placesAround, placesToCheck } from "../../../lib/web/page/places.ts";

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
      const [ink, box] = [parts * Math.PI * (dot / 2) ** 2, (90 * scale) ** 2 / 2];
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

Deno.test("steps visit every flag and possible swap once, in order", () => {
  const places = placesToCheck({
    flags: [
      { reason: "blank", ranges: [[60, 79], [10, 14]] },
      { reason: "truncated", ranges: [[100, 199]] },
      { reason: "unlike the batch", ranges: [] },
    ],
    swaps: [{ kind: "contact", range: [10, 20] }, { kind: "crossing", range: [65, 66] }],
  }, 100);
  deepEqual(places, [
    { range: [10, 20], reasons: ["Flag: blank", "Possible swap: contact"], isFlagged: true },
    { range: [60, 79], reasons: ["Flag: blank"], isFlagged: true },
    { range: [65, 66], reasons: ["Possible swap: crossing"], isFlagged: false },
    { range: [99, 99], reasons: ["Flag: truncated"], isFlagged: true },
  ]);
  const table = [
    [0, undefined, undefined, 10],
    [10, undefined, 10, 60],
    [15, 10, 10, 60],
    [65, 60, 65, 99],
    [70, 65, 60, 99],
    [99, 65, 99, undefined],
  ] as const;
  for (const [frame, ...starts] of table) {
    const { previous, current, next } = placesAround(places, frame);
    deepEqual([previous, current, next].map((place) => place?.range[0]), starts, `frame ${frame}`);
  }
});
