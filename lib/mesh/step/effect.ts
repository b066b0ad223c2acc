/** The effects that a `MeshNode` asks its runner to perform. */

import type { LinkId, PeerId, RequestId } from "../../base/id.ts";
import type { LogFields, LogLevel } from "../../base/log.ts";
import type { Instant } from "../../base/time.ts";
import type { MeshMessage } from "../../protocol/link/mesh_message.ts";
import type { SubscriberMessage } from "../../protocol/link/watch_message.ts";
import type { LinkSignal } from "../../protocol/signal/link_signal.ts";
import type { ToServer } from "../../protocol/signal/signal_message.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import type { Asker } from "./input.ts";

export type Effect =
  /** Send a message to a worker. */
  | { readonly type: "send"; readonly linkId: LinkId; readonly message: MeshMessage }
  /** Send a message to a watching client. The runner drops a client that does not read. */
  | {
    readonly type: "tell_subscriber";
    readonly linkId: LinkId;
    readonly message: SubscriberMessage;
  }
  /** Send a message to the server. Emitted only while it is reachable. */
  | { readonly type: "tell_server"; readonly message: ToServer }
  /** Offer a link to a peer. `link_opened` or `link_closed` must follow. */
  | {
    readonly type: "dial";
    readonly linkId: LinkId;
    readonly peerId: PeerId;
    readonly limitMs: number;
  }
  /** Answer a peer's offer. `link_opened` or `link_closed` must follow. */
  | {
    readonly type: "answer";
    readonly linkId: LinkId;
    readonly peerId: PeerId;
    /** Whether the offer appears to be a worker's. The peer is not authenticated yet. */
    readonly isWorker: boolean;
    readonly limitMs: number;
  }
  /** Pass a remote signal to a link. */
  | { readonly type: "deliver"; readonly linkId: LinkId; readonly signal: LinkSignal }
  /** Close a link. `link_closed` must follow. */
  | { readonly type: "drop"; readonly linkId: LinkId; readonly reason: string }
  /** Answer a worker query. */
  | {
    readonly type: "reply";
    readonly asker: Asker;
    readonly requestId: RequestId;
    readonly list: WorkerList;
  }
  /** Deliver `woke` at this time. Timers are never cancelled; a stale one has no effect. */
  | { readonly type: "wake"; readonly at: Instant }
  /** Another process has this worker's identity: exit with this message. The node is now inert. */
  | { readonly type: "stand_down"; readonly message: string }
  /** Write a log line. */
  | {
    readonly type: "log";
    readonly level: LogLevel;
    readonly message: string;
    readonly fields: LogFields;
  };
