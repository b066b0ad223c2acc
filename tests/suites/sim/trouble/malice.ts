/**
 * Generates the messages of a malicious room member, which has a valid key and imitates a worker.
 */

import * as automerge from "@automerge/automerge/slim";
import {
  isLinkId,
  isPeerId,
  isRequestId,
  type PeerId,
  type RoomId,
} from "../../../../lib/base/id.ts";
import { KNOWN_WORKERS_MAX } from "../../../../lib/base/limits.ts";
import { below, type Random } from "../../../../lib/base/random.ts";
import { changeBytes } from "../../../../lib/mesh/replica/author.ts";
import { TERM_JUMP_MAX } from "../../../../lib/protocol/signal/signal_message.ts";
import { WORKERS_OBJECT } from "../../../../lib/mesh/replica/automerge.ts";
import type { Signer } from "../../../../lib/mesh/replica/signer.ts";
import {
  type HeardWorker,
  type Heartbeat,
  NO_REPORT,
} from "../../../../lib/protocol/link/heartbeat.ts";
import type {
  MeshMessage,
  PeerInfo,
  SignedChange,
} from "../../../../lib/protocol/link/mesh_message.ts";
import { atBirth } from "../base/birth.ts";
import { createStandInSigner } from "../base/stand_in_signer.ts";

/** The liar, its victim, and what the liar knows about the room. */
export interface Scene {
  readonly roomId: RoomId;
  readonly liar: PeerId;
  readonly victim: PeerId;
  readonly victimLife: number;
  /** A third worker to lie about. `thirdLife` is its latest incarnation. */
  readonly third: PeerId;
  readonly thirdLife: number;
  /** The liar's current term. */
  readonly term: number;
  readonly random: Random;
}

/**
 * An incarnation that the liar never had, so that forged changes do not conflict with its real
 * ones.
 */
const FALSE_LIFE = 7;
/** A base64 length that passes the schema but exceeds the size limit of a change. */
const OVERSIZED_LENGTH = 45_000;

/** The generators of malicious messages. */
export const MALICE: readonly ((scene: Scene) => MeshMessage)[] = [
  forgedSender,
  forgedAuthor,
  forgedActor,
  othersEntry,
  insideAnothersEntry,
  oversized,
  senseless,
  lastNumbers,
  waitsForNothing,
  absurdTerm,
  farTerm,
  nextTerm,
  laterLife,
  falseList,
  deadThatLives,
  livingThatIsSilent,
  falseProbe,
  falseLeave,
  laterRoom,
  inventedWorkers,
];

/** Draws one malicious message. */
export function drawMalice(scene: Scene): MeshMessage {
  const kind = MALICE[below(MALICE.length, scene.random)] ?? forgedSender;
  return kind(scene);
}

function forgedSender({ third, victim, random }: Scene): MeshMessage {
  const link_id = `liar${below(1e9, random)}`;
  if (!isLinkId(link_id)) throw new Error(`Expected a link id, got ${link_id}`);
  const offer = { type: "offer", sdp: "of nobody" } as const;
  return { type: "mesh_offer", from_peer_id: third, to_peer_id: victim, link_id, offer };
}

function forgedAuthor(scene: Scene): MeshMessage {
  const change = written(scene, entryOf(scene.third, 1), FALSE_LIFE);
  return broadcast({ ...change, author: scene.third });
}

function forgedActor(scene: Scene): MeshMessage {
  const actor = createStandInSigner(scene.third).actorOf(scene.third, FALSE_LIFE);
  return broadcast(written(scene, entryOf(scene.liar, 1), FALSE_LIFE, actor));
}

function othersEntry(scene: Scene): MeshMessage {
  return broadcast(written(scene, entryOf(scene.third, 1), FALSE_LIFE));
}

function insideAnothersEntry(scene: Scene): MeshMessage {
  const object = `2@${createStandInSigner(scene.third).actorOf(scene.third, FALSE_LIFE)}`;
  const ops: Operations = [
    { action: "set", obj: object, key: "status", value: "left", pred: [] },
  ];
  return broadcast(written(scene, { seq: 1, ops }, FALSE_LIFE));
}

function oversized(scene: Scene): MeshMessage {
  const change = written(scene, entryOf(scene.liar, 1), FALSE_LIFE);
  return broadcast({ ...change, change: "A".repeat(OVERSIZED_LENGTH) });
}

/** A change whose eight predecessors do not exist, which is discovered only while applying it. */
function senseless(scene: Scene): MeshMessage {
  return broadcast(written(scene, entryOf(scene.liar, 9), FALSE_LIFE));
}

/** A change that would leave no operation numbers for later changes. */
function lastNumbers(scene: Scene): MeshMessage {
  const startOp = 2 ** 32 - 2;
  return broadcast(written(scene, { ...entryOf(scene.liar, 1), startOp }, FALSE_LIFE));
}

