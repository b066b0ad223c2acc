/** Computes which part of a picture is on screen, as the reader zooms, pans and follows. Pure. */

/** The highest magnification of the whole picture. */
export const ZOOM_MAX = 32;
/** The share of the screen that a followed animal fills, so that its neighbours are visible too. */
const FOLLOWED_SHARE = 0.4;
/** A followed point may stray this share of the screen from its middle. Lower: the picture shakes. */
const SLACK = 0.08;

export type Point = readonly [x: number, y: number];

/** A rectangle. */
export interface Box {
  readonly left: number;
  readonly top: number;
  readonly width: number;
  readonly height: number;
}

/** The area that shows the picture, in CSS pixels. */
export interface ScreenArea {
  readonly width: number;
  readonly height: number;
  /** The picture's width over its height. */
  readonly aspect: number;
}

/** A part of the picture. Positions in the picture are shares of its sides, from 0 to 1. */
export interface View {
  /** At 1, the whole picture fits the screen. */
  readonly zoom: number;
  /** The position that is in the middle of the screen. */
  readonly centre: Point;
}

export const WHOLE_PICTURE: View = { zoom: 1, centre: [0.5, 0.5] };

/** Returns the picture's place on the screen. */
export function pictureBox({ zoom, centre: [x, y] }: View, screen: ScreenArea): Box {
  const width = zoom * Math.min(screen.width, screen.height * screen.aspect);
  const height = width / screen.aspect;
  return { left: screen.width / 2 - x * width, top: screen.height / 2 - y * height, width, height };
}

/** Returns the position in the picture that is at a point of the screen. */
export function positionAt(view: View, [x, y]: Point, screen: ScreenArea): Point {
  const { left, top, width, height } = pictureBox(view, screen);
  return [(x - left) / width, (y - top) / height];
}

/** Returns the nearest view that leaves no more of the screen empty than it must. */
export function confined({ zoom: wanted, centre }: View, screen: ScreenArea): View {
  const zoom = clamp(wanted, 1, ZOOM_MAX);
  const { width, height } = pictureBox({ zoom, centre }, screen);
  const within = (position: number, visible: number) =>
    visible < 1 ? clamp(position, visible / 2, 1 - visible / 2) : 0.5;
  return {
    zoom,
    centre: [within(centre[0], screen.width / width), within(centre[1], screen.height / height)],
  };
}

/** A change of the view: the picture at `from` on the screen moves to `to`, and grows by `factor`. */
export interface Movement {
  readonly from: Point;
  readonly to: Point;
  readonly factor: number;
}

/** Returns the view after a drag, a pinch or a turn of the wheel. */
export function moved(view: View, { from, to, factor }: Movement, screen: ScreenArea): View {
  const [x, y] = positionAt(view, from, screen);
  const zoom = clamp(view.zoom * factor, 1, ZOOM_MAX);
  const { width, height } = pictureBox({ ...view, zoom }, screen);
  const centre: Point = [
    x + (screen.width / 2 - to[0]) / width,
    y + (screen.height / 2 - to[1]) / height,
  ];
  return confined({ zoom, centre }, screen);
}

/** Returns the movement of the pointers that touch the screen. One drags, and two also zoom. */
export function pointerMovement(before: readonly Point[], after: readonly Point[]): Movement {
  const spread = ([one, other]: readonly Point[]) => one && other ? distance(one, other) : 0;
  const factor = spread(before) > 0 && spread(after) > 0 ? spread(after) / spread(before) : 1;
  return { from: meanPoint(before), to: meanPoint(after), factor };
}

/** Returns the view that has moved just enough to keep a position near the middle of the screen. */
export function keptInView(view: View, [x, y]: Point, screen: ScreenArea): View {
  const { width, height } = pictureBox(view, screen);
  const slack = SLACK * Math.min(screen.width, screen.height);
  const centre: Point = [
    clamp(view.centre[0], x - slack / width, x + slack / width),
    clamp(view.centre[1], y - slack / height, y + slack / height),
  ];
  return confined({ ...view, centre }, screen);
}

/** Returns the zoom for following an animal, whose length is a share of the picture's width. */
export function followingZoom(length: number, screen: ScreenArea): number {
  const onScreen = length * pictureBox(WHOLE_PICTURE, screen).width;
  return clamp(FOLLOWED_SHARE * Math.min(screen.width, screen.height) / onScreen, 1, ZOOM_MAX);
}

/** Returns the closest view that shows all of an area, which is given in shares of the picture. */
export function viewOfArea({ left, top, width, height }: Box, screen: ScreenArea): View {
  const whole = pictureBox(WHOLE_PICTURE, screen);
  const zoom = Math.min(
    screen.width / (width * whole.width),
    screen.height / (height * whole.height),
  );
  return confined({ zoom, centre: [left + width / 2, top + height / 2] }, screen);
}

export function boundingBox(points: readonly Point[]): Box {
  const xs = points.map(([x]) => x);
  const ys = points.map(([, y]) => y);
  const left = Math.min(...xs);
  const top = Math.min(...ys);
  return { left, top, width: Math.max(...xs) - left, height: Math.max(...ys) - top };
}

export function distance(one: Point, other: Point): number {
  return Math.hypot(one[0] - other[0], one[1] - other[1]);
}

export function meanPoint(points: readonly Point[]): Point {
  const mean = (axis: 0 | 1) => points.reduce((sum, point) => sum + point[axis], 0) / points.length;
  return [mean(0), mean(1)];
}

export function clamp(value: number, least: number, most: number): number {
  return Math.max(least, Math.min(value, most));
}
