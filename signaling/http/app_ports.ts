/** Declares the dependencies of the HTTP routes. */

import type { Hono } from "hono";
import type { RoomId } from "../../lib/base/id.ts";
import type { Log } from "../../lib/base/log.ts";
import type { Clock } from "../../lib/base/time.ts";
import type { AuthThrottle } from "../guard/auth_throttle.ts";
import type { SignalingLimits } from "../guard/limits.ts";
import type { RandomBytes } from "../identity/credential.ts";
import type { Identity } from "../identity/identity.ts";
import type { Meter } from "../metrics/metric_event.ts";
import type { Metrics } from "../metrics/metrics.ts";
import type { LiveRooms } from "../socket/socket_hub.ts";
import type { ContactLog } from "../guard/contact_log.ts";
import type { Store } from "../store/store.ts";
import type { AppEnv } from "./request.ts";

/** The HTTP side of the adapter for the Python original. */
export interface LegacyRoutes {
  newRoomId(randomBytes: RandomBytes): RoomId;
  addTo(app: Hono<AppEnv>, ports: AppPorts): void;
}

export interface AppPorts {
  readonly rooms: LiveRooms;
  /** Only on a server that has legacy rooms. */
  readonly legacy?: LegacyRoutes | undefined;
  readonly store: Store;
  readonly contacts: Pick<ContactLog, "note" | "read">;
  readonly identity: Identity;
  readonly clock: Clock;
  readonly randomBytes: RandomBytes;
  readonly log: Log;
  readonly meter: Meter;
  readonly metrics: Pick<Metrics, "contentType" | "text">;
  readonly limits: SignalingLimits;
  /** Shared with the WebSocket side, so that failures on both count together. */
  readonly authThrottle: AuthThrottle;
  /** The bearer token for `/metrics`. Without it, nobody can read them. */
  readonly metricsToken?: string | undefined;
  /** The server's external URL. Without it, the OpenAPI document uses relative URLs. */
  readonly publicUrl?: string | undefined;
}
