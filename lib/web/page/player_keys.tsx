/** Defines the player's keys, and the help that lists them. */

import type { VNode } from "preact";
import type { Camera } from "./camera.ts";
import { Facts } from "./panel.tsx";
import type { PlacesAround } from "./places.ts";
import type { Playback } from "./playback.ts";

/** The factor of one step of zooming. */
export const ZOOM_STEP = Math.SQRT2;

/** The parts of the player that keys act on. */
export interface KeyTargets {
  readonly playback: Playback;
  readonly camera: Camera;
  readonly places: PlacesAround;
  readonly isFull: boolean;
  setFull(isFull: boolean): void;
  toggleSkeletons(): void;
}

const HELP = [
  ["Play or pause", "Space, or click the picture"],
  ["Previous or next frame", "← →"],
  ["Previous or next place to check", "P, N"],
  ["Zoom", "+ and −, the wheel, or pinch"],
  ["Pan", "Shift and an arrow, or drag"],
  ["Whole picture", "0"],
  ["Follow an animal", "A, or click it or its track's name"],
  ["Stop following", "Esc, or pan"],
  ["Hide the skeletons", "S"],
  ["Full screen", "F"],
  ["Pale part of a bar", "The track lacks some of these frames"],
] as const;

/** Performs a key's action, unless the focused control or the browser has a use for that key. */
export function handleKey(event: KeyboardEvent, targets: KeyTargets): void {
  const { key, shiftKey, ctrlKey, metaKey, altKey, target } = event;
  const name = key.startsWith("Arrow") && shiftKey ? `shift+${key}` : key;
  if (ctrlKey || metaKey || altKey || !(target instanceof Element)) return;
  if (target.matches("select, input:not([type=range])")) return;
  if (target.matches("input") && name.startsWith("Arrow")) return;
  if (target.matches("button, summary") && name === " ") return;
  const action = actionsOf(targets).get(name.toLowerCase());
  if (action === undefined) return;
  event.preventDefault();
  action();
}

function actionsOf(
  { playback, camera, places: { previous, next }, isFull, setFull, toggleSkeletons }: KeyTargets,
): ReadonlyMap<string, () => void> {
  const { position, seek, toggle } = playback;
  return new Map<string, () => void>([
    [" ", toggle],
    ["arrowleft", () => seek(position - 1)],
    ["arrowright", () => seek(position + 1)],
    ["p", () => previous && seek(previous.range[0])],
    ["n", () => next && seek(next.range[0])],
    ["+", () => camera.zoomBy(ZOOM_STEP)],
    ["=", () => camera.zoomBy(ZOOM_STEP)],
    ["-", () => camera.zoomBy(1 / ZOOM_STEP)],
    ["shift+arrowleft", () => camera.step(-1, 0)],
    ["shift+arrowright", () => camera.step(1, 0)],
    ["shift+arrowup", () => camera.step(0, -1)],
    ["shift+arrowdown", () => camera.step(0, 1)],
    ["0", camera.reset],
    ["a", camera.followNext],
    ["escape", () => isFull ? setFull(false) : camera.release()],
    ["s", toggleSkeletons],
    ["f", () => setFull(!isFull)],
  ]);
}

export function KeyHelp(): VNode {
  return (
    <details class="help">
      <summary class="muted">Keys and gestures</summary>
      <Facts facts={HELP} />
    </details>
  );
}
