/** Tests the order of a folder's pictures, and which folders are no single video. */

import { deepEqual, equal } from "node:assert/strict";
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
  "decimals": "t_0.25.png t_0.5.png t_0.75.png",
  "a counter after a dot": "day1.8.png day1.9.png day1.10.png day1.11.png",
  "a hyphen": "frame-1.png frame-2.png frame-10.png",
  "dates": "2025-12-31.png 2026-01-01.png 2026-02-01.png",
  "twelve hours": "2026-01-01_12.59.59_PM.png 2026-01-01_1.00.00_PM.png",
  "a start and a counter": "2027-01-10_12-00-01_000123.png 2027-01-10_12-00-01_000124.png",
  "a camera and a counter": "cam1_0.png cam1_1.png",
  "a trial and a counter": "3_1.png 3_2.png",
  "a counter and a camera": "0_cam1.png 1_cam1.png",
  "a frame and another number": "frame1_0.png frame2_0.png",
  "a padded counter and another number": "DSC0001_1.jpg DSC0002_1.jpg",
  "a counter and a size": "1_640x480.png 2_640x480.png",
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
  "one picture of each camera": ["left_1.png right_1.png", "left_1.png right_1.png"],
  "two formats": ["1.jpg 1.png 2.jpg 2.png", "1.jpg 1.png"],
  "a copy": ["1.png 2.png 2(1).png", "1.png 2(1).png"],
};

for (const [title, [names, examples]] of Object.entries(MIXED)) {
  Deno.test(`pictures are no single video: ${title}`, () => {
    deepEqual(orderPictures(names.split(" ")), { type: "mixed", examples: examples.split(" ") });
  });
}

const UNCOUNTED: Record<string, string> = {
  "a camera before the frame": "cam1_0 cam2_0",
  "a camera after the frame": "0_cam_1 0_cam_2",
  "a named frame": "frame7_1 frame7_2",
  "two plain numbers": "1_0 2_0 3_0",
  "two padded numbers": "well0001_0000 well0002_0000",
  "one moment": "cam1_2027-01-10_12-00-01 cam2_2027-01-10_12-00-01",
};

for (const [title, text] of Object.entries(UNCOUNTED)) {
  Deno.test(`pictures may be one of each series: ${title}`, () => {
    const names = text.split(" ").map((name) => `${name}.png`);
    deepEqual(orderPictures(names), { type: "uncounted", examples: names });
  });
}

const UNCLEAR: Record<string, string> = {
  "two numbered cameras": "c1_0 c1_1 c2_0 c2_1",
  "a camera with one picture": "cam1_0 cam2_0 cam2_1",
  "cameras with one counter": "cam1_0 cam1_1 cam2_2",
  "cameras that take turns": "0_c1 1_c2 2_c1 3_c2",
  "cameras before a dot": "cam1.0 cam1.1 cam2.0 cam2.1",
  "cameras with a clock": "10-00-00_1 10-00-00_2 10-00-01_1 10-00-01_2",
  "cameras one after the other": "cam1_10-00-00 cam2_10-00-01 cam2_10-00-02",
  "two recordings": "20260101_100000_001 20260101_100000_002 20260101_110000_001",
  "one number twice": "1 01 2",
  "midnight without a date": "23-59-59 00-00-59 00-01-00",
  "a decimal or a counter": "a_1.5 a_1.25",
  "a sign or a hyphen": "t_-2 t_-1",
  "a date or a time": "15.01.26 01.02.26",
  "a counter that restarts": "IMG_9998 IMG_9999 IMG_0001",
};

for (const [title, names] of Object.entries(UNCLEAR)) {
  Deno.test(`pictures have no certain order: ${title}`, () => {
    equal(orderPictures(names.split(" ").map((name) => `${name}.png`)).type, "unclear");
  });
}

/** A picture of a recording, whose `clock` has the digits of its year, month and so on. */
interface Shot {
  readonly count: number;
  readonly elapsedMs: number;
  readonly unixMs: number;
  readonly clock: Readonly<Record<"Y" | "M" | "D" | "h" | "m" | "s" | "ms", string>>;
}
type Scheme = (shot: Shot) => string;

const pad = (number: number, width: number) => String(number).padStart(width, "0");
const twelve = (hour: string) => pad(Number(hour) % 12 || 12, 2);

