/** Lets an element fill the screen, or the window in browsers that forbid that, as on an iPhone. */

import type { RefObject } from "preact";
import { useEffect, useState } from "preact/hooks";

/** Returns whether the element should fill its window, and the function that changes this. */
export function useFullScreen(
  element: RefObject<HTMLElement | null>,
): readonly [isFull: boolean, setFull: (isFull: boolean) => void] {
  const [isFull, setFull] = useState(false);
  useEffect(() => {
    const update = () => setFull(document.fullscreenElement === element.current);
    document.addEventListener("fullscreenchange", update);
    return () => document.removeEventListener("fullscreenchange", update);
  }, []);
  return [isFull, (isWanted) => {
    if (document.fullscreenElement) {
      if (!isWanted) document.exitFullscreen();
    } else if (isWanted && document.fullscreenEnabled) {
      element.current?.requestFullscreen().catch(() => setFull(true));
    } else setFull(isWanted);
  }];
}
