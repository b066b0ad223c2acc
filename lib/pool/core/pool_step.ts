/** Defines the inputs and effects of the `Pool` state machine. */

import type { PeerId } from "../../base/id.ts";
import type { Allocation } from "./allocation.ts";
import type { RoomSnapshot } from "./demand.ts";

export type PoolInput =
  /** Arrives about once a second, and only after every earlier request has been answered. */
  | { readonly type: "tick"; readonly room: RoomSnapshot }
  /** The pool's active and recently ended allocations. */
  | { readonly type: "listed"; readonly allocations: readonly Allocation[] }
  | { readonly type: "submitted"; readonly id: string; readonly seat: number }
  | { readonly type: "cancelled"; readonly id: string }
  /** A submission was refused because the user has as many jobs as the scheduler allows. */
  | { readonly type: "limited"; readonly reason: string }
  /** The request may still have taken effect, for example after a timeout. */
  | { readonly type: "failed"; readonly request: SchedulerRequest; readonly reason: string };

/** A request to the scheduler. */
export type SchedulerRequest =
  | { readonly type: "list" }
  | { readonly type: "submit"; readonly seat: number }
  /** Must do nothing if the allocation has started in the meantime. */
  | { readonly type: "cancel"; readonly id: string };

export type PoolEffect =
  | SchedulerRequest
  /** Tells the room that these workers are permanently gone. */
  | { readonly type: "forget"; readonly peerIds: readonly PeerId[] }
  | {
    readonly type: "log";
    readonly level: "info" | "warning";
    readonly event: string;
    readonly message: string;
  };
