/** Decides for how long a stored room is kept without workers. */

import type { StoredRoom } from "./store.ts";

/** The server's default lifetime, and the longest that it grants. */
export interface LifetimeLimits {
  readonly roomTtlSeconds: number;
  readonly roomTtlSecondsMax: number;
}

/**
 * Returns a room's lifetime in seconds. Earlier releases did not store it, and renewed every room by the
 * default. The span from creation to expiry is exact for a room that was never renewed, and is
 * otherwise longer, so no room expires sooner than it would have.
 */
export function lifetimeOf(room: StoredRoom, limits: LifetimeLimits): number {
  const span = (room.expires_at ?? Infinity) - room.created_at;
  return room.ttl_seconds ??
    Math.min(Math.max(span, limits.roomTtlSeconds), limits.roomTtlSecondsMax);
}
