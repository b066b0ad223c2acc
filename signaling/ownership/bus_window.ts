/**
 * Limits the unread bytes that each room has on the bus. Pub/sub has no backpressure, so one room's
 * flood could otherwise delay lease renewals and overflow Redis's output buffers
 * (docs/dev/connections.md#server-clusters).
 */

import type { RoomId } from "../../lib/base/id.ts";
import { addMs, type Instant } from "../../lib/base/time.ts";
import type { Probe } from "./body.ts";
import type { ServerId } from "./bus.ts";

/** Bytes between two probes. Higher: more bytes go uncounted. Lower: more messages. */
const PROBE_BYTES = 32 * 1024;
/**
 * Each room's guaranteed share. Higher: many hostile rooms overfill the window. Lower: they starve
 * others.
 */
const ROOM_BYTES_MIN = 64 * 1024;
/** Roughly what the bus adds to each message. */
const ENVELOPE_BYTES = 128;

/**
 * Tracks one server's bytes in flight. A probe follows them, and its `ack` shows that they were
 * read.
 */
export class BusWindow {
  readonly #bytesMax: number;
  /** Bytes sent since the last probe or tick, by room and receiver. */
  readonly #unprobed = new Map<RoomId, Map<ServerId, number>>();
  readonly #probes = new Map<number, { room: RoomId; bytes: number; endsAt?: Instant }>();
  readonly #bytesByRoom = new Map<RoomId, number>();
  #bytes = 0;
  #lastId = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Whether `room` holds more of the window than is free, so that the heaviest rooms are stopped first (Choudhury
   * and Hahne, "Dynamic queue length thresholds for shared-memory packet switches", 1998).
   */
  isCongested(room: RoomId): boolean {
    return (this.#bytesByRoom.get(room) ?? 0) >
      Math.max(ROOM_BYTES_MIN, this.#bytesMax - this.#bytes);
  }

  /** Counts a message. If a probe is due, returns it to be sent by the same route. */
  sent(room: RoomId, to: ServerId | "owner", bodyBytes: number): Probe | undefined {
    const unprobed = this.#unprobed.get(room) ?? new Map<ServerId, number>();
    const bytes = (unprobed.get(to) ?? 0) + bodyBytes + ENVELOPE_BYTES;
    const isDue = bytes >= PROBE_BYTES;
    this.#unprobed.set(room, unprobed.set(to, isDue ? 0 : bytes));
    if (!isDue) return undefined;
    const id = ++this.#lastId;
    this.#probes.set(id, { room, bytes });
    this.#count(room, bytes);
    return { kind: "probe", id };
  }

  /** Releases the bytes that were sent before the probe. */
  acked(id: number): void {
    const probe = this.#probes.get(id);
    if (probe === undefined) return;
    this.#probes.delete(id);
    this.#count(probe.room, -probe.bytes);
  }

  /**
   * Forgets unprobed bytes, and expires probes older than `leaseMs`, since a dead server never
   * acks.
   */
  tick(leaseMs: number, now: Instant): void {
    this.#unprobed.clear();
    for (const [id, probe] of this.#probes) {
      probe.endsAt ??= addMs(now, leaseMs);
      if (now >= probe.endsAt) this.acked(id);
    }
  }

  #count(room: RoomId, bytes: number): void {
    const held = (this.#bytesByRoom.get(room) ?? 0) + bytes;
    if (held > 0) this.#bytesByRoom.set(room, held);
    else this.#bytesByRoom.delete(room);
    this.#bytes += bytes;
  }
}
