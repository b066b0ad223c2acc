/** Tests the order, clips, animals and address of the places that the player steps through. */

import { deepEqual, equal, ok } from "node:assert/strict";
import type { PossibleSwap } from "../../../lib/sleap/quality/video_quality.ts";
import { readBookmark, withBookmark } from "../../../lib/web/page/bookmark.ts";
import {
  type PlaceOrder,
  placesAround,
  placesToCheck,
  type PlaceToCheck,
  swapNear,
} from "../../../lib/web/page/places.ts";
import { placesSummary } from "../../../lib/web/page/quality_text.ts";

const VIDEO = { first: 5, frames: 1_000, tracks: [] };
const QUALITY = {
  flags: [
    { reason: "blank", ranges: [[600, 619], [0, 4]] },
    { reason: "frozen", ranges: [[600, 629]] },
    { reason: "truncated", ranges: [[1_000, 1_999]] },
    { reason: "unlike the batch", ranges: [] },
  ],
  swaps: [
    { kind: "crossing", range: [0, 2], rank: 3, frame: 1 },
    { kind: "crossing", range: [6, 7], rank: 2, frame: 7 },
    { kind: "contact", range: [100, 500], rank: 1, frame: 300 },
  ],
} as const;

Deno.test("steps visit every place once, although clips overlap and places begin together", () => {
  const table: [PlaceOrder, string[]][] = [
    ["time", ["swap3", "flag2", "swap2", "swap1", "flag1", "flag3"]],
    ["likelihood", ["swap1", "swap2", "swap3", "flag1", "flag2", "flag3"]],
  ];
  for (const [order, keys] of table) {
    const places = placesToCheck(QUALITY, VIDEO, order);
    const after = (visited?: PlaceToCheck) =>
      placesAround(places, { frame: visited?.clip[1] ?? 0, order, visited });
    deepEqual([undefined, ...places].map((place) => after(place).next?.key), [...keys, undefined]);
    deepEqual(places.map((place) => after(place).previous?.key), [undefined, ...keys.slice(0, -1)]);
    ok(places.every((place) => after(place).current === place));
  }
});

Deno.test("after a seek, steps by time start at that frame, and those by likelihood continue", () => {
  const table: [PlaceOrder, string[]][] = [["time", ["flag1", "flag1", "flag3"]], ["likelihood", [
    "swap1",
    "flag1",
    "swap2",
  ]]];
  for (const [order, keys] of table) {
    const places = placesToCheck(QUALITY, VIDEO, order);
    const visited = places.find(({ key }) => key === "swap1");
    const { previous, current, next } = placesAround(places, { frame: 610, order, visited });
    deepEqual([previous?.key, current?.key, next?.key], keys);
  }
});

Deno.test("a clip surrounds its place within the video, or the likeliest frame of a long one", () => {
  deepEqual(placesToCheck(QUALITY, VIDEO, "likelihood").map(({ reason, clip }) => [reason, clip]), [
    ["contact", [252, 347]],
    ["crossing", [0, 15]],
    ["crossing", [0, 10]],
    ["blank; frozen", [592, 637]],
    ["blank", [0, 12]],
    ["truncated", [991, 999]],
  ]);
});

Deno.test("an older worker's places are ranked by their kind alone", () => {
  const swaps = (["contact", "crossing", "reappearance", "crossing"] as const)
    .map((kind, frame): PossibleSwap => ({ kind, range: [frame, frame] }));
  const places = placesToCheck({ flags: [], swaps }, VIDEO, "time");
  deepEqual(places.map(({ rank, animals }) => [rank, animals.length]), [[4, 0], [1, 0], [3, 0], [
    1,
    0,
  ]]);
});

Deno.test("a place finds its animals after tracks were renamed, reordered or deleted", () => {
  const swaps: PossibleSwap[] = [{
    kind: "contact",
    range: [1, 2],
    tracks: [{ index: 1, name: "b" }, { index: 2, name: "c" }],
  }];
  const table: [names: string[], found: string[]][] = [
    [["a", "b", "c"], ["1 b", "2 c"]],
    [["a", "resident", "intruder"], ["1 resident", "2 intruder"]],
    [["a", "mouse", "mouse"], ["1 mouse", "2 mouse"]],
    [["b", "b", "c"], ["1 b", "2 c"]],
    [["c", "a", "b"], ["2 b", "0 c"]],
    [["b", "c"], ["0 b", "1 c"]],
    [["a", "c"], ["null b", "1 c"]],
    // The page lists only the longest of very many tracks.
    [["a"], ["1 b", "2 c"]],
  ];
  for (const [names, found] of table) {
    const tracks = names.map((name, id) => ({ id, name }));
    const [place] = placesToCheck({ flags: [], swaps }, { ...VIDEO, tracks }, "time");
    deepEqual(place?.animals.map(({ track, name }) => `${track} ${name}`), found, names.join());
  }
});

Deno.test("a click on the timeline picks the likeliest swap within reach", () => {
  const places = placesToCheck(QUALITY, VIDEO, "time");
  const table = [[1, 0, "swap3"], [1, 5, "swap2"], [610, 5, undefined]] as const;
  for (const [frame, reach, key] of table) equal(swapNear(places, frame, reach)?.key, key);
});

Deno.test("possible swaps are counted apart from flags, with their share of the frames", () => {
  const { swaps } = QUALITY;
  equal(
    placesSummary({ swaps, possibleSwaps: 52, swapFrames: 0.1799 }, 20),
    "52 places to check (17.9% of the frames), 3 of them listed, 20 flagged stretches",
  );
  equal(placesSummary({ swaps, possibleSwaps: 3, swapFrames: null }, 0), "3 places to check");
  equal(placesSummary({ swaps: [], possibleSwaps: 0, swapFrames: 0 }, 1), "1 flagged stretch");
});

Deno.test("the address holds the frame and place, and keeps its other parts", () => {
  const page = "http://127.0.0.1/jobs/a";
  const bookmark = { frame: 0, place: "swap2" };
  const address = withBookmark(`${page}?x=1#token`, bookmark, VIDEO);
  equal(address, `${page}?x=1&frame=0&place=swap2#token`);
  deepEqual(readBookmark(address, VIDEO), bookmark);
  equal(withBookmark(page, readBookmark(page, VIDEO), VIDEO), page);
  const frames = ["", "-1", "1.5", "x", "12", "9".repeat(400)];
  deepEqual(frames.map((text) => readBookmark(`${page}?frame=${text}`, VIDEO).frame), [
    5,
    5,
    5,
    5,
    12,
    999,
  ]);
});
