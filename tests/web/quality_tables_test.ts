/** Tests the quality figures that the dashboard shows. */

import { deepEqual } from "node:assert/strict";
import type { QualityFigures, VideoQuality } from "../../lib/sleap/quality/video_quality.ts";
import { pageQualityOf } from "../../lib/web/quality_tables.ts";

const NAMES = ["Frames with all animals", "Dropped detections", "Places to check"];

function rowWith(figures: Partial<QualityFigures>): VideoQuality {
  return {
    video: "cage.mp4",
    taskId: "job-a",
    predictions: undefined,
    videoIndex: 0,
    unmeasured: undefined,
    flags: [],
    severity: 0,
    figures: {
      framesExpected: 100,
      framesRead: 100,
      animalsPerFrame: 2,
      missingPoints: 0,
      scoreMean: 0.9,
      scoreP5: 0.8,
      jumps: 0,
      tracks: 2,
      trackBreaks: 0,
      ...figures,
    },
  };
}

Deno.test("a count of zero is shown, and a figure that an older worker lacks is not", () => {
  const table: [Partial<QualityFigures>, string[]][] = [
    [{ completeFrames: 0.84, droppedDetections: 0, possibleSwaps: 16 }, ["84%", "0", "16"]],
    [{ completeFrames: 0, droppedDetections: null, possibleSwaps: 0 }, ["0%", "", "0"]],
    [{ completeFrames: 0.9899, possibleSwaps: 3, swapFrames: 0.47 }, [
      "98.9%",
      "",
      "3 (47% of the frames)",
    ]],
    [{ completeFrames: 0.99999 }, ["99.9%", "", ""]],
    [{}, ["", "", ""]],
  ];
  for (const [figures, texts] of table) {
    const shown = new Map(pageQualityOf(rowWith(figures)).figures);
    deepEqual(NAMES.map((name) => shown.get(name)), texts);
  }
});

Deno.test("possible swaps reach the page apart from the flags", () => {
  const possibleSwaps = [{ kind: "contact", range: [20, 30] }] as const;
  const page = pageQualityOf({ ...rowWith({ possibleSwaps: 1 }), possibleSwaps });
  deepEqual([page.swaps, page.possibleSwaps, page.flags], [possibleSwaps, 1, []]);
});
