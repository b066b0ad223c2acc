/** Tests encoding invites, finding them in pasted text, and rejecting damaged ones. */

import { deepEqual, equal, match, ok, throws } from "node:assert/strict";
import fc from "fast-check";
import { hideSecrets } from "../../../lib/base/text.ts";
import { decodeInvite, encodeInvite, type Invite } from "../../../lib/protocol/signal/invite.ts";
import { isRoomId } from "../../../lib/base/id.ts";

function room(id: string) {
  if (!isRoomId(id)) throw new Error(`Invalid room ID: ${id}`);
  return id;
}

const EXAMPLE: Invite = {
  server: "http://127.0.0.1:8080",
  room_id: room("abcdefgh2345"),
  token: "mfrggzdfmztwq2lkmfrggzdfmz",
  secret: "nbswy3dpo5xxe3denbswy3dpo5",
};
const LETTERS = "abcdefghijklmnopqrstuvwxyz234567".split("");
const base32 = (length: number) =>
  fc.string({ unit: fc.constantFrom(...LETTERS), minLength: length, maxLength: length });
const invites = fc.record({
  server: fc.tuple(fc.constantFrom("http", "https"), fc.domain(), fc.nat(65535))
    .map(([scheme, domain, port]) => `${scheme}://${domain}:${port}`),
  room_id: base32(12).map(room),
  token: base32(26),
  secret: base32(26),
}, { noNullPrototype: true });

function reasonOf(text: string): string {
  const decoded = decodeInvite(text);
  ok(!decoded.ok, "Expected a refusal");
  return decoded.reason;
}

Deno.test("an invite survives the round trip", async () => {
  await fc.assert(
    fc.property(invites, (invite) => {
      deepEqual(decodeInvite(encodeInvite(invite)), { ok: true, value: invite });
      deepEqual(decodeInvite(`  ${encodeInvite(invite)}\n`), { ok: true, value: invite });
    }),
    { numRuns: 200 },
  );
});

Deno.test("an invite may be broken into lines, as terminals and mails do", () => {
  const invite = encodeInvite(EXAMPLE);
  for (const gap of ["\n", "\r\n", "\n  ", " ", "\u00a0"]) {
    const broken = invite.replace(/.{80}/g, (line) => line + gap);
    ok(broken.includes(gap));
    deepEqual(decodeInvite(broken), { ok: true, value: EXAMPLE });
  }
  deepEqual(decodeInvite(`sle\nap1.${invite.slice(7)}`), { ok: true, value: EXAMPLE });
});

Deno.test("an invite is found in quotes, mails and replies, and hidden in messages", async () => {
  await fc.assert(fc.property(invites, (value) => {
    const invite = encodeInvite(value);
    const texts = [
      `"${invite}"`,
      `“${invite}”.`,
      `export SLEAP_RTC_INVITE='${invite}'`,
      `Hi,\r\nwe left sleap1.4 behind. Use\r\n${invite}\r\nBest wishes`,
      `Thanks\n\n> > ${invite.replace(/.{60}/g, "$&\n> > ")}\n> Bye`,
      invite.replace(/.{75}/g, "$&=\r\n"),
      invite.replace(/.{30}/g, "$&\u200b"),
      `${invite}\n${invite}`,
    ];
    for (const text of texts) deepEqual(decodeInvite(text), { ok: true, value });
    equal(hideSecrets(`No file ${invite}.`), "No file [invite].");
  }));
});

Deno.test("a changed character is detected at any position", () => {
  const invite = encodeInvite(EXAMPLE);
  for (let index = 0; index < invite.length; index++) {
    const other = invite[index] === "A" ? "B" : "A";
    ok(!decodeInvite(invite.slice(0, index) + other + invite.slice(index + 1)).ok, `at ${index}`);
  }
});

Deno.test("a refusal says what is wrong with it", () => {
  const invite = encodeInvite(EXAMPLE);
  const swapped = `${invite.slice(0, 60)}${invite[60] === "x" ? "y" : "x"}${invite.slice(61)}`;
  const cases: [string, RegExp][] = [
    ["", /No invite found/],
    ["http://127.0.0.1", /starts with "sleap1\."/],
    [invite.replace("sleap1", "sleap2"), /version 2.*Update sleap-rtc/],
    ["sleap1.", /end is missing/],
    [swapped, /mistyped/],
    [`${invite.slice(0, 20)}!${invite.slice(20)}`, /mistyped/],
    [`sleap1.${"A".repeat(4_000)}`, /mistyped/],
    [`${invite}\n${encodeInvite({ ...EXAMPLE, token: "other" })}`, /several different invites/],
    [`The new one: ${swapped}\n> The old one: ${invite}`, /mistyped/],
  ];
  for (const [text, reason] of cases) match(reasonOf(text), reason);
  for (let length = 8; length < invite.length; length++) {
    match(reasonOf(invite.slice(0, length)), /end is missing/, `cut at ${length}`);
  }
});

Deno.test("a refusal never echoes its input", () => {
  const marked = encodeInvite(EXAMPLE).slice(0, -1);
  ok(!reasonOf(marked).includes(marked.slice(10, 20)));
  ok(!reasonOf("token-hunter2").includes("hunter2"));
});

Deno.test("garbage is refused and never throws", async () => {
  await fc.assert(fc.property(fc.string(), (text) => {
    equal(decodeInvite(text).ok, false);
    equal(decodeInvite(`sleap1.${text}`).ok, false);
  }));
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => {
    const text = btoa(String.fromCharCode(...bytes)).replaceAll("+", "-").replaceAll("/", "_");
    equal(decodeInvite(`sleap1.${text.replaceAll("=", "")}`).ok, false);
  }));
});

Deno.test("an invite with invalid fields cannot be encoded", () => {
  throws(() => encodeInvite({ ...EXAMPLE, server: "ftp://127.0.0.1" }));
  throws(() => encodeInvite({ ...EXAMPLE, server: "http://user:password@127.0.0.1" }));
  throws(() => encodeInvite({ ...EXAMPLE, secret: "short" }));
});
