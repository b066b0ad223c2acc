/**
 * Tests the Noise handshake against another implementation's output, and with tampered messages.
 */

import { deepEqual, equal, notDeepEqual, throws } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createPrivateKey, type KeyObject } from "node:crypto";
import {
  answerNoise,
  callNoise,
  type NoiseError,
  type NoiseKeys,
} from "../../../lib/net/link/noise.ts";

/** Returns 32 bytes that count up from `first`. */
function counted(first: number): Uint8Array {
  return Uint8Array.from({ length: 32 }, (_, index) => first + index);
}

/** Imports raw bytes as an X25519 private key (RFC 8410, section 7). */
function keyOf(bytes: Uint8Array): KeyObject {
  const head = Uint8Array.fromHex("302e020100300506032b656e04220420");
  return createPrivateKey({ key: Buffer.concat([head, bytes]), format: "der", type: "pkcs8" });
}

const text = (words: string) => new TextEncoder().encode(words);
const sharedKey = counted(0);
const prologue = text("sleap-rtc 2\nroom12345\nada.bob.1");
const OPTIONS = { sharedKey, prologue };

/** The output of Python's `noiseprotocol` 0.3.1 for the same keys. */
const KNOWN = {
  message: "358072d6365880d1aeea329adf9121383851ed21a28e3b75e965d0d2cd166254" +
    "579bbf3f64608d7f7fb3098ec0ee2193",
  answer: "79a631eede1bf9c98f12032cdeadd0e7a079398fc786b88cc846ec89af85a51a" +
    "c56e0e4f04d1b65bffd8f38c3deeff84",
  hash: "3d35dca2aa14c27b19d7b1b22cda36da083959a5e7d102c9050375a5b6f274e8",
  toAnswerer: ["c0d385592f48c4319d82dd57125feb30dce062", "f14b15487d855a45cbacf69534a9d37ae2c941"],
  toCaller: "f16af76987cd1faf8a512e13df33a539a870e778b2",
};

Deno.test("the handshake matches another implementation's output", () => {
  const call = callNoise({ ...OPTIONS, privateKey: keyOf(counted(32)) });
  equal(call.message.toHex(), KNOWN.message);
  const { answer, keys } = answerNoise(
    { ...OPTIONS, privateKey: keyOf(counted(64)) },
    call.message,
  );
  equal(answer.toHex(), KNOWN.answer);
  const caller = call.finish(answer);
  deepEqual([caller.hash.toHex(), keys.hash.toHex()], [KNOWN.hash, KNOWN.hash]);
  const sealed = ["one", "two"].map((words) => caller.sending.seal(text(words)));
  deepEqual(sealed.map((bytes) => bytes.toHex()), KNOWN.toAnswerer);
  const opened = sealed.map((bytes) => new TextDecoder().decode(keys.receiving.open(bytes)));
  deepEqual(opened, ["one", "two"]);
  equal(keys.sending.seal(text("three")).toHex(), KNOWN.toCaller);
});

/** Completes a handshake, and returns the keys of both ends. */
function conversation(): [NoiseKeys, NoiseKeys] {
  const call = callNoise(OPTIONS);
  const { answer, keys } = answerNoise(OPTIONS, call.message);
  return [call.finish(answer), keys];
}

Deno.test("each handshake has a different hash", () => {
  notDeepEqual(conversation()[0].hash, conversation()[0].hash);
});

const isRefusal = ({ name }: NoiseError) => name === "NoiseError";

Deno.test("a different shared key or prologue is refused at the first message", () => {
  const { message } = callNoise(OPTIONS);
  for (const other of [{ sharedKey: counted(1) }, { prologue: text("sleap-rtc 2") }]) {
    throws(() => answerNoise({ ...OPTIONS, ...other }, message), isRefusal);
  }
});

Deno.test("a message of the handshake with any byte changed is refused", () => {
  const call = callNoise(OPTIONS);
  const { answer } = answerNoise(OPTIONS, call.message);
  for (let index = 0; index < answer.length; index++) {
    const changed = (bytes: Uint8Array) => bytes.with(index, (bytes[index] ?? 0) ^ 1);
    throws(() => answerNoise(OPTIONS, changed(call.message)), isRefusal);
    throws(() => callNoise(OPTIONS).finish(changed(answer)), isRefusal);
  }
  for (const length of [0, 47, 49]) {
    throws(() => answerNoise(OPTIONS, new Uint8Array(length)), /bytes instead of 48/);
  }
});

Deno.test("a low-order public key is refused", () => {
  const call = callNoise(OPTIONS);
  for (const first of [0, 1]) {
    const weak = new Uint8Array(48).with(0, first);
    throws(() => call.finish(weak), /Invalid X25519 key/);
  }
});

Deno.test("replayed, reordered, truncated and modified ciphertexts are refused", () => {
  const changes: [what: string, change: (sealed: readonly Uint8Array[]) => Uint8Array[]][] = [
    ["again", ([one = text("")]) => [one, one]],
    ["without the first", ([, two = text("")]) => [two]],
    ["cut", ([one = text("")]) => [one.subarray(0, -1)]],
    ["too short for any", () => [new Uint8Array(15)]],
    ["changed", ([one = text("")]) => [one.with(0, (one[0] ?? 0) ^ 1)]],
  ];
  for (const [what, change] of changes) {
    const [caller, answerer] = conversation();
    const sealed = ["one", "two"].map((words) => caller.sending.seal(text(words)));
    throws(
      () => change(sealed).forEach((bytes) => answerer.receiving.open(bytes)),
      isRefusal,
      what,
    );
  }
});
