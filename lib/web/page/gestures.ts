/** Turns the mouse, the wheel and fingers into movements of the picture or the timeline. */

import type { RefObject } from "preact";
import { useRef } from "preact/hooks";
import { clamp, distance, type Movement, type Point, pointerMovement } from "./zoom.ts";

/** A pointer that strays no further is a click, in CSS pixels. */
const CLICK_PX_MAX = 6;
/** The wheel's travel that doubles the zoom. A touchpad reports a pinch as a short turn with Ctrl. */
const DOUBLING_PX = { wheel: 240, pinch: 70 } as const;
/** Limits one event, because wheels report anything from 3 lines to hundreds of pixels for a notch. */
const NOTCH_DOUBLINGS = 0.5;

/** Something that can be zoomed and dragged. */
export interface GestureSurface {
  /** Points count from this element's corner. */
  readonly origin: RefObject<HTMLElement | null>;
  readonly isZoomed: boolean;
  /** @param dragged The element on which a single pointer was pressed. Null for the wheel or a pinch. */
  move(movement: Movement, dragged: EventTarget | null): void;
  onDragStart?(): void;
  /** Called for a click or tap that has not moved anything. */
  onClick(point: Point, clicked: EventTarget | null): void;
}

/** The event handlers of a surface. Several elements may share them. */
export interface Gestures {
  onPointerDown(event: PointerEvent): void;
  onPointerMove(event: PointerEvent): void;
  onPointerUp(event: PointerEvent): void;
  onPointerCancel(event: PointerEvent): void;
  onWheel(event: WheelEvent): void;
}

export function useGestures(surface: GestureSurface): Gestures {
  const pointers = useRef(new Map<number, Point>()).current;
  const gesture = useRef<"click" | "drag" | "pinch">("click");
  const pointOf = ({ clientX, clientY }: MouseEvent): Point => {
    const { left = 0, top = 0 } = surface.origin.current?.getBoundingClientRect() ?? {};
    return [clientX - left, clientY - top];
  };
  return {
    onPointerDown(event) {
      if (event.button !== 0 || !(event.currentTarget instanceof Element)) return;
      event.currentTarget.setPointerCapture(event.pointerId);
      pointers.set(event.pointerId, pointOf(event));
      gesture.current = pointers.size === 1 ? "click" : "pinch";
    },
    onPointerMove(event) {
      const last = pointers.get(event.pointerId);
      const point = pointOf(event);
      if (last === undefined) return;
      if (gesture.current === "click") {
        if (distance(last, point) <= CLICK_PX_MAX) return;
        gesture.current = "drag";
        surface.onDragStart?.();
      }
      const before = [...pointers.values()];
      pointers.set(event.pointerId, point);
      const dragged = gesture.current === "drag" ? event.currentTarget : null;
      surface.move(pointerMovement(before, [...pointers.values()]), dragged);
    },
    onPointerUp(event) {
      if (pointers.delete(event.pointerId) && gesture.current === "click") {
        surface.onClick(pointOf(event), event.currentTarget);
      }
    },
    onPointerCancel: (event) => void pointers.delete(event.pointerId),
    onWheel(event) {
      const { deltaX, deltaY, deltaMode, ctrlKey, cancelable } = event;
      // The page scrolls on if it is already moving, or if the surface cannot shrink.
      if (!cancelable || (!surface.isZoomed && deltaY >= 0 && !ctrlKey)) return;
      event.preventDefault();
      const doublings = deltaMode === event.DOM_DELTA_PIXEL
        ? -deltaY / DOUBLING_PX[ctrlKey ? "pinch" : "wheel"]
        : -deltaY;
      const factor = 2 ** clamp(doublings, -NOTCH_DOUBLINGS, NOTCH_DOUBLINGS);
      const [x, y] = pointOf(event);
      surface.move({ from: [x, y], to: [x - deltaX, y], factor }, null);
    },
  };
}