/** Changes that depend on nonexistent ones, and so wait forever. */
function waitsForNothing(scene: Scene): MeshMessage {
  const changes = Array.from({ length: 64 }, (_, index) => {
    const nothing = below(2 ** 32, scene.random).toString(16).padStart(64, "0");
    const draft = entryOf(scene.liar, index + 1);
    return written(scene, { ...draft, deps: [nothing] }, FALSE_LIFE);
  });
  return { type: "state_broadcast", changes };
}

/** A term so high that no claim could exceed it. */
function absurdTerm(scene: Scene): MeshMessage {
  return beat({ ...scene, term: Number.MAX_SAFE_INTEGER }, {});
}

/**
 * The largest jump that the server would grant. If workers accepted it twice, the server would
 * refuse all their claims.
 */
function farTerm({ term, ...scene }: Scene): MeshMessage {
  return beat({ ...scene, term: term + TERM_JUMP_MAX }, {});
}

/** A claim to lead a term that the server never granted. */
function nextTerm({ term, ...scene }: Scene): MeshMessage {
  return beat({ ...scene, term: term + 1 }, { admin_peer_id: scene.liar });
}

/**
 * An invented incarnation of a third worker. A victim that believed it would drop the link to the
 * real one.
 */
function laterLife({ third }: Scene): MeshMessage {
  return { type: "mesh_peer_joined", peer: invented(third) };
}

/** A peer list like the admin's, with invented incarnations. */
function falseList({ third, victim }: Scene): MeshMessage {
  const peers = [third, victim].map(invented);
  return { type: "mesh_peer_list", peer_ids: [third, victim], peer_metadata: {}, peers };
}

/** A claim to have just heard the third worker, whether or not it is alive. */
function deadThatLives(scene: Scene): MeshMessage {
  return beat(scene, { heard: [heardOf(scene.third, scene.thirdLife)] });
}

/** A claim to suspect both the third worker and the victim. */
function livingThatIsSilent(scene: Scene): MeshMessage {
  return beat(scene, { suspects: [scene.third, scene.victim] });
}

/** An unsolicited probe result for the third worker. */
function falseProbe({ third, thirdLife, random }: Scene): MeshMessage {
  const request_id = `probe-${below(1_000, random)}`;
  if (!isRequestId(request_id)) throw new Error(`Expected a request id, got ${request_id}`);
  return { type: "probe_result", request_id, target_peer_id: third, incarnation: thirdLife };
}

/** A goodbye from an incarnation that the liar never had. */
function falseLeave(): MeshMessage {
  return { type: "leave", incarnation: FALSE_LIFE };
}

/** A claim to be partitioned from a room that agreed on its voters in a later term. */
function laterRoom({ term, ...scene }: Scene): MeshMessage {
  return beat({ ...scene, term: term + 1 }, { agreed_term: term + 1, partitioned: true });
}

/** Enough invented workers to fill the membership table. */
function inventedWorkers({ random }: Scene): MeshMessage {
  const peers = Array.from({ length: KNOWN_WORKERS_MAX }, () => {
    const name = `nobody${below(1e6, random)}`;
    if (!isPeerId(name)) throw new Error(`Expected a peer id, got ${name}`);
    return invented(name);
  });
  const peer_ids = peers.map(({ peer_id }) => peer_id);
  return { type: "mesh_peer_list", peer_ids, peer_metadata: {}, peers };
}

function invented(peer_id: PeerId): PeerInfo {
  return { peer_id, incarnation: 1e9, metadata: { tags: [], properties: { gpu_memory_mb: 1e9 } } };
}

function heardOf(peer_id: PeerId, incarnation: number): HeardWorker {
  return { peer_id, incarnation, direct: true };
}

/**
 * Builds a heartbeat that contains `lie`. It reports the victim as heard, or the victim would drop
 * the link.
 */
function beat({ term, victim, victimLife }: Scene, lie: Partial<Heartbeat>): MeshMessage {
  const heard = [heardOf(victim, victimLife), ...lie.heard ?? []];
  return { type: "heartbeat", ...NO_REPORT, term, ages: heard.map(() => 0), ...lie, heard };
}

type Operations = Parameters<typeof automerge.encodeChange>[0]["ops"];
interface Draft {
  readonly seq: number;
  /**
   * The dependencies and the first operation number, if they differ from those of a first change.
   */
  readonly deps?: string[];
  readonly startOp?: number;
  readonly ops: Operations;
}

function entryOf(owner: PeerId, seq: number): Draft {
  return { seq, ops: [{ action: "makeMap", obj: WORKERS_OBJECT, key: owner, pred: [] }] };
}

function written(scene: Scene, draft: Draft, life: number, actor?: string): SignedChange {
  const { liar, roomId } = scene;
  const signer: Signer = createStandInSigner(liar);
  const chunk = automerge.encodeChange({
    ...atBirth(),
    ...draft,
    actor: actor ?? signer.actorOf(liar, life),
    author: null,
    time: 0,
    message: null,
  });
  return {
    author: liar,
    incarnation: life,
    public_key: signer.publicKey,
    change: chunk.toBase64(),
    signature: signer.sign(changeBytes(roomId, chunk)),
  };
}

function broadcast(change: SignedChange): MeshMessage {
  return { type: "state_broadcast", changes: [change] };
}
