/** Tests the parsing of STUN and TURN addresses, and which of them each backend uses. */

import { deepEqual } from "node:assert/strict";
import { IceServerFilter, parseIceServer } from "../../../lib/net/link/webrtc/ice_endpoint.ts";

Deno.test("ICE addresses are split into their parts", () => {
  const cases: [string, string | undefined][] = [
    ["stun:lab.test", "stun,lab.test,3478,udp,,"],
    ["stun://lab.test:19302", "stun,lab.test,19302,udp,,"],
    ["stun:[fd00::2]:8090", "stun,fd00::2,8090,udp,,"],
    ["turn:10.0.0.1:80?transport=tcp", "turn,10.0.0.1,80,tcp,,"],
    ["turns:lab.test?transport=tcp", "turn,lab.test,5349,tls,,"],
    ["turn:lab:p%40ss%@lab.test:3479", "turn,lab.test,3479,udp,lab,p@ss%"],
    ["stun:lab.test:port", undefined],
    ["stun:lab.test:65536", undefined],
    ["stun:::1", undefined],
    ["turn:lab.test?transport=sctp", undefined],
  ];
  for (const [url, parts] of cases) {
    const endpoint = parseIceServer({ url });
    deepEqual(endpoint && Object.values(endpoint).join(), parts, url);
  }
});

Deno.test("each backend warns once about the ICE servers that it cannot use", () => {
  const servers = [
    ...[
      "turns:tls",
      "turn:udp",
      "turn:udp",
      "turn:second",
      "turn:third",
      "stun:plain",
      "stuns:secure",
    ]
      .map((url) => ({ url, username: "lab", credential: "secret" })),
    { url: "turn:anonymous" },
    { url: "turn:lab:secret@bad:port" },
  ];
  const common = [
    "stuns:secure: STUN works only over UDP",
    "turn:anonymous: TURN needs a username and a credential",
    "turn:bad:port: the address must have the form stun:HOST:PORT or turn:HOST:PORT",
  ];
  const cases = [
    ["native", ["udp", "second"], [
      "turns:tls: TURN over TCP or TLS needs --rtc werift",
      "turn:third: the native backend's limit of TURN servers is 2",
    ]],
    ["werift", ["tls", "udp", "second", "third"], []],
  ] as const;
  for (const [backend, turn, own] of cases) {
    const warnings: string[] = [];
    const filter = new IceServerFilter(backend, { write: (_, text) => warnings.push(text) });
    filter.usable(servers);
    deepEqual(filter.usable(servers).map(({ host }) => host), [...turn, "plain"]);
    deepEqual(warnings, [...own, ...common].map((text) => `Ignoring the ICE server ${text}`));
  }
});
