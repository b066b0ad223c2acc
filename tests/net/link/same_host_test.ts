/** Tests how an SDP offer marks both ends as being on one machine. */

import { equal } from "node:assert/strict";
import {
  hasSameHostAttribute,
  withSameHostAttribute,
} from "../../../lib/net/link/webrtc/same_host.ts";

const SDP = "v=0\r\nt=0 0\r\nm=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=mid:0\r\n";

Deno.test("near: an offer is marked by one exact line before its media sections", () => {
  const near = withSameHostAttribute(SDP);
  equal(hasSameHostAttribute(near), true);
  equal(hasSameHostAttribute(near.replaceAll("\r\n", "\n")), true);
  equal(near.replace("a=x-sleap-rtc-near\r\nm=", "m="), SDP);
  for (const sdp of [SDP, `${SDP}a=x-sleap-rtc-nearly\r\n`, `${SDP}s=a=x-sleap-rtc-near\r\n`]) {
    equal(hasSameHostAttribute(sdp), false);
  }
});
