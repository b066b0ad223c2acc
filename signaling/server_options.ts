/** Defines the settings of a signaling server. */

import type { LinkHelp } from "../lib/protocol/signal/ice_server.ts";
import type { ClusterOptions } from "./cluster_member.ts";
import type { SignalingLimits } from "./guard/limits.ts";
import type { Tls } from "./http/listener.ts";
import type { IdentityChoice } from "./identity/open_identity.ts";
import type { RegistryRollout } from "./rooms/rollout.ts";
import type { StoreChoice } from "./store/open_store.ts";

export interface SignalingOptions {
  readonly hostname: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** Holds the local identity's keys and the `sqlite` store. Created if it is missing. */
  readonly dataFolder: string;
  /** Returns why the `sqlite` store must not use that folder now, if that is so. */
  readonly folderFault?: () => string | undefined;
  readonly store: "sqlite" | "memory" | Extract<StoreChoice, { kind: "dynamodb" | "redis" }>;
  /** The cluster to join. Its servers must also share the store. */
  readonly cluster?: ClusterOptions | undefined;
  /** The identity provider for creating rooms. Default: the server's own keys. */
  readonly identity?: Extract<IdentityChoice, { kind: "cognito" }> | undefined;
  /** Selects the rooms that have a mesh. Default: all. */
  readonly rollout?: RegistryRollout;
  readonly tls?: Tls | undefined;
  /** The server's external URL, if it differs from the listening address. */
  readonly publicUrl?: string | undefined;
  /** The bearer token for `/metrics`. Without it, nobody can read them. */
  readonly metricsToken?: string | undefined;
  /** Whether the server is behind a trusted proxy, whose `X-Forwarded-For` header it uses. */
  readonly isProxied?: boolean;
  /** The UDP port for STUN. 0 picks a free port. Default: no STUN. */
  readonly stunPort?: number | undefined;
  /** STUN and TURN servers that are announced to every peer. */
  readonly iceServers?: LinkHelp["ice_servers"];
  /** Whether rooms created without `token_key` admit the Python original. Not for a cluster. */
  readonly hasLegacyRooms?: boolean;
  /** Overrides of the default limits. */
  readonly limits?: Partial<SignalingLimits>;
  /** Aborts the wait to join a cluster. */
  readonly signal?: AbortSignal;
}
