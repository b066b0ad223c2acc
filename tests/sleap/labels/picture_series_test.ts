/** Tests the order of a folder's pictures, and which folders are no single video. */

import { deepEqual } from "node:assert/strict";
import { orderPictures } from "../../../lib/sleap/labels/core/picture_series.ts";

const ORDERED: Record<string, string> = {
  "numbers without zeros": "frame0.png frame1.png frame2.png frame10.png frame11.png",
  "numbers that outgrow their zeros": "0998.jpg 0999.jpg 1000.jpg 9999.jpg 10000.jpg",
  "any letter case": "img_8.png IMG_9.PNG Img_10.png",
  "numbers that stay": "cam2_day10_9_v1.png cam2_day10_10_v1.png",
  "a count and a time": "9_300ms.png 10_333ms.png 11_367ms.png",
  "numbers beyond a float": "99999999999999998.png 99999999999999999.png 100000000000000000.png",
  "a date and a time": "2025-12-31_23-59-59.950.png 2026-01-01_00-00-00.000.png",
  "a compact date and time": "IMG_20251231_235959.JPG IMG_20260101_000000.JPG",
  "a count and a time of day": "9_09-59-59.png 10_10-00-00.png",
  "seconds since 1970": "1767225599.25.png 1767225599.5.png 1767225600.0.png",
  "one picture": "arena.png",
  "stills": "2_rat.png 10_mouse.jpg arena.png",
};

for (const [title, text] of Object.entries(ORDERED)) {
  Deno.test(`pictures are ordered: ${title}`, () => {
    const names = text.split(" ");
    for (const given of [names.toSorted(), names.toReversed()]) {
      deepEqual(orderPictures(given), { type: "ordered", names });
    }
  });
}

const MIXED: Record<string, [names: string, examples: string]> = {
  "a background": ["1.png 2.png background.png", "1.png background.png"],
  "two named cameras": ["0_left.png 0_right.png 1_left.png 1_right.png", "0_left.png 0_right.png"],
  "two numbered cameras": ["c1_0.png c1_1.png c2_0.png c2_1.png", "c1_0.png c2_0.png"],
  "cameras that take turns": ["0_c1.png 1_c2.png 2_c1.png 3_c2.png", "0_c1.png 2_c1.png"],
  "cameras with a clock": [
    "10-00-00_1.png 10-00-00_2.png 10-00-01_1.png 10-00-01_2.png",
    "10-00-00_1.png 10-00-01_1.png",
  ],
  "two formats": ["1.jpg 1.png 2.jpg 2.png", "1.jpg 1.png"],
  "one number twice": ["1.png 01.png 2.png", "1.png 01.png"],
  "a copy": ["1.png 2.png 2(1).png", "1.png 2(1).png"],
  "midnight without a date": [
    "23-59-59.png 00-00-59.png 00-01-00.png",
    "00-00-59.png 00-01-00.png 23-59-59.png",
  ],
};

for (const [title, [names, examples]] of Object.entries(MIXED)) {
  Deno.test(`pictures are no single video: ${title}`, () => {
    deepEqual(orderPictures(names.split(" ")), { type: "mixed", examples: examples.split(" ") });
  });
}
