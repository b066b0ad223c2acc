/** Fuzzes every decoder of untrusted input. */

import { equal, match } from "node:assert/strict";
import { sized } from "../../../support/test_size.ts";
import { byteDecoders } from "./decoders/byte_decoders.ts";
import { ofBytes, ofText } from "./decoders/decoder.ts";
import { textDecoders } from "./decoders/text_decoders.ts";
import { tryDecoder } from "./decoders/trial.ts";

const FEW = { inputs: 300, seed: 7 };
const SIZE = sized(FEW, { inputs: 1_000_000, seed: 1 });

for (const decoder of [...await textDecoders(), ...await byteDecoders()]) {
  Deno.test(`hostile input: ${decoder.name} is read or refused`, () => {
    equal(tryDecoder(decoder, SIZE).fault, undefined);
  });
}

Deno.test("hostile input: the fuzzer reports an unexpected error with its input", () => {
  const careless = ofText("a name", {
    examples: ['{"name":"ada"}'],
    read: (text) => text.startsWith("{") && JSON.parse(text).name.length,
    mayThrow: [SyntaxError],
  });
  const found = () => tryDecoder(careless, FEW).fault?.split("\n").slice(0, 2).join(" ") ?? "";
  match(found(), /^a name, input \d+ of seed 7: ".+" \(\d+ long\) TypeError: /);
  equal(found(), found());
  const short = ofBytes("a number", {
    examples: [new Uint8Array(4)],
    read: (bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getUint32(0),
  });
  match(tryDecoder(short, FEW).fault ?? "", /RangeError/);
});
