/** What a `MeshNode` knows, for people, tests and simulations. A copy: changing it changes nothing. */

import type { PeerId } from "../../base/id.ts";
import type { Instant } from "../../base/time.ts";
import type { Waiting } from "../../protocol/worker/queue_message.ts";
import type { CurrentJob, WorkerEntry } from "../../protocol/worker/worker.ts";
import type { Election } from "../election/election.ts";
import type { DialTable, Retry } from "../links/dial_table.ts";
import type { LinkTable } from "../links/link_table.ts";
import type { Liveness } from "../membership/member.ts";
import type { Membership } from "../membership/membership.ts";
import type { Sharing } from "../queue/sharing.ts";
import type { RoomState } from "../replica/room_state.ts";
import type { RoomView } from "./room_view.ts";

/** The parts of a node that a view is made from. */
export interface MeshViewParts {
  readonly self: PeerId;
  readonly dials: DialTable;
  readonly election: Election;
  readonly links: LinkTable;
  readonly membership: Membership;
  readonly queue: Pick<MeshView, "held">;
  readonly roomView: RoomView;
  readonly server: { readonly reachable: boolean };
  readonly state: RoomState;
  readonly sharing: Sharing;
}

/** What one worker knows of its room. */
export interface MeshView {
  readonly self: PeerId;
  readonly admin: PeerId | undefined;
  readonly leads: boolean;
  readonly term: number;
  /** Whether another process is this worker by now: then this one has fallen silent. */
  readonly superseded: boolean;
  readonly partitioned: boolean;
  /** Whether it is registered with the signaling server. */
  readonly hasServer: boolean;
  /** For how long it has been cut off, in milliseconds; 0 where it is not. */
  readonly staleMs: number;
  readonly liveness: ReadonlyMap<PeerId, Liveness>;
  readonly links: readonly PeerId[];
  /** Whom it will dial again: `retry_tasks` in the log. */
  readonly retries: ReadonlyMap<PeerId, Retry>;
  readonly dialling: number;
  readonly entries: ReadonlyMap<PeerId, WorkerEntry>;
  /** The requests that wait in the room, in order. */
  readonly waiting: readonly Waiting[];
  /** The latest jobs that got their turn here with high priority. */
  readonly highTurns: Sharing["highTurns"];
  /** The jobs whose turn it is at this worker, by the free slots that are held for them. */
  readonly held: ReadonlyMap<number, CurrentJob>;
  readonly heads: readonly string[];
  /** Changes behind the room state, those that wait for one they build on, and the last operation. */
  readonly size: RoomState["size"];
}

/** What the parts know at `now`. */
export function viewOf(parts: MeshViewParts, superseded: boolean, now: Instant): MeshView {
  const { self, dials, election, links, membership, queue, roomView, state } = parts;
  const { partitionedSince } = election.majority;
  const liveness = [...membership.members].map((member) =>
    [member.peerId, membership.livenessOf(member, now)] as const
  );
  return {
    self,
    admin: election.admin,
    leads: election.leads,
    term: election.term,
    superseded,
    partitioned: partitionedSince !== undefined,
    hasServer: parts.server.reachable,
    staleMs: now - (partitionedSince ?? now),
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
