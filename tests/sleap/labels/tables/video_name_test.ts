/** Tests how tables spell the path of a video. */

import { equal } from "node:assert/strict";
import { sleapIoVideoName } from "../../../../lib/sleap/labels/tables/core/video_name.ts";

Deno.test("a table names its video as sleap-io does", () => {
  const names = {
    "/data/day 1/a.mp4": "/data/day 1/a.mp4",
    "D:\\data\\day 1/a.mp4": "D:/data/day 1/a.mp4",
    "\\\\server\\share\\a.mp4": "//server/share/a.mp4",
    "///data//a.mp4": "/data/a.mp4",
    "./day/./../a.mp4": "day/../a.mp4",
    "https://lab.example/day//a.mp4": "https://lab.example/day//a.mp4",
  };
  for (const [stored, name] of Object.entries(names)) equal(sleapIoVideoName(stored), name);
});
