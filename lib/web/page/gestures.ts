/** Turns the mouse, the wheel and fingers on the picture into movements of the camera. */

import { useRef } from "preact/hooks";
import type { Camera } from "./camera.ts";
import { clamp, distance, type Point, pointerMovement } from "./zoom.ts";

/** A pointer that strays no further is a click, in CSS pixels. */
const CLICK_PX_MAX = 6;
/** The wheel's travel that doubles the zoom. A touchpad reports a pinch as a short turn with Ctrl. */
const DOUBLING_PX = { wheel: 240, pinch: 70 } as const;
/** Limits one event, because wheels report anything from 3 lines to hundreds of pixels for a notch. */
const NOTCH_DOUBLINGS = 0.5;

/** The event handlers of the viewport. */
export interface Gestures {
  onPointerDown(event: PointerEvent): void;
  onPointerMove(event: PointerEvent): void;
  onPointerUp(event: PointerEvent): void;
  onPointerCancel(event: PointerEvent): void;
  onWheel(event: WheelEvent): void;
}

/** @param onClick Called for a click or tap that has not moved the picture. */
export function useGestures(camera: Camera, onClick: (point: Point) => void): Gestures {
  const pointers = useRef(new Map<number, Point>()).current;
  const isClick = useRef(false);
  const pointOf = ({ clientX, clientY }: MouseEvent): Point => {
    const { left = 0, top = 0 } = camera.viewport.current?.getBoundingClientRect() ?? {};
    return [clientX - left, clientY - top];
  };
  return {
    onPointerDown(event) {
      if (event.button !== 0) return;
      camera.viewport.current?.setPointerCapture(event.pointerId);
      pointers.set(event.pointerId, pointOf(event));
      isClick.current = pointers.size === 1;
    },
    onPointerMove(event) {
      const [last, point] = [pointers.get(event.pointerId), pointOf(event)];
      if (last === undefined) return;
      if (isClick.current) {
        if (distance(last, point) <= CLICK_PX_MAX) return;
        isClick.current = false;
        camera.release();
      }
      const before = [...pointers.values()];
      pointers.set(event.pointerId, point);
      camera.move(pointerMovement(before, [...pointers.values()]));
    },
    onPointerUp(event) {
      if (pointers.delete(event.pointerId) && isClick.current) onClick(pointOf(event));
    },
    onPointerCancel: (event) => void pointers.delete(event.pointerId),
    onWheel(event) {
      const { deltaY, deltaMode, ctrlKey, cancelable } = event;
      // The page scrolls on if it is already moving, or if the picture cannot shrink.
      if (!cancelable || (camera.zoom === 1 && deltaY >= 0 && !ctrlKey)) return;
      event.preventDefault();
      const doublings = deltaMode === event.DOM_DELTA_PIXEL
        ? -deltaY / DOUBLING_PX[ctrlKey ? "pinch" : "wheel"]
        : -deltaY;
      const factor = 2 ** clamp(doublings, -NOTCH_DOUBLINGS, NOTCH_DOUBLINGS);
      camera.move({ from: pointOf(event), to: pointOf(event), factor });
    },
  };
}
