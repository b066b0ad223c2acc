/** The inputs of a `MeshNode`. */

import type { JobId, LinkId, PeerId, RequestId } from "../../base/id.ts";
import type { Instant } from "../../base/time.ts";
import type { LinkSignal } from "../../protocol/signal/link_signal.ts";
import type { MeshMessage } from "../../protocol/link/mesh_message.ts";
import type { Needs } from "../../protocol/worker/queue_message.ts";
import type { ShownPass } from "../../protocol/member/pass.ts";
import type { Removal } from "../../protocol/member/removal.ts";
import type { Filters } from "../../protocol/worker/query.ts";
import type { FromServer } from "../../protocol/signal/signal_message.ts";
import type { Role } from "../../protocol/name/name.ts";
import type { Shares } from "../../protocol/worker/shares.ts";
import type { Metadata, Properties, SlotWork } from "../../protocol/worker/worker.ts";

/** The sender of a query, which determines the route of the answer. */
export type Asker =
  | { readonly by: "server"; readonly peerId: PeerId }
  | { readonly by: "link"; readonly peerId: PeerId; readonly linkId: LinkId };

export type Input =
  /** The process has started. */
  | { readonly type: "started" }
  /** A message from the server. */
  | { readonly type: "server_said"; readonly message: FromServer }
  /** The WebSocket to the server has closed. */
  | { readonly type: "server_lost" }
  /** A link has produced a signal for its other end. */
  | { readonly type: "link_signal"; readonly linkId: LinkId; readonly signal: LinkSignal }
  /** A link has completed its handshake. */
  | {
    readonly type: "link_opened";
    readonly linkId: LinkId;
    readonly peerId: PeerId;
    readonly role: Role;
    readonly incarnation: number;
    readonly metadata: Metadata;
  }
  /** A link has closed, or failed to open. */
  | {
    readonly type: "link_closed";
    readonly linkId: LinkId;
    readonly peerId: PeerId;
    readonly reason: string;
  }
  /** A message from a worker. */
  | {
    readonly type: "peer_said";
    readonly linkId: LinkId;
    readonly peerId: PeerId;
    readonly message: MeshMessage;
  }
  /** A peer sent a message of a type that this version does not know. */
  | { readonly type: "unknown_said" }
  /** A query for the room's workers. */
  | {
    readonly type: "asked";
    readonly asker: Asker;
    readonly requestId: RequestId;
    readonly filters: Filters;
  }
  /** The answer to a query on a client's link was sent, this long after the query arrived. */
  | { readonly type: "query_answered"; readonly tookMs: number }
  /** A client has started or renewed a subscription, and has these heads. */
  | {
    readonly type: "watched";
    readonly linkId: LinkId;
    readonly peerId: PeerId;
    readonly heads: readonly string[];
  }
  /** A watching client has queued a job. Idempotent. */
  | {
    readonly type: "queue_joined";
    readonly linkId: LinkId;
    readonly peerId: PeerId;
    /** The client's pass. Absent for the owner's invite. */
    readonly pass?: ShownPass | undefined;
    readonly jobId: JobId;
    readonly needs: Needs;
    /** This worker's wall-clock time, which becomes the request's `queued_at_ms`. */
    readonly wallMs: number;
  }
  /** A client has withdrawn a job from the queue. */
  | {
    readonly type: "queue_left";
    readonly linkId: LinkId;
    readonly peerId: PeerId;
    /** `undefined` for the room's owner, who may withdraw any job. */
    readonly pass: ShownPass | undefined;
    readonly jobId: JobId;
  }
  /** New fair-share data for ordering the queue. */
  | { readonly type: "shares_changed"; readonly shares: Shares }
  /** A client has declared these workers permanently gone. */
  | { readonly type: "forget_asked"; readonly peerIds: readonly PeerId[] }
  /**
   * The room's owner has revoked an invite. `peerIds` leave the quorum, and queued jobs of clients
   * revoked by any of `removals` end.
   */
  | {
    readonly type: "members_removed";
    readonly peerIds: readonly PeerId[];
    readonly removals: readonly Removal[];
  }
  /** The state of this worker's slots has changed. */
  | { readonly type: "status_changed"; readonly slots: readonly SlotWork[] }
  /** This worker's metadata has changed. */
  | {
    readonly type: "metadata_changed";
    readonly metadata: Metadata;
    /** The properties of each GPU, if it has several. */
    readonly gpus?: readonly Properties[] | undefined;
    /** The state of the slots, which may have changed too. */
    readonly slots?: readonly SlotWork[] | undefined;
  }
  /** A `wake` timer has fired. */
  | { readonly type: "woke"; readonly dueAt: Instant }
  /** The server has accepted a newer process with this worker's identity. */
  | { readonly type: "replaced" }
  /** The process is shutting down gracefully. */
  | { readonly type: "stopping" };
