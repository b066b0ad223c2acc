/** Loads only the poses that the player needs, so that a video of any length takes little memory. */

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { PoseWindow } from "../../sleap/labels/preview_schema.ts";
import { fetchJson, jobUrl, poll } from "./api.ts";
import type { PagePredictions, PageRange } from "./job_model.ts";

/** The latest windows are kept although they are no longer needed, for a step back. */
const KEPT = 6;

/** The poses that have loaded. It is a new object whenever they change. */
export interface LoadedPoses {
  /** Why the last request failed. */
  readonly problem: string;
  windowAt(frame: number): PoseWindow | undefined;
  /** Returns the saved frames of a range in order, once all of them have loaded. */
  within(range: PageRange): PoseWindow["frames"] | undefined;
}

/** Loads one window at a time, in the order of `ranges`. A failed request is repeated. */
export function usePoses(
  id: string,
  { frames, windowFrames }: PagePredictions,
  ranges: readonly (PageRange | undefined)[],
): LoadedPoses {
  const [windows, setWindows] = useState<ReadonlyMap<number, PoseWindow>>(new Map());
  const [problem, setProblem] = useState("");
  const [loading, setLoading] = useState<number>();
  const numberOf = (frame: number) => Math.floor(frame / windowFrames);
  const numbersOf = ([first, last]: PageRange) => {
    const from = numberOf(Math.max(first, 0));
    const to = numberOf(Math.min(last, frames - 1));
    return Array.from({ length: to - from + 1 }, (_, index) => from + index);
  };
  const needed = useRef<readonly number[]>([]);
  needed.current = ranges.flatMap((range) => range ? numbersOf(range) : []);
  const wanted = needed.current.find((number) => !windows.has(number));
  // A request is never abandoned, so dragging the slider cannot pile up work on the server.
  useEffect(() => setLoading(loading ?? wanted), [loading, wanted]);
  useEffect(() => {
    if (loading === undefined) return undefined;
    return poll(async (signal) => {
      const poses = await fetchJson<PoseWindow>(jobUrl(id, `/poses/${loading}`), { signal });
      setWindows((all) => {
        const kept = [...all]
          .filter(([number], index) => index >= all.size - KEPT || needed.current.includes(number));
        return new Map(kept).set(loading, poses);
      });
      setProblem("");
      setLoading(undefined);
      return false;
    }, setProblem);
  }, [id, loading]);
  return useMemo(() => ({
    problem,
    windowAt: (frame) => windows.get(numberOf(frame)),
    within(range) {
      const found = numbersOf(range).map((number) => windows.get(number));
      if (!found.every((poses) => poses !== undefined)) return undefined;
      return found.flatMap((poses) => poses.frames)
        .filter(({ frame }) => range[0] <= frame && frame <= range[1])
        .sort((one, other) => one.frame - other.frame);
    },
  }), [windows, problem, frames, windowFrames]);
}
