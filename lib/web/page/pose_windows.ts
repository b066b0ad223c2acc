/** Loads the poses around the current frame, so that a video of any length needs little memory. */

import { useEffect, useState } from "preact/hooks";
import type { PoseWindow } from "../../sleap/labels/preview_schema.ts";
import { fetchJson, jobUrl, poll } from "./api.ts";
import type { PagePredictions } from "./job_model.ts";

/** Windows that are kept on each side of the current one. */
const KEPT = 3;

/** The window that holds a frame, or else why it has not loaded. */
export interface LoadedPoses {
  readonly poses: PoseWindow | undefined;
  readonly problem: string;
}

/** Loads one window at a time: that of `frame`, then the next. A failed request is repeated. */
export function usePoses(
  id: string,
  { frames, windowFrames }: PagePredictions,
  frame: number,
): LoadedPoses {
  const [windows, setWindows] = useState<ReadonlyMap<number, PoseWindow>>(new Map());
  const [problem, setProblem] = useState("");
  const [loading, setLoading] = useState<number>();
  const current = Math.floor(frame / windowFrames);
  const wanted = [current, current + 1]
    .find((number) => number * windowFrames < frames && !windows.has(number));
  // A request is never abandoned, so dragging the slider cannot pile up work on the server.
  useEffect(() => setLoading(loading ?? wanted), [loading, wanted]);
  useEffect(() => {
    if (loading === undefined) return undefined;
    return poll(async (signal) => {
      const poses = await fetchJson<PoseWindow>(jobUrl(id, `/poses/${loading}`), { signal });
      setWindows((all) =>
        new Map([...all].filter(([number]) => Math.abs(number - loading) <= KEPT))
          .set(loading, poses)
      );
      setProblem("");
      setLoading(undefined);
      return false;
    }, setProblem);
  }, [id, loading]);
  return { poses: windows.get(current), problem };
}