/** These must be accepted, unless two pictures get the same name. */
const CLEAR_SCHEMES: readonly Scheme[] = [
  ({ count }) => `frame${count}`,
  ({ count }) => `cam2-day3-${pad(count, 6)}`,
  ({ count }) => `Basler_acA1300__21234567__20260101_101500123_${pad(count, 4)}`,
  ({ count }) => `fc2_save_2026-01-01-101500-${pad(count, 4)}`,
  ({ count }) => `img_channel000_position000_time${pad(count, 9)}_z000`,
  ({ count, unixMs }) => `${count}_${unixMs}`,
  ({ count, elapsedMs }) => `${count}_${elapsedMs}ms`,
  ({ unixMs }) => `${unixMs}000000`,
  ({ unixMs }) => (unixMs / 1000).toFixed(6),
  ({ elapsedMs }) => `t_${elapsedMs / 1000}`,
  ({ elapsedMs }) => `${(elapsedMs / 1000).toFixed(3)}s`,
  ({ clock: { Y, M, D, h, m, s, ms } }) => `${Y}-${M}-${D}T${h}_${m}_${s}.${ms}Z`,
  ({ clock: { Y, M, D, h, m, s, ms } }) => `PXL_${Y}${M}${D}_${h}${m}${s}${ms}`,
  ({ clock: { Y, M, D, h, m, s, ms } }) => `vlcsnap-${Y}-${M}-${D}-${h}h${m}m${s}s${ms}`,
  ({ clock: { Y, M, D, h, m, s }, count }) => `${Y}${M}${D}${h}${m}${s}-${count}`,
  ({ clock: { Y, M, D, h, m, s }, count }) => `${pad(count, 5)}_${Y}-${M}-${D}_${h}-${m}-${s}`,
];

/** These may be refused. */
const DOUBTFUL_SCHEMES: readonly Scheme[] = [
  ({ count }) => `IMG_${pad(count % 9999 + 1, 4)}`,
  ({ count }) => `id${(count + 55_540) % 65_536}`,
  ({ count }) => `t_${count - 10_000}`,
  ({ count }) => `trial1.${count}`,
  ({ count }) => `${Math.floor(count / 10)}_${count % 10}`,
  ({ count, elapsedMs }) => `${count}_${elapsedMs}`,
  ({ elapsedMs }) => `t_${(elapsedMs - 500) / 1000}`,
  ({ elapsedMs }) => `frame_${elapsedMs / 1000}`.replace(".", ","),
  ({ unixMs }) => `${unixMs / 1000}`,
  ({ unixMs }) => `${Math.floor(unixMs / 1000)}.${unixMs % 1000 * 1e6}`,
  ({ unixMs }) => `${Math.floor(unixMs / 1000)}_${unixMs % 1000}`,
  ({ clock: { Y, M, D, h, m, s } }) => `${D}-${M}-${Y}_${h}-${m}-${s}`,
  ({ clock: { Y, M, D, h, m, s } }) => `${M}${D}${Y}_${h}${m}${s}`,
  ({ clock: { Y, M, D, h, m, s } }) => `${Y}-${M}-${D}_${twelve(h)}-${m}-${s}`,
  ({ clock: { Y, M, D, h, m, s } }) =>
    `${Y}-${M}-${D} ${twelve(h)}.${m}.${s} ${h < "12" ? "AM" : "PM"}`,
  ({ clock: { Y, M, D, h, m, s } }) => [Y, M, D, h, m, s].map(Number).join("-"),
  ({ clock: { Y, M, D } }) => `${D}.${M}.${Y.slice(2)}`,
  ({ clock: { Y, M, D } }) => `${M}${D}${Y.slice(2)}`,
  ({ clock: { Y, M, D } }) => `${D}${M}${Y}`,
  ({ clock: { h, m, s, ms } }) => `${h}-${m}-${s}.${ms}`,
  ({ clock: { h, m, s } }) => `${h}${m}${s}`,
  ({ clock: { m, s, ms } }) => `${m}-${s}-${ms}`,
];

/** Returns recordings that cross a second, noon, one o'clock, midnight, a month or a year. */
function* recordings(): Generator<Shot[]> {
  const starts = [
    "03-09T10:14:58",
    "03-09T11:59:58",
    "03-09T12:59:58",
    "01-31T23:59:58",
    "12-31T23:59:58",
  ];
  for (const start of starts) {
    for (const stepMs of [33, 250, 1_000, 61_000, 86_400_000]) {
      for (const [first = 0, length = 0] of [[0, 3], [8, 12], [9_990, 70]]) {
        yield Array.from({ length }, (_, at) => {
          const elapsedMs = 125 + at * stepMs;
          const unixMs = Date.parse(`2026-${start}Z`) + elapsedMs;
          const [Y = "", M = "", D = "", h = "", m = "", s = "", ms = ""] = new Date(unixMs)
            .toISOString().split(/\D/);
          return { count: first + at, elapsedMs, unixMs, clock: { Y, M, D, h, m, s, ms } };
        });
      }
    }
  }
}

Deno.test("a recording's pictures get their true order, or are refused", () => {
  const faults = new Map<Scheme, string>();
  for (const scheme of [...CLEAR_SCHEMES, ...DOUBTFUL_SCHEMES]) {
    for (const shots of recordings()) {
      const names = shots.map((shot) => `${scheme(shot)}.png`);
      if (new Set(names).size < names.length) continue;
      const order = orderPictures(names.toSorted());
      const isRight = order.type === "ordered"
        ? order.names.join() === names.join()
        : DOUBTFUL_SCHEMES.includes(scheme);
      if (!isRight) faults.set(scheme, `${order.type}: ${names.slice(0, 4)} … ${names.at(-1)}`);
    }
  }
  deepEqual([...faults.values()], []);
});
