/** Tests that frames round-trip at any frame size, and that garbage throws only `FrameError`. */

import { deepEqual, equal, ok, throws } from "node:assert/strict";
import fc from "fast-check";
import { LINK_MESSAGE_BYTES_MAX } from "../../../lib/base/limits.ts";
import {
  BYE_REASON_BYTES_MAX,
  DATA_BYTES_MAX,
  decodeBye,
  decodeTurn,
  encodeBye,
  encodeData,
  encodeMessage,
  encodeTurn,
  FrameError,
  FrameReader,
} from "../../../lib/net/link/framing.ts";
import { CONFIG_OPTION } from "../../support/deno_config.ts";

/** Valid Unicode text, with UTF-8 characters of 1 to 4 bytes and byte order marks. */
const text = fc.string({ unit: fc.constantFrom("a", "é", "€", "😀", "\ufeff", "\0", '"') });

Deno.test("a message survives any split", async () => {
  await fc.assert(fc.property(text, fc.integer({ min: 3, max: 40 }), (message, frameBytesMax) => {
    const frames = encodeMessage(message, frameBytesMax);
    ok(frames.every((frame) => frame.length <= frameBytesMax));
    const reader = new FrameReader();
    const read = frames.map((frame) => reader.read(frame));
    deepEqual(read.pop(), { kind: "message", text: message });
    ok(read.every((frame) => frame === undefined));
  }));
});

Deno.test("data survives any split", async () => {
  await fc.assert(fc.property(
    fc.integer({ min: 0, max: 0xffff_ffff }),
    fc.integer({ min: 0, max: Number.MAX_SAFE_INTEGER - 1_000 }),
    fc.uint8Array({ minLength: 1, maxLength: 200 }),
    fc.integer({ min: 14, max: 60 }),
    (stream, offset, bytes, frameBytesMax) => {
      const reader = new FrameReader();
      let next = offset;
      for (const frame of encodeData(stream, offset, bytes, new Uint8Array(frameBytesMax))) {
        ok(frame.length <= frameBytesMax);
        const read = reader.read(frame);
        if (read?.kind !== "data") throw new Error(`Expected data, got ${read?.kind}`);
        equal(read.stream, stream);
        equal(read.offset, next);
        deepEqual(read.bytes, bytes.slice(next - offset, next - offset + read.bytes.length));
        next += read.bytes.length;
      }
      equal(next, offset + bytes.length);
    },
  ));
});

/** Needs its own process, in which no other test allocates and garbage can be collected at will. */
const ONE_BYTE_FRAGMENTS = `
  import { FrameReader } from "${import.meta.resolve("../../../lib/net/link/framing.ts")}";
  const retained = () => (gc(), Deno.memoryUsage().heapUsed + Deno.memoryUsage().external);
  const reader = new FrameReader();
  const before = retained();
  for (let count = 1; count < 1024 * 1024; count++) reader.read(Uint8Array.of(1, 0, 120));
  const bytes = retained() - before;
  console.log(JSON.stringify([bytes, reader.read(Uint8Array.of(1, 1, 120)).text.length]));`;

Deno.test("a message sent in fragments of one byte takes no more memory than its bytes", async () => {
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", CONFIG_OPTION, "--v8-flags=--expose-gc", ONE_BYTE_FRAGMENTS],
    stderr: "inherit",
  }).output();
  const [bytes, length] = JSON.parse(new TextDecoder().decode(stdout));
  equal(length, 1024 * 1024);
  ok(bytes < 8 * length, `${bytes} bytes`);
});

Deno.test("data between the fragments of a message disturbs neither", () => {
  const reader = new FrameReader();
  const [first, second, ...rest] = encodeMessage("hello", 5);
  const room = new Uint8Array(100);
  const [data] = encodeData(1, 0, new Uint8Array([9]), room);
  if (first === undefined || second === undefined || data === undefined) {
    throw new Error("No frame");
  }
  equal(rest.length, 0);
  equal(reader.read(first), undefined);
  equal(reader.read(data)?.kind, "data");
  deepEqual(reader.read(second), { kind: "message", text: "hello" });
});

