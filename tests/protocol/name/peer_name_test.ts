/** Tests peers' display names, and how a typed name resolves to workers. */

import { deepEqual, equal } from "node:assert/strict";
import {
  clientName,
  namesAmong,
  workerName,
  workersNamed,
} from "../../../lib/protocol/name/peer_name.ts";
import { ownerName } from "../../../lib/protocol/member/person.ts";
import { labelOf } from "../../../lib/protocol/name/identity.ts";
import { peer } from "../../mesh/peers.ts";

const SMALL = peer("small-x7kq2mzaopx7kq2mzaop");
const GPU_1 = peer("gpu-1-aaaaaaaaaaaaaaaaaaaa");
const GPU_10 = peer("gpu-10-aaaaaaaaaaaaaaaaaaaa");
/** A worker whose name is a prefix of another worker's ID. */
const NAMED_SO = peer("tiny-aaaa-cccccccccccccccccccc");
const ALIKE = peer("tiny-aaaaaaaaaaaaaaaaaaaa");
const TWIN = peer("small-bbbbbbbbbbbbbbbbbbbb");

Deno.test("a peer's name is its ID without the key digest and the session suffix", () => {
  deepEqual([SMALL, GPU_10, peer("w0")].map(workerName), ["small", "gpu-10", "w0"]);
  equal(clientName(peer("ann-laptop-k2x7-aaaaaaaaaaaaaaaaaaaa")), "ann-laptop");
});

Deno.test("a job's owner is shown by their invite's name, which no machine can impersonate", () => {
  const client_id = peer("ann-laptop-k2x7-aaaaaaaaaaaaaaaaaaaa");
  equal(ownerName({ client_id }), "ann-laptop");
  equal(ownerName({ client_id, pass: { name: "ben" } }), "ben@ann-laptop");
  equal(labelOf("ann@laptop"), "ann-laptop");
});

Deno.test("peers with the same name get a suffix only if their keys differ", () => {
  deepEqual([SMALL, GPU_1].map(namesAmong([SMALL, GPU_1])), ["small", "gpu-1"]);
  deepEqual([SMALL, TWIN, GPU_1].map(namesAmong([SMALL, TWIN, GPU_1])), [
    "small-x7kq",
    "small-bbbb",
    "gpu-1",
  ]);
  const neck = ["small-x7kqaaaaaaaaaaaaaaaa", "small-x7kqbbbbbbbbbbbbbbbb"].map(peer);
  deepEqual(neck.map(namesAmong(neck)), ["small-x7kqa", "small-x7kqb"]);
  const one = peer("lab-aaaa-cccccccccccccccccccc");
  const other = peer("lab-bbbb-cccccccccccccccccccc");
  deepEqual([one, other].map(namesAmong([one, other], clientName)), ["lab", "lab"]);
});

const meant: [string, readonly string[]][] = [
  ["small", [SMALL, TWIN]],
  [SMALL, [SMALL]],
  ["small-x7k", [SMALL]],
  ["tiny-aaaa", [NAMED_SO, ALIKE]],
  ["small-", [SMALL, TWIN]],
  ["gpu-1", [GPU_1]],
  ["gpu 1", [GPU_1]],
  ["gpu", []],
  ["", []],
  ["large", []],
];
for (const [text, wanted] of meant) {
  Deno.test(`\`${text}\` means ${wanted.length === 0 ? "nobody" : wanted.join(" or ")}`, () => {
    deepEqual(workersNamed(text, [SMALL, GPU_1, GPU_10, TWIN, NAMED_SO, ALIKE]), wanted);
  });
}
