/** Tests when a watched video counts as complete. */

import { deepEqual } from "node:assert/strict";
import { VideoArrivals } from "../../../lib/client/watch/core/video_arrivals.ts";
import { instant } from "../../../lib/base/time.ts";

/** Sees one version of `a.mp4` at each time, or none, and returns the times at which it is due. */
function dueAt(arrivals: VideoArrivals, ...seen: [seconds: number, version?: string][]): number[] {
  return seen.flatMap(([seconds, version]) => {
    arrivals.see(
      new Map(version === undefined ? [] : [["a.mp4", version]]),
      instant(seconds * 1_000),
    );
    return arrivals.due(instant(seconds * 1_000)).map(() => seconds);
  });
}

Deno.test("a video is due once it has stopped growing for the settling time", () => {
  deepEqual(dueAt(new VideoArrivals(60_000), [0, "1"], [50, "2"], [109, "2"], [110, "2"]), [110]);
});

Deno.test("the time that a share is away does not count as settling", () => {
  deepEqual(dueAt(new VideoArrivals(60_000), [0, "1"], [10], [500, "1"], [560, "1"]), [560]);
});

Deno.test("retries slow down, and a finished video is left alone until it changes", () => {
  const arrivals = new VideoArrivals(10_000);
  dueAt(arrivals, [0, "1"]);
  arrivals.postpone("a.mp4", instant(10_000));
  deepEqual(dueAt(arrivals, [11, "1"], [12, "1"]), [12]);
  arrivals.postpone("a.mp4", instant(12_000));
  deepEqual(dueAt(arrivals, [15, "1"], [16, "1"]), [16]);
  arrivals.finish("a.mp4");
  deepEqual(dueAt(arrivals, [100, "1"], [101, "2"]), []);
  // The batch of the earlier version ends only now.
  arrivals.postpone("a.mp4", instant(102_000));
  deepEqual(dueAt(arrivals, [110, "2"], [111, "2"]), [111]);
});
