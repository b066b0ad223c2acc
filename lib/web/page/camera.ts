/** Holds the player's view of the picture, and keeps a followed animal in it. */

import type { RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import {
  type Animal,
  animalAt,
  bodyLength,
  type Build,
  nearestAnimal,
  sameAnimal,
} from "./animals.ts";
import { useSize } from "./element_size.ts";
import {
  type Box,
  confined,
  followingZoom,
  keptInView,
  moved,
  type Movement,
  pictureBox,
  type Point,
  positionAt,
  type View,
  viewOfArea,
  WHOLE_PICTURE,
} from "./zoom.ts";

/** How far from an animal a click still selects it, in CSS pixels. */
const REACH_PX = 12;
/** One step of the keyboard, as a share of the screen's shorter side. */
const PAN_STEP = 0.15;
/** The room around a framed area, in body lengths. */
const AREA_MARGIN = 0.3;

/** The picture, and the animals in the current frame. */
export interface Scene {
  /** In the video's pixels. */
  readonly width: number;
  readonly height: number;
  readonly aspect: number;
  readonly animals: readonly Animal[];
  readonly build: Build;
}

/** The state and controls of the view. */
export interface Camera {
  /** The element that shows the picture. */
  readonly viewport: RefObject<HTMLDivElement | null>;
  readonly zoom: number;
  /** The picture's place in the viewport. */
  readonly box: Box;
  /** Null while an animal without a track is followed, and `undefined` while none is. */
  readonly followedTrack: number | null | undefined;
  /** The followed animal, if it is in this frame. */
  readonly followed: Animal | undefined;
  /** Zooms, but does not pan while an animal is followed. */
  move(movement: Movement): void;
  zoomBy(factor: number): void;
  /** Pans by a number of steps, and stops following. */
  step(right: number, down: number): void;
  /** Shows the whole picture, and stops following. */
  reset(): void;
  /** Follows an animal, or a track from wherever it appears. Zooms in if the whole picture is shown. */
  follow(target: Pick<Animal, "track"> & Partial<Animal>): void;
  /** Follows the animal in the middle of the view, or else the one after the followed animal. */
  followNext(): void;
  release(): void;
  /**
   * Holds the view still on an area, in the video's pixels. Without one, it returns from the last
   * area to the whole picture, unless the reader has changed the view since.
   */
  frameArea(area: Box | undefined): void;
  /** Returns the animal at a point of the viewport. */
  animalAt(point: Point): Animal | undefined;
}

interface CameraState {
  readonly view: View;
  /** The followed animal, where it was last seen. */
  readonly target?: Pick<Animal, "track" | "centre">;
  /** Replaces `view`, so that the area also fits after the screen has changed its size. */
  readonly area?: Box;
}

export function useCamera({ width, height, aspect, animals, build }: Scene): Camera {
  const viewport = useRef<HTMLDivElement>(null);
  const screen = { ...useSize(viewport), aspect };
  const [state, setState] = useState<CameraState>({ view: WHOLE_PICTURE });
  // Coordinates count from the centre of the first pixel.
  const toPosition = ([x, y]: Point): Point => [(x + 0.5) / width, (y + 0.5) / height];
  const toPixels = ([x, y]: Point): Point => [x * width - 0.5, y * height - 0.5];
  const withMargin = (area: Box): Box => {
    const margin = AREA_MARGIN * bodyLength(build);
    const [left, top] = toPosition([area.left - margin, area.top - margin]);
    const size = {
      width: (area.width + 2 * margin) / width,
      height: (area.height + 2 * margin) / height,
    };
    return { left, top, ...size };
  };
  const settled = ({ view, target, area }: CameraState): CameraState => {
    if (area !== undefined) return { view: viewOfArea(area, screen) };
    const animal = target && sameAnimal(animals, target);
    return animal === undefined
      ? { view: confined(view, screen), ...(target && { target }) }
      : { view: keptInView(view, toPosition(animal.centre), screen), target: animal };
  };
  // The view is derived while rendering, so that it never lags a frame behind the picture.
  const { view, target } = settled(state);
  useLayoutEffect(() => setState((old) => old.target ? settled(old) : old), [animals]);
  const change = (next: (old: CameraState) => CameraState) => setState((old) => next(settled(old)));
  const box = pictureBox(view, screen);
  const middle: Point = [screen.width / 2, screen.height / 2];
  const followed = target && sameAnimal(animals, target);

  const move: Camera["move"] = (movement) =>
    change((old) => ({
      ...old,
      view: moved(old.view, { ...movement, ...old.target && { from: middle, to: middle } }, screen),
    }));
  const follow: Camera["follow"] = ({ track, centre = toPixels(view.centre) }) =>
    setState({
      view: {
        zoom: view.zoom > 1 ? view.zoom : followingZoom(bodyLength(build) / width, screen),
        centre: toPosition(centre),
      },
      target: { track, centre },
    });
  return {
    viewport,
    zoom: view.zoom,
    box,
    followedTrack: target?.track,
    followed,
    move,
    follow,
    zoomBy: (factor) => move({ from: middle, to: middle, factor }),
    step(right, down) {
      const length = PAN_STEP * Math.min(screen.width, screen.height);
      const from: Point = [middle[0] + right * length, middle[1] + down * length];
      change((old) => ({ view: moved(old.view, { from, to: middle, factor: 1 }, screen) }));
    },
    reset: () => setState({ view: WHOLE_PICTURE }),
    followNext() {
      const ordered = animals.toSorted((one, other) => (one.track ?? -1) - (other.track ?? -1));
      const next = followed === undefined
        ? nearestAnimal(animals, toPixels(view.centre))
        : ordered[(ordered.indexOf(followed) + 1) % ordered.length];
      if (next !== undefined) follow(next);
    },
    release: () => change(({ view }) => ({ view })),
    frameArea(area) {
      if (area !== undefined) setState({ view, area: withMargin(area) });
      else setState((old) => old.area ? { view: WHOLE_PICTURE } : old);
    },
    animalAt: (point) =>
      animalAt(animals, toPixels(positionAt(view, point, screen)), REACH_PX * width / box.width),
  };
}
