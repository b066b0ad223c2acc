/**
 * Selects the rooms that get a mesh, with its admin and room state, during a gradual rollout.
 */

import { createHash } from "node:crypto";
import type { RoomId } from "../../lib/base/id.ts";

export interface RegistryRollout {
  /** `ENABLE_ROOM_REGISTRY`: whether any room has one. */
  readonly isEnabled: boolean;
  /** The percentage of rooms that have one. */
  readonly percent: number;
}

/** All rooms. See docs/server_deployment.md#turn-off-the-mesh. */
export const EVERY_ROOM: RegistryRollout = { isEnabled: true, percent: 100 };

/**
 * Whether the room has a mesh. The answer is the same on every server and after a restart, and
 * raising `percent` never turns a room's mesh off.
 *
 * @throws {Error} If `percent` is not between 0 and 100.
 */
export function keepsRegistry(roomId: RoomId, { isEnabled, percent }: RegistryRollout): boolean {
  if (!(percent >= 0 && percent <= 100)) {
    throw new Error(`The share of rooms must be from 0 to 100 percent, not ${percent}`);
  }
  const digest = createHash("sha256").update(`registry ${roomId}`).digest();
  return isEnabled && digest.readUInt32BE(0) / 2 ** 32 * 100 < percent;
}