Deno.test("random input yields a value or a FrameError, and the reader's buffer stays bounded", async () => {
  const frame = fc.oneof(
    fc.uint8Array({ maxLength: 40 }),
    fc.tuple(fc.integer({ min: 0, max: 5 }), fc.uint8Array({ maxLength: 40 }))
      .map(([kind, rest]) => new Uint8Array([kind, ...rest])),
  );
  await fc.assert(fc.property(fc.array(frame, { maxLength: 20 }), (frames) => {
    const reader = new FrameReader(64);
    let fragments: number[] = [];
    for (const bytes of frames) {
      try {
        const read = reader.read(bytes);
        if (bytes[0] === 1) fragments.push(...bytes.slice(2));
        if (read?.kind !== "message") continue;
        deepEqual([...new TextEncoder().encode(read.text)], fragments);
        ok(fragments.length <= 64);
        fragments = [];
      } catch (error) {
        ok(error instanceof FrameError, String(error));
        return;
      }
    }
  }));
});

const malformed: readonly [name: string, bytes: number[]][] = [
  ["nothing", []],
  ["kind 0", [0, 1]],
  ["the reserved kind 3", [3, 1, 1]],
  ["a message without a mark", [1]],
  ["a message with an unknown mark", [1, 2, 65]],
  ["an empty fragment that is not the last", [1, 0]],
  ["text that is not UTF-8", [1, 1, 0xff]],
  ["data with half a header", [2, 0, 0, 0, 1, 0, 0]],
  ["data without data", [2, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0]],
  ["an offset beyond 2^53", [2, 0, 0, 0, 1, 0xff, 0, 0, 0, 0, 0, 0, 0, 7]],
];
for (const [name, bytes] of malformed) {
  Deno.test(`refuses ${name}`, () => {
    throws(() => new FrameReader().read(new Uint8Array(bytes)), FrameError);
  });
}

Deno.test("a message at the limit passes, one beyond is refused at both ends", () => {
  const reader = new FrameReader(LINK_MESSAGE_BYTES_MAX);
  const longest = "x".repeat(LINK_MESSAGE_BYTES_MAX);
  const read = encodeMessage(longest, 16_384).map((frame) => reader.read(frame));
  deepEqual(read.at(-1), { kind: "message", text: longest });
  throws(() => encodeMessage(`${longest}x`, 16_384), RangeError);
  const small = new FrameReader(4);
  equal(small.read(new Uint8Array([1, 0, 65, 65, 65])), undefined);
  throws(() => small.read(new Uint8Array([1, 0, 65, 65])), /larger than 4 bytes/);
});

Deno.test("refuses to encode what is out of range", () => {
  const one = new Uint8Array(1);
  const room = new Uint8Array(100);
  for (const stream of [-1, 0.5, 2 ** 32, NaN]) {
    throws(() => encodeData(stream, 0, one, room), RangeError);
  }
  for (const offset of [-1, 0.5, 2 ** 53, Number.MAX_SAFE_INTEGER]) {
    throws(() => encodeData(1, offset, one, room), RangeError);
  }
  throws(() => encodeData(1, 0, new Uint8Array(DATA_BYTES_MAX + 1), room), RangeError);
  throws(() => encodeData(1, 0, one, new Uint8Array(13)), RangeError);
  throws(() => encodeMessage("x", 2), RangeError);
});

Deno.test("a bye is cut at a whole character and cannot forge a log line", async () => {
  await fc.assert(fc.property(fc.string({ unit: "grapheme", maxLength: 300 }), (reason) => {
    const frame = encodeBye(reason);
    ok(frame.length <= 1 + BYE_REASON_BYTES_MAX);
    ok(reason.replace(/\p{C}+/gu, " ").startsWith(decodeBye(frame).trimEnd()));
  }));
  equal(decodeBye(encodeBye("a\nERROR b")), "a ERROR b");
  throws(() => decodeBye(new Uint8Array(BYE_REASON_BYTES_MAX + 2).fill(65)), FrameError);
});

Deno.test("path-switch frames round-trip, and malformed ones are refused", () => {
  for (const turn of ["here", "last", "on"] as const) equal(decodeTurn(encodeTurn(turn)), turn);
  equal(decodeTurn(encodeBye("x")), undefined);
  for (const bytes of [[6], [6, 3]]) throws(() => decodeTurn(new Uint8Array(bytes)), FrameError);
});
