/** Defines the signaling server's limits, and the cost of raising or lowering each. */

import { CLIENTS_MAX, ROOMS_PER_OWNER_MAX, WORKERS_MAX } from "../../lib/base/limits.ts";
import { DAY_MS, HOUR_MS, SECOND_MS } from "../../lib/base/time.ts";
import type { AuthThrottleLimits } from "./auth_throttle.ts";
import type { OverloadLimits } from "./overload.ts";
import type { BucketLimits } from "../../lib/base/bucket.ts";
import type { RelayLimits } from "../relay/link_relay.ts";

/** The server's quotas and timeouts. */
export interface SignalingLimits extends AuthThrottleLimits, OverloadLimits, RelayLimits {
  /**
   * Time to register after a socket opens. Higher: strangers hold sockets. Lower: slow machines
   * fail.
   */
  readonly registerMs: number;
  /**
   * Higher: dead peers are noticed later. Lower: more idle traffic. A worker pings the server
   * sooner than this, and is then not pinged itself.
   */
  readonly pingIntervalMs: number;
  /** Time without a frame before a socket is closed. Lower: overloaded peers are dropped. */
  readonly silenceMs: number;
  /** Interval between checks of the timeouts above. Higher: they are less precise. */
  readonly tickMs: number;
  /** Unsent bytes at which a socket is closed. Lower: slow connections are cut off. */
  readonly bufferedBytesMax: number;
  /** Open sockets. Higher: more memory. Lower: peers are refused. */
  readonly socketsMax: number;
  /** Open sockets per address. Lower: a large lab behind one address is refused. */
  readonly socketsPerAddressMax: number;
  /** New sockets per address. Lower: a large lab reconnects more slowly after a restart. */
  readonly openings: BucketLimits;
  /** HTTP requests per address. Higher: one caller can use more CPU. */
  readonly requests: BucketLimits;
  /**
   * Unsent bytes of all sockets, above which the slowest readers are closed. Otherwise an attacker
   * with its own rooms could hold {@linkcode bufferedBytesMax} on each of its sockets.
   */
  readonly bufferedBytesTotalMax: number;
  /**
   * Frames per socket. If a frame makes the server send several, the extra ones count too. When ten
   * workers join, that takes a few hundred at once.
   */
  readonly frames: BucketLimits;
  /**
   * Bytes per socket. If a frame makes the server send more than its size, the excess counts too.
   */
  readonly bytes: BucketLimits;
  /** Sign-ins and new rooms per address. */
  readonly creations: BucketLimits;
  /** Log entries per message. Lower: a flood grows the log less, but more is omitted. */
  readonly notices: BucketLimits;
  /** Extensions per room. Lower: a lab that extends its room manually must wait. */
  readonly extensions: BucketLimits;
  /** Size of an HTTP request body. */
  readonly bodyBytesMax: number;
  /** Time for a whole HTTP request. Higher: strangers hold connections. Lower: slow ones fail. */
  readonly requestMs: number;
  /**
   * Open TCP connections. Higher: more memory. Lower: peers are refused before they authenticate.
   */
  readonly connectionsMax: number;
  /**
   * Open TCP connections per address that are not WebSockets. A silent client holds one for
   * {@linkcode requestMs}. Not enforced behind a trusted proxy, where all have one address. Higher:
   * one caller fills {@linkcode connectionsMax} sooner. Lower: a lab behind one address waits.
   */
  readonly pendingPerAddressMax: number;
  /** Interval between checks that the port accepts connections. Higher: slower recovery. */
  readonly probeMs: number;
  /** Time that `/ready` waits for the store. */
  readonly readyMs: number;
  /** Stored rooms. Higher: strangers can fill the disk. Lower: labs are refused. */
  readonly roomsMax: number;
  /** Rooms per owner, including permanent ones. Lower: a lab with many must delete some first. */
  readonly roomsPerOwnerMax: number;
  /** Default lifetime of a room without workers. */
  readonly roomTtlSeconds: number;
  /** Longest lifetime that a room can be given, apart from "never". */
  readonly roomTtlSecondsMax: number;
  /**
   * Longest interval between renewals of a room with workers. Must be below {@linkcode roomTtlSeconds}.
   */
  readonly keepMs: number;
  /** Interval between deletions of expired rooms. */
  readonly sweepMs: number;
  /**
   * Delay between a room's expiry and its deletion. Nobody can join meanwhile. Higher: rooms
   * survive a clock that is further ahead. Lower: abandoned rooms free their disk space sooner.
   */
  readonly sweepGraceSeconds: number;
  /** The delay after which a stopping server tells peers to reconnect. */
  readonly retryAfterMs: number;
  /** The delay after which refused workers retry during an overload. Lower: retries add more load. */
  readonly overloadRetryMs: number;
  /** Time for a peer to answer a close frame. Higher: strangers hold closed sockets for longer. */
  readonly closeMs: number;
  /** Time that shutdown waits for each of sockets, requests and the store. */
  readonly stopMs: number;
  /** Time for all peers to move to other servers. Higher: a sleeping peer delays an update more. */
  readonly handOverMs: number;
  /**
   * Bytes sent to other servers and not yet read. One room gets at most half. Higher: a flood
   * delays other rooms and the lease. Lower: a large room whose workers all join at once must
   * retry.
   */
  readonly busBytesMax: number;
}

