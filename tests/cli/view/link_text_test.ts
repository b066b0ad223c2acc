/** Tests how a link's path is described. */

import { equal } from "node:assert/strict";
import { linkingText, linkText } from "../../../lib/cli/view/link_text.ts";
import type { LinkedEvent } from "../../../lib/remote/run/event.ts";
import { peer } from "../../mesh/peers.ts";

const cases: [LinkedEvent["path"], LinkedEvent["backend"], string][] = [
  ["machine", "native", "direct, same computer, connected in 5ms"],
  ["host", "native", "direct, same network, connected in 5ms"],
  ["srflx", "native", "direct, over the internet, connected in 5ms"],
  [
    "relay",
    "native",
    "through a relay, connected in 5ms; transfers are faster on the worker's network or VPN",
  ],
  ["unknown", "native", "direct, connected in 5ms"],
  [
    "host",
    "werift",
    "direct, same network, connected in 5ms; using werift, which is slower than the native library",
  ],
];
for (const [path, backend, text] of cases) {
  Deno.test(`a link by ${backend}, ${path}`, () => {
    equal(linkText({ type: "linked", path, backend, tookMs: 5 }), text);
  });
}

Deno.test("a slow connection suggests running doctor", () => {
  equal(
    linkingText(peer("gpu-box-aaaaaaaaaaaaaaaaaaaa")),
    "still trying to connect to gpu-box; to diagnose, run `sleap-rtc doctor gpu-box`",
  );
});
