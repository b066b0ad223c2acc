/** Constructs and wires the components of a `MeshNode`. */

import type { PeerId } from "../base/id.ts";
import type { Random } from "../base/random.ts";
import type { Metadata, Properties } from "../protocol/worker/worker.ts";
import { AdminDuties } from "./admin_duties.ts";
import { Compaction } from "./compaction.ts";
import { Election } from "./election/election.ts";
import { Heartbeats } from "./heartbeats.ts";
import { DialTable } from "./links/dial_table.ts";
import { Dialler } from "./links/dialler.ts";
import { FailureDetector } from "./links/failure_detector.ts";
import { Formation } from "./links/formation.ts";
import { LinkTable } from "./links/link_table.ts";
import { Roster } from "./links/roster.ts";
import { SignalRouter } from "./links/signal_router.ts";
import { SilentLinks } from "./links/silent_links.ts";
import { Membership } from "./membership/membership.ts";
import { ServerView } from "./membership/server_view.ts";
import { MeshTally } from "./mesh_tally.ts";
import { PeerListener } from "./peer_listener.ts";
import { Queue } from "./queue.ts";
import { Sharing } from "./queue/sharing.ts";
import type { Author } from "./replica/author.ts";
import { OwnEntry } from "./replica/own_entry.ts";
import { RoomState } from "./replica/room_state.ts";
import { StateSync } from "./replica/state_sync.ts";
import { ServerListener } from "./server_listener.ts";
import { Outbox } from "./step/outbox.ts";
import { linkSilenceMs, MESH_TIMING, type MeshTiming, validateTiming } from "./step/timing.ts";
import { RoomView } from "./view/room_view.ts";
import { Subscribers } from "./view/subscribers.ts";
import { WorkerQueries } from "./view/worker_queries.ts";

/**
 * Missed server pings before its view stops counting. Higher: a minority keeps its admin longer on
 * a dead socket; lower: a slow server cannot be a witness.
 */
const SERVER_PINGS_MISSED_MAX = 3;

/** A node's identity and dependencies. */
export interface NodeOptions extends Author {
  /** Must be higher than that of any earlier process of this peer. */
  readonly incarnation: number;
  readonly metadata: Metadata;
  /** The properties of each GPU, if it has several. */
  readonly gpus?: readonly Properties[] | undefined;
  readonly random: Random;
  readonly timing?: MeshTiming;
}

/** The components of one node. */
export interface Parts {
  readonly self: PeerId;
  readonly incarnation: number;
  readonly timing: MeshTiming;
  readonly own: OwnEntry;
  readonly links: LinkTable;
  readonly server: ServerView;
  readonly outbox: Outbox;
  readonly membership: Membership;
  readonly dials: DialTable;
  readonly election: Election;
  readonly state: RoomState;
  readonly sharing: Sharing;
  readonly sync: StateSync;
  readonly compaction: Compaction;
  readonly signalRouter: SignalRouter;
  readonly silentLinks: SilentLinks;
  readonly dialler: Dialler;
  readonly roster: Roster;
  readonly heartbeats: Heartbeats;
  readonly adminDuties: AdminDuties;
  readonly workerQueries: WorkerQueries;
  readonly roomView: RoomView;
  readonly subscribers: Subscribers;
  readonly formation: Formation;
  readonly tally: MeshTally;
  readonly failureDetector: FailureDetector;
  readonly queue: Queue;
  readonly peerListener: PeerListener;
  readonly serverListener: ServerListener;
}

/**
 * Creates the components of a node.
 *
 * @throws {Error} If the timing values are inconsistent.
 */
export function createParts(options: NodeOptions): Parts {
  const timing = validateTiming(options.timing ?? MESH_TIMING);
  const { peerId: self, incarnation } = options;
  const info = {
    self,
    incarnation,
    timing,
    own: new OwnEntry(options),
    links: new LinkTable(),
    server: new ServerView({
      freshMs: SERVER_PINGS_MISSED_MAX * timing.heartbeatMs,
      pingMs: timing.heartbeatMs,
    }),
    outbox: new Outbox(),
    sharing: new Sharing(),
    membership: new Membership(timing),
    dials: new DialTable(self, timing, options.random),
    election: new Election(self, timing),
    state: RoomState.create(options),
  };
  const { links, outbox, state } = info;
  const failureDetector = new FailureDetector(links, outbox);
  const signalRouter = new SignalRouter({ ...info, answerMs: Math.max(...timing.dialMs) });
  const introductionMs = timing.dialMs[0] ?? 0;
  const roster = new Roster({ ...info, failureDetector, introductionMs });
  const sync = new StateSync({ state, links, roster, outbox, fetchMs: timing.fetchMs });
  const roomView = new RoomView(info);
  const heartbeats = new Heartbeats(info);
  const actors = { ...info, failureDetector, sync, signalRouter, roster, heartbeats };
  const subscribers = new Subscribers({ ...info, roomView, heartbeatMs: timing.heartbeatMs });
  return {
    ...actors,
    roomView,
    silentLinks: new SilentLinks({ ...actors, silenceMs: linkSilenceMs(timing) }),
    dialler: new Dialler({
      ...info,
      signalRouter,
      introductionMs,
      limitsTried: timing.dialMs.length,
    }),
    adminDuties: new AdminDuties({ ...actors, deadVoterGraceMs: timing.deadVoterGraceMs }),
    workerQueries: new WorkerQueries({ ...info, roomView }),
    subscribers,
    queue: new Queue({ ...actors, roomView, subscribers }),
    compaction: new Compaction(actors),
    formation: new Formation(info),
    tally: new MeshTally(info),
    peerListener: new PeerListener({ ...actors, suspicionMs: timing.quietMs }),
    serverListener: new ServerListener(actors),
  };
}
