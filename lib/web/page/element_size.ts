/** Measures an element whenever its size changes. */

import type { RefObject } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { Box } from "./zoom.ts";

/** A hidden element has the size of one pixel, so that nothing is divided by zero. */
export function useSize(element: RefObject<HTMLElement | null>): Pick<Box, "width" | "height"> {
  const [size, setSize] = useState({ width: 1, height: 1 });
  useLayoutEffect(() => {
    const measured = element.current;
    if (measured === null) return undefined;
    const measure = () =>
      setSize({ width: measured.clientWidth || 1, height: measured.clientHeight || 1 });
    const observer = new ResizeObserver(measure);
    observer.observe(measured);
    measure();
    return () => observer.disconnect();
  }, []);
  return size;
}
