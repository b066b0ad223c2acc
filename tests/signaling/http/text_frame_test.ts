/** Tests the encoding of WebSocket text frames. */

import { equal } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { textFrame } from "../../../signaling/http/text_frame.ts";

Deno.test("text frame: the header holds the payload's length in bytes, in the shortest form", () => {
  const cases: readonly (readonly [text: string, header: string])[] = [
    ["", "8100"],
    ["x".repeat(125), "817d"],
    ["x".repeat(126), "817e007e"],
    ["x".repeat(65_535), "817effff"],
    ["x".repeat(65_536), "817f0000000000010000"],
    ["x".repeat(0x123456), "817f0000000000123456"],
    ["é", "8102"],
    ["é".repeat(63), "817e007e"],
    ["鼠🐁", "8107"],
  ];
  for (const [text, header] of cases) {
    const frame = Buffer.from(textFrame(text), "latin1");
    equal(frame.subarray(0, header.length / 2).toString("hex"), header);
    equal(frame.subarray(header.length / 2).toString(), text);
  }
});
