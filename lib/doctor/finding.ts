/** Defines the result of one check of `doctor`. */

import type { FailureKind } from "../base/failure.ts";

/** The component that was checked. */
export type Part =
  | "memory"
  | "server"
  | "clock"
  | "room"
  | "udp"
  | "workers"
  | "worker"
  | "relay"
  | "direct"
  | "webrtc"
  | "disk"
  | "mounts";

/** Measurements for scripts. Names end in their units. */
export interface Figures {
  readonly rtt_ms?: number;
  readonly mb_per_s?: number;
  readonly free_gb?: number;
  readonly nat?: "none" | "one_port" | "port_each" | "unknown";
}

interface Found {
  readonly part: Part;
  readonly message: string;
  readonly figures?: Figures;
}

/** The result of one check. */
export type Finding =
  | Found & { readonly result: "ok" }
  /** Not fatal. `next` suggests a fix. */
  | Found & { readonly result: "warning"; readonly next: string }
  | Found & { readonly result: "error"; readonly next: string; readonly kind: FailureKind };
