/** Builds room state replicas, and forged changes that no honest worker would write. */

import * as automerge from "@automerge/automerge/slim";
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type Author, changeBytes } from "../../../lib/mesh/replica/author.ts";
import { decodeChange } from "../../../lib/mesh/replica/automerge.ts";
import type { ChangeInfo } from "../../../lib/mesh/replica/change_info.ts";
import { RoomState } from "../../../lib/mesh/replica/room_state.ts";
import type { SignedChange } from "../../../lib/protocol/link/mesh_message.ts";
import type { Metadata, WorkerEntry, WorkerStatus } from "../../../lib/protocol/worker/worker.ts";
import { createStandInSigner } from "../../suites/sim/base/stand_in_signer.ts";
import { metadataOf, peer, room } from "../peers.ts";

/** One worker's room state. Declare it with `using` to free it. */
export interface Replica extends Disposable {
  readonly author: Author;
  readonly state: RoomState;
  /** Builds this worker's entry. */
  entry(status: WorkerStatus, metadata?: Metadata): WorkerEntry;
  /** Writes this worker's entry and returns the change. */
  write(status: WorkerStatus, metadata?: Metadata): SignedChange;
}

export function replica(name: string, incarnation = 1): Replica {
  const peerId = peer(name);
  const author = { roomId: room(), peerId, incarnation, signer: createStandInSigner(peerId) };
  const state = RoomState.create(author);
  const entry = (status: WorkerStatus, metadata: Metadata = metadataOf(8_000)): WorkerEntry => ({
    peer_id: peerId,
    incarnation,
    status,
    current_job: null,
    metadata,
  });
  const write = (status: WorkerStatus, metadata?: Metadata): SignedChange => {
    const change = state.update(entry(status, metadata));
    assert.ok(change);
    return change;
  };
  return { author, state, entry, write, [Symbol.dispose]: () => state.dispose() };
}

type EncodedChange = Parameters<typeof automerge.encodeChange>[0];
/** Automerge's types omit operations on lists. */
export type ForgedOperation = Omit<EncodedChange["ops"][number], "key"> & {
  key?: string;
  elemId?: string;
  insert?: boolean;
};
/** The input of Automerge's `encodeChange`. */
export type ForgedChange = Omit<EncodedChange, "ops"> & { ops: ForgedOperation[] };

/** Encodes an arbitrary change and signs it as `name`. */
export function forge(name: string, change: ForgedChange, actorOfLife = 1): SignedChange {
  const actor = createStandInSigner(peer(name)).actorOf(peer(name), actorOfLife);
  return signed(name, automerge.encodeChange({ ...change, actor } as EncodedChange), actorOfLife);
}

/** Signs arbitrary bytes as a change by `name`. */
export function signed(name: string, chunk: Uint8Array, actorOfLife = 1): SignedChange {
  const signer = createStandInSigner(peer(name));
  return {
    author: peer(name),
    incarnation: actorOfLife,
    public_key: signer.publicKey,
    change: chunk.toBase64(),
    signature: signer.sign(changeBytes(room(), chunk)),
  };
}

export function infoOf({ change }: SignedChange): ChangeInfo {
  return decodeChange(change) ?? assert.fail(change);
}

/** Returns the position of a change that follows `previous`. */
export function after(previous: SignedChange): Pick<ForgedChange, "seq" | "deps" | "startOp"> {
  const { hash, operations, seq, startOp } = infoOf(previous);
  return { seq: seq + 1, deps: [hash], startOp: startOp + operations.length };
}

/** Repairs a chunk's checksum, which is a prefix of the digest of the bytes after it. */
export function withChecksum(chunk: Uint8Array): Uint8Array {
  const copy = chunk.slice();
  copy.set(createHash("sha256").update(chunk.subarray(8)).digest().subarray(0, 4), 4);
  return copy;
}

/** A first change with no operations. */
export const EMPTY: ForgedChange = {
  actor: "",
  author: null,
  seq: 1,
  startOp: 2,
  time: 0,
  message: null,
  deps: [],
  ops: [],
};

/** Returns the numbers of applied and waiting changes. */
export function sizeOf({ size: { changes, waiting } }: RoomState): unknown {
  return { changes, waiting };
}

/** The operation that creates `evil`'s own entry. */
export const ownEntry = { action: "makeMap", obj: "1@00", key: "evil" } as const;

/**
 * A change that passes validation but cannot be applied, because its eight predecessors do not
 * exist.
 */
export const senselessDraft = { seq: 9, ops: [{ ...ownEntry, pred: [] }] };

/** Returns the Automerge actor ID of one of `name`'s incarnations. */
export function actorOf(name: string, incarnation = 1): string {
  return createStandInSigner(peer(name)).actorOf(peer(name), incarnation);
}
