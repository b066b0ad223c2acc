/** A snapshot of a `MeshNode`'s state, for status output, tests and simulations. */

import type { PeerId } from "../../base/id.ts";
import { type Instant, msBetween } from "../../base/time.ts";
import type { Waiting } from "../../protocol/worker/queue_message.ts";
import type { CurrentJob, WorkerEntry } from "../../protocol/worker/worker.ts";
import type { Election } from "../election/election.ts";
import type { Quorum } from "../election/quorum.ts";
import type { DialTable, Retry } from "../links/dial_table.ts";
import type { LinkTable } from "../links/link_table.ts";
import type { Liveness } from "../membership/member.ts";
import type { Membership } from "../membership/membership.ts";
import type { ServerView } from "../membership/server_view.ts";
import type { Sharing } from "../queue/sharing.ts";
import type { RoomState } from "../replica/room_state.ts";
import type { RoomView } from "./room_view.ts";

export interface MeshViewParts {
  readonly self: PeerId;
  readonly dials: DialTable;
  readonly election: Election;
  readonly links: LinkTable;
  readonly membership: Membership;
  readonly queue: Pick<MeshView, "held">;
  readonly roomView: RoomView;
  readonly server: Pick<ServerView, "reachable" | "freshRecord">;
  readonly state: RoomState;
  readonly sharing: Sharing;
}

/** One worker's view of its room. */
export interface MeshView {
  readonly self: PeerId;
  readonly admin: PeerId | undefined;
  readonly leads: boolean;
  readonly term: number;
  /** Whether another process has taken over this identity, which makes this node inert. */
  readonly superseded: boolean;
  readonly quorum: Quorum;
  /** Whether it has no quorum. */
  readonly partitioned: boolean;
  /** Whether it is registered with the signaling server. */
  readonly hasServer: boolean;
  /**
   * Whether it has no quorum, and the server has not answered for some seconds either. An open socket
   * proves nothing, because it can die silently.
   */
  readonly isCutOff: boolean;
  /** How long it has been partitioned, or 0. */
  readonly staleMs: number;
  readonly liveness: ReadonlyMap<PeerId, Liveness>;
  readonly links: readonly PeerId[];
  /** The scheduled redials. The log counts these as `retry_tasks`. */
  readonly retries: ReadonlyMap<PeerId, Retry>;
  readonly dialling: number;
  readonly entries: ReadonlyMap<PeerId, WorkerEntry>;
  /** The room's queued requests, in order. */
  readonly waiting: readonly Waiting[];
  /** The latest jobs that got a reservation here with high priority. */
  readonly highTurns: Sharing["highTurns"];
  /** The jobs that this worker's free slots are reserved for, by slot. */
  readonly held: ReadonlyMap<number, CurrentJob>;
  readonly heads: readonly string[];
  /** The numbers of stored and buffered changes, and the highest operation counter. */
  readonly size: RoomState["size"];
}

/** Takes a snapshot at `now`. */
export function viewOf(parts: MeshViewParts, superseded: boolean, now: Instant): MeshView {
  const { self, dials, election, links, membership, queue, roomView, state } = parts;
  const { partitionedSince } = election;
  const liveness = [...membership.members].map((member) =>
    [member.peerId, membership.livenessOf(member, now)] as const
  );
  return {
    self,
    admin: election.admin,
    leads: election.leads,
    term: election.term,
    superseded,
    quorum: election.quorum,
    partitioned: partitionedSince !== undefined,
    hasServer: parts.server.reachable,
    isCutOff: partitionedSince !== undefined && parts.server.freshRecord(now) === undefined,
    staleMs: msBetween(partitionedSince ?? now, now),
    liveness: new Map(liveness),
    links: links.peers,
    retries: new Map(dials.retries),
    dialling: dials.dialling,
    entries: state.entries,
    highTurns: parts.sharing.highTurns,
    waiting: roomView.waiting(now),
    held: queue.held,
    heads: state.heads,
    size: state.size,
  };
}
