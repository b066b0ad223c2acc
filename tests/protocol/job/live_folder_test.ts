/** Tests which bytes are accepted as a preview image. */

import { equal } from "node:assert/strict";
import { isPreview, PREVIEW_BYTES_MAX } from "../../../lib/protocol/job/live_folder.ts";
import { encodePicture } from "../../../lib/sleap/labels/sample/picture.ts";

const pngOf = (width: number) => encodePicture({ width, height: 1, grey: new Float32Array(width) });

Deno.test("a preview is a whole PNG within the limits", () => {
  const png = pngOf(8);
  const padded = new Uint8Array(PREVIEW_BYTES_MAX + 1);
  padded.set(png);
  padded.set(png.subarray(-12), padded.length - 12);
  const cases = [
    ["small", png, true],
    ["widest", pngOf(4_096), true],
    ["too wide", pngOf(4_097), false],
    ["too large", padded, false],
    ["cut off", png.subarray(0, -1), false],
    ["empty", new Uint8Array(), false],
    ["SVG", new TextEncoder().encode("<svg onload='alert(1)'></svg>"), false],
  ] as const;
  for (const [name, bytes, expected] of cases) equal(isPreview(bytes), expected, name);
});
