/** Tests that malformed changes never throw or corrupt a document. */

import assert from "node:assert/strict";
import fc from "fast-check";
import { readChange } from "../../../lib/mesh/replica/automerge.ts";
import { changeBytes } from "../../../lib/mesh/replica/author.ts";
import { RoomState } from "../../../lib/mesh/replica/room_state.ts";
import type { SignedChange } from "../../../lib/protocol/link/mesh_message.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { createStandInSigner } from "../../suites/sim/base/stand_in_signer.ts";
import { metadataOf, peer, room } from "../peers.ts";
import { withChecksum } from "./replicas.ts";

await automergeReady();

const RUNS = { numRuns: 200 };

function stateOf(name: string): RoomState {
  const peerId = peer(name);
  return RoomState.create({
    roomId: room(),
    peerId,
    incarnation: 1,
    signer: createStandInSigner(peerId),
  });
}

/** Writes `name`'s entry and returns the change. */
function wordOf(state: RoomState, name: string, memoryMb: number): SignedChange {
  const entry = { peer_id: peer(name), incarnation: 1, status: "busy", current_job: null } as const;
  const change = state.update({ ...entry, metadata: metadataOf(memoryMb, ["gpu"]) });
  assert.ok(change);
  return change;
}

/** Replaces the chunk of `change` and signs it again as its author, as a malicious member could. */
function handwritten(change: SignedChange, chunk: Uint8Array): SignedChange {
  const signature = createStandInSigner(change.author).sign(changeBytes(room(), chunk));
  return { ...change, change: chunk.toBase64(), signature };
}

/** Overwrites some bytes of `chunk` and repairs its checksum. */
function spoilt(chunk: Uint8Array, edits: readonly (readonly [at: number, byte: number])[]) {
  const copy = chunk.slice();
  for (const [at, byte] of edits) copy[at % copy.length] = byte;
  return withChecksum(copy);
}

Deno.test("random bytes are not parsed as a change", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => {
      assert.equal(readChange(bytes), undefined);
    }),
    RUNS,
  );
});

Deno.test("a corrupted change never throws, alters another worker's entry or breaks the document", async () => {
  const writer = stateOf("w2");
  const first = wordOf(writer, "w2", 1_000);
  const second = wordOf(writer, "w2", 2_000);
  const own = stateOf("w3");
  const third = wordOf(own, "w3", 3_000);
  const chunk = Uint8Array.fromBase64(second.change);
  const edits = fc.array(fc.tuple(fc.nat(chunk.length - 1), fc.nat(255)), {
    minLength: 1,
    maxLength: 4,
  });
  try {
    await fc.assert(
      fc.property(edits, (edits) => {
        const reader = stateOf("w1");
        try {
          reader.merge([first, third]);
          const before = reader.entries.get(peer("w3"));
          const { applied, refused } = reader.merge([handwritten(second, spoilt(chunk, edits))]);
          assert.ok(applied.length + refused.length <= 1);
          assert.deepEqual(reader.entries.get(peer("w3")), before);
          const fourth = wordOf(reader, "w1", 4_000);
          assert.ok(reader.serialise().includes(fourth), "its own words still fit");
        } finally {
          reader.dispose();
        }
      }),
      RUNS,
    );
  } finally {
    writer.dispose();
    own.dispose();
  }
});
