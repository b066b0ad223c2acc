/** Lists every decoder of untrusted bytes for fuzzing. */

import { createHash } from "node:crypto";
import { AuthorDocument } from "../../../../../lib/mesh/replica/author_document.ts";
import { readChange } from "../../../../../lib/mesh/replica/automerge.ts";
import {
  encodeBye,
  encodeData,
  encodeMessage,
  FrameError,
  FrameReader,
} from "../../../../../lib/net/link/framing.ts";
import { Handshake } from "../../../../../lib/net/link/handshake.ts";
import { HelloError, type HelloSelf } from "../../../../../lib/net/link/hello.ts";
import { DirectionKey, NoiseError } from "../../../../../lib/net/link/noise.ts";
import { SealedFrames } from "../../../../../lib/net/link/sealed_frames.ts";
import { carriesData } from "../../../../../lib/net/link/webrtc/datagram_filter.ts";
import { loadAutomerge } from "../../../../../lib/net/room/automerge_module.ts";
import type { WorkerEntry } from "../../../../../lib/protocol/worker/worker.ts";
import { decodePicture, encodePicture } from "../../../../../lib/sleap/labels/sample/picture.ts";
import {
  describeContent,
  hdf5Bytes,
  isHdf5,
  isZip,
} from "../../../../../lib/sleap/labels/slp/signature.ts";
import { linkOf, selfOf } from "../../../../net/link/hello_self.ts";
import { bytesOf, makeZip } from "../../../../sleap/labels/archive/zip_maker.ts";
import { type Decoder, ofBytes } from "./decoder.ts";

const KEY = new Uint8Array(32).fill(7);
const FRAME_BYTES = 200;
/**
 * Offsets of an Automerge chunk's checksum and of the content that it covers
 * (automerge.org/automerge-binary-format-spec).
 */
const CHUNK = { checksumAt: 4, contentAt: 8 } as const;
const HDF5_HEAD = [137, 72, 68, 70, 13, 10, 26, 10, 2, 8, 8, 0, ...new Array<number>(52).fill(0)];

/** Returns the decoders, each with valid example inputs. */
export async function byteDecoders(): Promise<readonly Decoder[]> {
  await loadAutomerge();
  const self = selfOf("ada", "a");
  const handshake = (role: "offerer" | "answerer") =>
    new Handshake({
      self: role === "offerer" ? self : selfOf("bob", "b"),
      linkId: linkOf("trial.1"),
      role,
      expectedPeerId: undefined,
      certificates: undefined,
      frameBytesMax: FRAME_BYTES,
    });
  const [call = new Uint8Array()] = handshake("offerer").begin();
  const frames = [
    ...encodeMessage('{"type":"ping"}'.repeat(30), FRAME_BYTES),
    ...[...encodeData(3, 1e6, new Uint8Array(99), new Uint8Array(FRAME_BYTES))],
    encodeBye("Over"),
  ];
  const sealed = () => new SealedFrames(new DirectionKey(KEY), new DirectionKey(KEY));
  const reader = { frames: new FrameReader(1_000) };
  const archive = makeZip({
    entries: [{ name: "a/" }, { name: "a/b.txt", data: bytesOf("b".repeat(50)) }, { name: "c" }],
  });
  const writer = new AuthorDocument(0, "bb".repeat(16));
  const changes = [1, 2, 3].map((term) =>
    writer.change((draft) => {
      draft.nameAdmin(term);
      draft.replaceEntry(entryOf(self, term));
      draft.writeRow(self.peerId, "job-12345678", `{"term":${term}}`);
    })?.chunk ?? new Uint8Array()
  );
  const grey = { width: 8, height: 8, grey: new Float32Array(64) };
  return [
    ofBytes("a datagram", {
      examples: [Uint8Array.from([23, 254, 253, 0, 1, 0, 0, 0, 0, 0, 1, 0, 2, 9, 9])],
      read: carriesData,
    }),
    ofBytes("a frame", {
      examples: frames,
      read: (bytes) => {
        try {
          reader.frames.read(bytes);
        } catch (error) {
          // An error closes a real link, so start with a new reader.
          reader.frames = new FrameReader(1_000);
          throw error;
        }
      },
      mayThrow: [FrameError],
    }),
    ofBytes("the first word of a handshake", {
      examples: [call],
      read: (bytes) => handshake("answerer").read(bytes),
      mayThrow: [HelloError, FrameError],
      cost: 10,
    }),
    ofBytes("a sealed frame", {
      examples: frames.map((frame) => sealed().seal(frame)),
      read: (bytes) => sealed().open(bytes),
      mayThrow: [FrameError, NoiseError],
    }),
    ofBytes("a change to the room state", {
      examples: changes,
      read: (chunk) => {
        sign(chunk);
        const info = readChange(chunk);
        if (info === undefined) return;
        const document = new AuthorDocument(0);
        document.merge(info);
        document.entriesOf(self.peerId);
        document.rowsOf(self.peerId);
        document.free();
      },
      cost: 10,
    }),
    ofBytes("the first bytes of a file", {
      examples: [archive, Uint8Array.from(HDF5_HEAD)],
      read: (head) => [isHdf5(head), isZip(head), hdf5Bytes(head), describeContent(head)],
    }),
    ofBytes("a picture", {
      examples: [encodePicture(grey)],
      read: decodePicture,
      mayThrow: [Error, RangeError, TypeError],
      cost: 10,
    }),
  ];
}

function entryOf({ peerId, metadata }: HelloSelf, incarnation: number): WorkerEntry {
  return { peer_id: peerId, incarnation, status: "available", current_job: null, metadata };
}

/** Recomputes the checksum of a mutated Automerge chunk, as an attacker would. */
function sign(chunk: Uint8Array): void {
  if (chunk.length < CHUNK.contentAt) return;
  const digest = createHash("sha256").update(chunk.subarray(CHUNK.contentAt)).digest();
  chunk.set(digest.subarray(0, CHUNK.contentAt - CHUNK.checksumAt), CHUNK.checksumAt);
}