/** The default limits. */
export const SIGNALING_LIMITS: SignalingLimits = {
  registerMs: 10 * SECOND_MS,
  pingIntervalMs: 20 * SECOND_MS,
  silenceMs: 60 * SECOND_MS,
  tickMs: SECOND_MS,
  bufferedBytesMax: 1024 * 1024,
  socketsMax: 10_000,
  socketsPerAddressMax: 2_000,
  openings: { capacity: 4_000, perSecond: 100 },
  requests: { capacity: 2_000, perSecond: 100 },
  bufferedBytesTotalMax: 64 * 1024 * 1024,
  frames: { capacity: 2_000, perSecond: 200 },
  bytes: { capacity: 8 * 1024 * 1024, perSecond: 1024 * 1024 },
  creations: { capacity: 200, perSecond: 1 },
  notices: { capacity: 1_000, perSecond: 10 },
  extensions: { capacity: 20, perSecond: 1 / 60 },
  authFailures: { capacity: 20, perSecond: 0.2 },
  authFailuresPerAddress: { capacity: 200, perSecond: 2 },
  bodyBytesMax: 64 * 1024,
  requestMs: 10 * SECOND_MS,
  connectionsMax: 15_000,
  pendingPerAddressMax: 500,
  probeMs: 10 * SECOND_MS,
  readyMs: 2 * SECOND_MS,
  roomsMax: 10_000,
  roomsPerOwnerMax: ROOMS_PER_OWNER_MAX,
  roomTtlSeconds: 2 * 60 * 60,
  roomTtlSecondsMax: 366 * 24 * 60 * 60,
  keepMs: HOUR_MS,
  sweepMs: HOUR_MS,
  sweepGraceSeconds: DAY_MS / SECOND_MS,
  retryAfterMs: SECOND_MS,
  overloadRetryMs: 10 * SECOND_MS,
  overloadWorkersMin: 1_000,
  closeMs: 2 * SECOND_MS,
  stopMs: 2 * SECOND_MS,
  handOverMs: 15 * SECOND_MS,
  busBytesMax: 8 * 1024 * 1024,
  relayOpenMs: 10 * SECOND_MS,
  relayIdleMs: 60 * SECOND_MS,
  // A full mesh, and two links for each client: 696.
  relaysPerRoomMax: WORKERS_MAX * (WORKERS_MAX - 1) / 2 + 2 * CLIENTS_MAX,
  relaysPerAddressMax: 800,
  relaysMax: 2_500,
  relayBufferedBytesMax: 256 * 1024,
  relayFrameBytesMin: 16 * 1024,
  relayWaitingBytesMax: 32 * 1024 * 1024,
  relayWaitingBytesTotalMax: 256 * 1024 * 1024,
  relayBytesPerSecond: 1_000_000_000,
  relayFramesPerSecond: 60_000,
};

/**
 * Applies `changes` to the default limits.
 *
 * @throws {Error} If a limit is not positive, or two conflict.
 */
export function limitsWith(changes: Partial<SignalingLimits>): SignalingLimits {
  const limits = { ...SIGNALING_LIMITS, ...changes };
  for (const [name, value] of Object.entries(limits)) {
    const numbers = typeof value === "number" ? [value] : [value.capacity, value.perSecond];
    if (!numbers.every((number) => Number.isFinite(number) && number > 0)) {
      throw new Error(`${name} must be positive, not ${numbers.join(" and ")}`);
    }
  }
  if (limits.silenceMs <= limits.pingIntervalMs) {
    throw new Error(
      `silenceMs must be above pingIntervalMs (${limits.pingIntervalMs}), not ` +
        `${limits.silenceMs}: healthy peers would be dropped`,
    );
  }
  if (limits.keepMs >= limits.roomTtlSeconds * SECOND_MS) {
    throw new Error(
      `keepMs must be below the room lifetime of ${limits.roomTtlSeconds} s, not ` +
        `${limits.keepMs}: rooms in use would expire`,
    );
  }
  return limits;
}
