/** Tests which frames are suggested for a video's possible swaps. */

import { deepEqual } from "node:assert/strict";
import { suggestedSwaps } from "../../../lib/sleap/quality/suggested_swaps.ts";
import type { PossibleSwap } from "../../../lib/sleap/quality/video_quality.ts";

const PLACES: PossibleSwap[] = [
  { kind: "contact", range: [0, 9], rank: 4, frame: 5 },
  { kind: "crossing", range: [20, 90], rank: 1, frame: 50, likely: [50, 80, 21] },
  { kind: "contact", range: [100, 190], rank: 2, frame: 150 },
  { kind: "crossing", range: [200, 201], rank: 3, frame: 201, likely: [201] },
];

const cases: [what: string, most: number, frames: number[]][] = [
  ["a long place gets one for each likely swap", 50, [50, 150, 201, 80, 21, 5]],
  ["a further swap displaces an unlikely place", 4, [50, 150, 201, 80]],
  ["a long place does not displace another likely swap", 3, [50, 150, 201]],
];
for (const [what, most, frames] of cases) {
  Deno.test(`suggestions: ${what}`, () => {
    const suggested = suggestedSwaps({ possibleSwaps: PLACES, videoIndex: 0 }, most);
    deepEqual(suggested.map(({ frame }) => frame), frames);
  });
}

Deno.test("suggestions: a place without a frame gets its last one, and names its animals", () => {
  const tracks = [{ index: 1, name: "male" }, { index: 0, name: "female" }];
  const possibleSwaps: PossibleSwap[] = [
    { kind: "contact", range: [0, 9] },
    { kind: "crossing", range: [20, 30], tracks },
  ];
  deepEqual(suggestedSwaps({ possibleSwaps, videoIndex: 2 }, 50), [
    { video: 2, frame: 30, reason: "crossing: male, female" },
    { video: 2, frame: 9, reason: "contact" },
  ]);
});
