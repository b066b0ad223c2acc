/** Tests the arithmetic of zooming, panning and following. */

import { deepEqual, equal } from "node:assert/strict";
import {
  confined,
  followingZoom,
  keptInView,
  moved,
  type Movement,
  pictureBox,
  type Point,
  pointerMovement,
  positionAt,
  type ScreenArea,
  type View,
  WHOLE_PICTURE,
  ZOOM_MAX,
} from "../../../lib/web/page/zoom.ts";

/** A square picture on a wide screen, and a wide one on a square screen. */
const DESK: ScreenArea = { width: 1_000, height: 500, aspect: 1 };
const PHONE: ScreenArea = { width: 400, height: 400, aspect: 2 };

const view = (zoom: number, x: number, y: number): View => ({ zoom, centre: [x, y] });
const rounded = ({ zoom, centre }: View) => [zoom, ...centre].map((one) => Number(one.toFixed(6)));

Deno.test("the picture fits its screen, and grows around the centre of the view", () => {
  const table: [View, ScreenArea, left: number, top: number, width: number, height: number][] = [
    [WHOLE_PICTURE, DESK, 250, 0, 500, 500],
    [WHOLE_PICTURE, PHONE, 0, 100, 400, 200],
    [view(4, 0.25, 0.5), DESK, 0, -750, 2_000, 2_000],
    [view(4, 0.5, 0.75), PHONE, -600, -400, 1_600, 800],
  ];
  for (const [shown, screen, left, top, width, height] of table) {
    deepEqual(pictureBox(shown, screen), { left, top, width, height });
    deepEqual(positionAt(shown, [left + width / 4, top + height], screen), [0.25, 1]);
  }
});

Deno.test("a view stays within the picture, and is centred along a side that fits", () => {
  const table: [wanted: View, ScreenArea, View][] = [
    [view(0.5, 0.1, 0.9), DESK, WHOLE_PICTURE],
    [view(2, 0, 0), DESK, view(2, 0.5, 0.25)],
    [view(4, 0, 1), DESK, view(4, 0.25, 0.875)],
    [view(2, 1, 1), PHONE, view(2, 0.75, 0.5)],
    [view(1_000, 0.3, 0.6), DESK, view(ZOOM_MAX, 0.3, 0.6)],
  ];
  for (const [wanted, screen, shown] of table) deepEqual(confined(wanted, screen), shown);
});

Deno.test("the picture stays under the pointer as it is zoomed or dragged", () => {
  const table: [View, Movement, View][] = [
    [WHOLE_PICTURE, { from: [500, 250], to: [500, 250], factor: 4 }, view(4, 0.5, 0.5)],
    [WHOLE_PICTURE, { from: [600, 150], to: [600, 150], factor: 4 }, view(4, 0.65, 0.35)],
    [view(4, 0.65, 0.35), { from: [600, 150], to: [600, 150], factor: 0.25 }, WHOLE_PICTURE],
    [view(4, 0.5, 0.5), { from: [0, 0], to: [200, -100], factor: 1 }, view(4, 0.4, 0.55)],
    [view(4, 0.5, 0.5), { from: [0, 0], to: [9_000, 0], factor: 1 }, view(4, 0.25, 0.5)],
    [WHOLE_PICTURE, { from: [0, 0], to: [200, 100], factor: 1 }, WHOLE_PICTURE],
    [view(ZOOM_MAX, 0.5, 0.5), { from: [9, 9], to: [9, 9], factor: 2 }, view(ZOOM_MAX, 0.5, 0.5)],
  ];
  for (const [before, movement, after] of table) {
    deepEqual(rounded(moved(before, movement, DESK)), rounded(after), JSON.stringify(movement));
  }
});

Deno.test("one finger drags, and two also zoom by their spread", () => {
  const table: [before: Point[], after: Point[], Movement][] = [
    [[[1, 2]], [[5, 9]], { from: [1, 2], to: [5, 9], factor: 1 }],
    [[[0, 0], [30, 40]], [[0, 0], [60, 80]], { from: [15, 20], to: [30, 40], factor: 2 }],
    [[[4, 4], [4, 4]], [[4, 4], [8, 4]], { from: [4, 4], to: [6, 4], factor: 1 }],
  ];
  for (const [before, after, movement] of table) {
    deepEqual(pointerMovement(before, after), movement);
  }
});

Deno.test("a followed animal moves the view only once it leaves the middle", () => {
  const table: [animal: Point, View][] = [
    [[0.51, 0.49], view(4, 0.5, 0.5)],
    [[0.6, 0.5], view(4, 0.58, 0.5)],
    [[0.5, 0.2], view(4, 0.5, 0.22)],
    [[1, 0], view(4, 0.75, 0.125)],
  ];
  for (const [animal, after] of table) {
    deepEqual(rounded(keptInView(view(4, 0.5, 0.5), animal, DESK)), rounded(after));
  }
});

Deno.test("following magnifies a small animal, and leaves a large one as it is", () => {
  equal(followingZoom(0.05, DESK), 8);
  equal(followingZoom(0.05, PHONE), 8);
  equal(followingZoom(0.6, DESK), 1);
  equal(followingZoom(0, DESK), ZOOM_MAX);
});
