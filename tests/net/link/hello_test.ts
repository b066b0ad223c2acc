/** Tests which hellos are accepted, and the reasons for refusing the others. */

import { deepEqual, equal, throws } from "node:assert/strict";
import fc from "fast-check";
import { METADATA_BYTES_MAX } from "../../../lib/base/limits.ts";
import { sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import {
  type HelloBinding,
  HelloError,
  readHello,
  writeHello,
} from "../../../lib/net/link/hello.ts";
import { selfOf } from "./hello_self.ts";

const ada = selfOf("ada", "a");
const bob = selfOf("bob", "b", "client");
const eve = selfOf("eve", "e");
const digestOf = (name: string) => sha256OfBytes(new TextEncoder().encode(name));
const own = digestOf("ada");
const shown = digestOf("bob");
const other = digestOf("eve");
const hash = new Uint8Array(32).fill(7);
/** The same link as seen by the hello's sender (`said`) and by its receiver (`heard`). */
const said: HelloBinding = { role: "offerer", hash, certificates: { own, shown } };
const heard: HelloBinding = { ...said, certificates: { own: shown, shown: own } };
const expected = { self: bob, place: heard, peerId: ada.peerId };

Deno.test("a valid hello is accepted", () => {
  const hello = readHello(writeHello(ada, said), expected);
  deepEqual(
    [hello.peer_id, hello.role, hello.incarnation, hello.public_key, hello.metadata],
    [ada.peerId, "worker", 3, ada.publicKey, ada.metadata],
  );
  equal(readHello(writeHello(ada, said), { ...expected, peerId: undefined }).peer_id, ada.peerId);
});

/** Each property is within its own limit, but the total is too large. */
const MANY = Object.fromEntries(
  Array.from(
    { length: METADATA_BYTES_MAX / 500 + 1 },
    (_, index) => [`p${index}`, "y".repeat(500)],
  ),
);
const WIDE = Object.fromEntries(
  Array.from({ length: 6 }, (_, index) => [`p${index}`, "語".repeat(500)]),
);
const changes: readonly [name: string, change: Record<string, unknown>, reason: RegExp][] = [
  ["another peer", { peer_id: bob.peerId }, /Connected to bob-.* instead of ada-/],
  ["another key", { public_key: bob.publicKey }, /key does not match its ID ada-/],
  ["no key", { public_key: "short" }, /invalid public_key/],
  ["no signature", { signature: undefined }, /invalid signature/],
  ["an empty signature", { signature: "A".repeat(86) }, /Invalid signature from ada-/],
  ["an unknown role", { role: "admin" }, /invalid role/],
  ["a broken incarnation", { incarnation: 1.5 }, /invalid incarnation/],
  ["too much metadata", { metadata: { tags: [], properties: MANY } }, /invalid metadata/],
  [
    "metadata that is too large only in bytes",
    { metadata: { tags: [], properties: WIDE } },
    /invalid metadata/,
  ],
  ["an outdated worker", { version: "0.6.0" }, /ada runs sleap-rtc 0\.6\.0, and must be upgraded/],
  ["another type", { type: "heartbeat" }, /invalid type/],
];
for (const [name, change, reason] of changes) {
  Deno.test(`refuses a hello with ${name}`, () => {
    const text = JSON.stringify({ ...JSON.parse(writeHello(ada, said)), ...change });
    throws(() => readHello(text, expected), (error: Error) => {
      equal(error.name, "HelloError");
      return reason.test(error.message);
    });
  });
}

const places: readonly [what: string, place: HelloBinding, reason: RegExp][] = [
  ["in another handshake", { ...said, hash: hash.with(0, 8) }, /Invalid signature from ada-/],
  ["in the other role", { ...said, role: "answerer" }, /Invalid signature from ada-/],
  [
    "to a man in the middle",
    { ...said, certificates: { own, shown: other } },
    /The connection to \S+ was intercepted/,
  ],
  [
    "by a man in the middle",
    { ...said, certificates: { own: other, shown } },
    /The connection to \S+ was intercepted/,
  ],
];
for (const [what, place, reason] of places) {
  Deno.test(`refuses a hello that was said ${what}`, () => {
    throws(() => readHello(writeHello(ada, place), expected), reason);
  });
}

Deno.test("refuses a hello with another peer's ID, whichever key signs it", () => {
  const stolen = { ...eve, peerId: ada.peerId, publicKey: ada.publicKey };
  throws(() => readHello(writeHello(stolen, said), expected), /Invalid signature from ada-/);
});

Deno.test("refuses a reflected hello", () => {
  const text = writeHello(bob, said);
  throws(() => readHello(text, { ...expected, peerId: undefined }), /this process's own peer ID/);
});

Deno.test("refuses any other text with a HelloError", async () => {
  await fc.assert(fc.property(fc.oneof(fc.string(), fc.json()), (text) => {
    throws(() => readHello(text, expected), HelloError);
  }));
});

Deno.test("writing an invalid hello throws", () => {
  throws(() => writeHello({ ...ada, incarnation: -1 }, said));
});
