/** Defines the dependencies of a simulated worker. */

import type { PeerId, RoomId } from "../../../../lib/base/id.ts";
import type { Random } from "../../../../lib/base/random.ts";
import type { MeshNode, NodeOptions } from "../../../../lib/mesh/node.ts";
import type { Effect } from "../../../../lib/mesh/step/effect.ts";
import type { Input } from "../../../../lib/mesh/step/input.ts";
import type { Reconnection } from "../../../../lib/net/core/reconnection.ts";
import type { Metadata, Properties } from "../../../../lib/protocol/worker/worker.ts";
import type { Timeline } from "../base/timeline.ts";
import type { LinkLayer } from "../network/link_layer.ts";
import type { SignalServer } from "../network/signal_server.ts";
import type { WireCheck } from "../network/wire_check.ts";
import type { WorkerLife } from "./worker_life.ts";
import type { Workshop } from "./workshop.ts";

/** The part of `MeshNode` that a simulation uses. */
export type SimulatedNode = Pick<
  MeshNode,
  "step" | "view" | "serverMetadata" | "entries" | "refusalOf" | "dispose"
>;
/** Creates a node: the real one, or one with a planted fault. */
export type NodeFactory = (options: NodeOptions) => SimulatedNode;

/** Watches every step of every worker. */
export interface Watcher {
  stepped(life: WorkerLife, input: Input, effects: readonly Effect[]): void;
}

/** The environment that all simulated workers share. */
export interface Surroundings {
  readonly timeline: Timeline;
  readonly links: LinkLayer;
  readonly server: SignalServer;
  readonly wire: WireCheck;
  readonly random: Random;
  readonly watcher: Watcher;
  readonly createNode: NodeFactory;
  readonly Reconnection: typeof Reconnection;
  /** Whether workers can reach each other's ports. */
  readonly hasPorts: boolean;
  /** Returns the process that listens at a machine's port. */
  readonly listenerAt: (worker: PeerId) => WorkerLife | undefined;
  readonly roomId: RoomId;
  /** Runs jobs. Absent in a room without jobs. */
  readonly workshop: Workshop | undefined;
  /** Called when a worker writes a change to the room state. */
  readonly changeWritten: () => void;
}

/** The identity and hardware of one worker incarnation. */
export interface Person {
  readonly peerId: PeerId;
  readonly incarnation: number;
  readonly metadata: Metadata;
  readonly gpus: readonly Properties[];
}
